import { type Client, everything, json, prefixed, text } from "@quorate/client";

type Lead = (config: ReadonlyMap<string, unknown>, peers: ReadonlyMap<string, string>, lost: AbortSignal) => unknown;

/** Follows the configuration and the peers, registers this instance, and calls `lead` whenever it is elected. */
export async function runService(client: Client, name: string, lead: Lead): Promise<void> {
  const instances = client.keyspace({ key: prefixed("instances/", text), value: text });
  await using config = await client.keyspace({ key: prefixed("config/", text), value: json() }).view(everything);
  await using _registration = await instances.register(name, `http://${name}:8080`);
  await using peers = await instances.view(everything);
  await client.election("leader").lead(name, ({ signal }) => lead(config, peers, signal));
}
