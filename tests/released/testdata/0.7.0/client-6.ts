import { createClient, everything, json, prefixed, text } from "@quorate/client";

await using client = createClient({ endpoints: process.env.ENDPOINTS ?? "http://127.0.0.1:2379", namespace: "shop/" });
const services = client.keyspace({ key: prefixed("services/", text), value: json<{ port: number }>() });

await using registration = await services.register("host-a", { port: 8080 }, { ttlSeconds: 10 });
registration.on("lost", (error) => console.error("registering again:", error.message));

await using view = await services.view(everything);
view.on("change", (changes) => console.error(changes.length, "keys changed at revision", view.revision));
console.log(view.get("host-a")?.port, [...view.keys()], view.isConnected);
