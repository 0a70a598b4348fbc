// pnpm bench quotas [--rounds 20] [--seconds 0.5] [--store-mb 500] [--no-goals]
//
// The CPU time of a put with 1,000 quotas, against a member without any. Each round ends with a compaction, which
// counts too. The members get their bursts in turns, and a second one without quotas shows the noise.
// Then a store of --store-mb gets its first quota, and a client's latency is compared before and during the measurement.
// Exits with 3 if the median ratio of CPU time is above 1.05 and above the noise.
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { createClient, rpcs } from "@quorate/client";
import { PutRequest } from "@quorate/proto";
import { DataGenerator } from "@quorate/tests-data";
import { missedGoalsStatus } from "../../scripts/qualify/regressions.ts";
import { keyOf } from "../load/requests.mjs";
import { runLoad } from "../load/unary.mjs";
import { quorateBinary, Server } from "../server.mjs";
import { markdownTable, median, shown } from "../table.mjs";
import { inTurns } from "../turns.mjs";

const given = (fallback: string) => ({ type: "string", default: fallback }) as const;
const { values } = parseArgs({
  options: {
    rounds: given("20"),
    seconds: given("0.5"),
    "store-mb": given("500"),
    goals: { type: "boolean", default: true },
  },
  allowNegative: true,
});
const [quotaCount, keysPerQuota, warmUpRounds, ratioMax] = [1000, 100, 4, 1.05];
const limits = { bytesLimit: 2n ** 33n, keysLimit: 10_000_000n };

await using stack = new AsyncDisposableStack();
async function serve(side: string) {
  const server = stack.adopt(new Server(side, quorateBinary), (one) => one.destroy());
  await server.start();
  return {
    side,
    server,
    client: stack.use(createClient({ endpoints: `127.0.0.1:${server.port}`, timeoutMs: 120_000 })),
  };
}
type Side = Awaited<ReturnType<typeof serve>>;

const cpuUsOf = ({ server }: Side): number =>
  Object.values<number>(server.cpuByThread()).reduce((sum, us) => sum + us, 0);

async function puts({ server }: Side, inflight: number, seconds: number) {
  const load = { op: "put", inflight, connections: Math.min(4, inflight), keys: quotaCount * keysPerQuota };
  const result = await runLoad({ ...load, port: server.port, seconds });
  if (result.errors > 0) throw new Error(`${result.errors} puts failed`);
  return result;
}

async function cpuUsPerPut(side: Side): Promise<number> {
  const before = cpuUsOf(side);
  const { done } = await puts(side, 100, Number(values.seconds));
  const { header } = await side.client.call(rpcs.range, { key: keyOf(0) });
  await side.client.call(rpcs.compact, { revision: header?.revision ?? 0n, physical: true });
  return (cpuUsOf(side) - before) / done;
}

const sides = [await serve("no quotas"), await serve("copy"), await serve("quotas")] as const;
for (let at = 0; at < quotaCount; at++)
  await sides[2].client.call(rpcs.quotaSet, { prefix: keyOf(at * keysPerQuota).subarray(0, -2), ...limits });
const samples: number[][] = await inTurns(sides, warmUpRounds + Number(values.rounds), cpuUsPerPut);
const [without = [], again = [], limited = []] = samples.map((all) => all.slice(warmUpRounds));
const ratioOf = (some: number[]): number => median(some.map((sample, at) => sample / Number(without[at])));
const [ratio, noise] = [ratioOf(limited), ratioOf(again)];
const costs = ["CPU µs per put", shown(median(without)), ratio.toFixed(3), noise.toFixed(3)];
console.log(markdownTable(["", "no quotas", "ratio with 1,000", "ratio of a copy"], [costs]));

const [large] = sides;
const data = new DataGenerator(1);
for (let megabytes = 0; megabytes < Number(values["store-mb"]); megabytes++) {
  const success = Array.from({ length: 125 }, (_, at) => {
    const value = { key: Buffer.from(`/large/${megabytes}/${at}`), value: data.bytes(8000) };
    return { request: { kind: "requestPut", value: PutRequest.create(value) } } as const;
  });
  await large.client.call(rpcs.txn, { success });
}
await sleep(10 * Number(values["store-mb"])); // The member is still writing its database.
const before = await puts(large, 1, 10 * Number(values.seconds));
const startMs = performance.now();
await large.client.call(rpcs.quotaSet, { prefix: new Uint8Array(0), ...limits });
const during: (typeof before)[] = [];
let measuredMs: number | undefined;
const measuring = (async () => {
  while ((await large.client.call(rpcs.quotaList, {})).quotas[0]?.measuring);
  measuredMs = performance.now() - startMs;
})();
while (measuredMs === undefined) during.push(await puts(large, 1, Number(values.seconds)));
await measuring;
const latencies = (["p50us", "p99us"] as const).map((name) => [
  `put, ${name.slice(0, 3)} µs`,
  shown(before[name]),
  shown(median(during.map((burst) => burst[name]))),
]);
console.log(`\n${markdownTable([`${values["store-mb"]} MB`, "before the quota", "while it is measured"], latencies)}`);
console.log(`\nThe measurement took ${shown(measuredMs / 1000)} s.`);
process.exitCode = values.goals && ratio > Math.max(ratioMax, noise, 1 / noise) ? missedGoalsStatus : 0;
