// A client of the npm package `etcd3` with its default retries, driven by go/library.go through lines of JSON.
// The arguments are the timeout in milliseconds, or 0 for none, and the endpoints.
import { randomBytes } from "node:crypto";
import { createInterface } from "node:readline";
import { Etcd3 } from "etcd3";

type Order = Readonly<{ kind: "open" | "put" | "get"; id: number; key: string }>;

const timeoutMs = Number(process.argv[2]);
const { kv } = new Etcd3({ hosts: process.argv.slice(3) });

async function execute({ kind, key }: Order): Promise<string> {
  const options = timeoutMs > 0 ? { deadline: Date.now() + timeoutMs } : {};
  if (kind === "put")
    return (await kv.put({ key: Buffer.from(key), value: randomBytes(200) }, options)).header.revision;
  return kind === "get" ? (await kv.range({ key: Buffer.from(key) }, options)).header.revision : "0";
}

for await (const line of createInterface({ input: process.stdin })) {
  const order: Order = JSON.parse(line);
  execute(order).then(
    (revision) => console.log(JSON.stringify({ id: order.id, revision: Number(revision) })),
    // Numbers would make each message unique.
    (error) => console.log(JSON.stringify({ id: order.id, error: String(error).replaceAll(/[\d.:]{4,}/g, "…") })),
  );
}
process.exit();
