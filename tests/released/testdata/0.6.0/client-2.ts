import { createClient } from "@quorate/client";

const certs = process.env.CERTS ?? "certs";
await using client = createClient({
  endpoints: process.env.TLS_ENDPOINTS ?? "https://127.0.0.1:2379",
  tls: {
    ca: { file: `${certs}/ca.crt` }, // or the PEM text itself
    cert: { file: `${certs}/client.crt` }, // only if the cluster requires a client certificate
    key: { file: `${certs}/client.key` },
  },
  // The client logs in before its first call, and again when the token expires.
  credentials: { user: "ann", password: process.env.PASSWORD ?? "" },
});

await client.text.put("ann/note", "private");
console.log((await client.text.get("ann/note"))?.value);
