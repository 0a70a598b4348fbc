// Two instances of the service in service.ts, on an embedded cluster that loses one of its members meanwhile.
import { setTimeout as sleep } from "node:timers/promises";
import { createClient } from "@quorate/client";
import { startCluster } from "quorate";
import { runService } from "./service.ts";

await using cluster = await startCluster({ size: 3 });
// The namespace keeps all keys, including those of the election, apart from other applications'.
const connect = () => createClient({ endpoints: cluster.endpoints, namespace: "shop/" });
await using operator = connect();
await using ann = connect();
await using bob = connect();
await operator.text.put("config/workers", "4");

async function until(condition: () => boolean, lost: AbortSignal): Promise<void> {
  while (!condition()) await sleep(10, undefined, { signal: lost });
}

const annLeads = Promise.withResolvers<void>();
const annRuns = runService(ann, "ann", async (config, peers, lost) => {
  annLeads.resolve();
  await until(() => peers.size === 2, lost);
  console.log("ann leads", [...peers.values()], "with workers:", config.get("workers"));

  await (await cluster.leader()).kill();
  await operator.text.put("config/workers", "8", { retryWrites: "always" });
  await until(() => config.get("workers") === 8, lost);
  console.log("after a member crashed, workers:", config.get("workers"));
});

await Promise.race([annLeads.promise, annRuns]);
const bobRuns = runService(bob, "bob", async (_config, peers, lost) => {
  await until(() => peers.size === 1, lost);
  console.log("bob leads", [...peers.values()]);
});
await Promise.all([annRuns, bobRuns]);
