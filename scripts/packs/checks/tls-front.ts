// A TLS endpoint in front of a member, for examples that need one.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, connect } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { createServer } from "node:tls";

/** Requires a client certificate. @param certificates a directory with ca.crt, server.crt and server.key. */
export async function startTlsFront(
  certificates: string,
  memberPort: number,
): Promise<{ endpoint: string; close(): void }> {
  const [ca, cert, key] = ["ca.crt", "server.crt", "server.key"].map((name) => readFileSync(join(certificates, name)));
  const server = createServer({ ca, cert, key, requestCert: true, ALPNProtocols: ["h2"] }, (socket) => {
    pipeline(socket, connect(memberPort, "127.0.0.1"), socket, () => {});
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { endpoint: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, close: () => void server.close() };
}
