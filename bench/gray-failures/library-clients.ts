// Clients of @quorate/client with default options, driven by go/library.go through lines of JSON. The arguments are the endpoints.
import { randomBytes } from "node:crypto";
import { createInterface } from "node:readline";
import { type Client, createClient, prefix } from "@quorate/client";

type Order = Readonly<{ kind: "open" | "put" | "get"; client: number; id: number; key: string }>;

// The same as in go/client.go.
const options = { timeoutMs: 5_000 };
const ttlSeconds = 15;
const valueBytes = 2_000;

const clients: Client[] = [];
const report = (line: object): void => console.log(JSON.stringify(line));

async function watch(client: Client, index: number): Promise<void> {
  for await (const event of client.bytes.watch(prefix(Buffer.from("/")), { startRevision: 2n })) {
    if (event.type === "put") report({ kind: "event", client: index, revision: Number(event.entry.modRevision) });
  }
}

async function execute({ kind, client: index, key }: Order): Promise<bigint> {
  const client = clients[index] ?? createClient({ endpoints: process.argv.slice(2) });
  clients[index] = client;
  const { bytes } = client;
  if (kind === "put") return (await bytes.put(Buffer.from(key), randomBytes(valueBytes), options)).header.revision;
  if (kind === "get") return (await bytes.read(Buffer.from(key), options)).header.revision;
  void watch(client, index);
  await client.leases.hold({ ttlSeconds, onLost: () => report({ kind: "lease-lost", client: index }) });
  return 0n;
}

for await (const line of createInterface({ input: process.stdin })) {
  const order: Order = JSON.parse(line);
  execute(order).then(
    (revision) => report({ id: order.id, revision: Number(revision) }),
    (error) => report({ id: order.id, error: String(error) }),
  );
}
process.exit();
