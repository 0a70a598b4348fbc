import { createClient } from "@quorate/client";

await using client = createClient({ endpoints: process.env.ETCDCTL_ENDPOINTS.split(",") });
const keys = client.text;
const put = await keys.put("app/node", "waiting");
const watch = keys.watch("app/node", { startRevision: put.header.revision + 1n });

await using lease = await client.leases.hold({ ttlSeconds: 10 });
await using lock = await client.lock("nightly", { lease });
await client.txn({
  if: [keys.compare.value("app/node", "=", "waiting")],
  success: [keys.op.put("app/node", "taken", { lease: lease.id })],
});

for await (const event of watch) {
  console.log("Node saw", event.entry.value);
  break;
}
