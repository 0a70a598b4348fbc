// What one Quorate member costs the clients of three etcd members, against what one more etcd member costs them:
// `pnpm bench beside-etcd [--peer PATH] [--size 2GB] [--minutes 10] [--cache 768MB] [--json FILE]`.
// Two clusters run at the same time, so that both meet the same noise. Each gets a learner, and then has a voter replaced.
// `--cache` limits the memory of each etcd member, so that most of its database is not in the page cache. It needs root;
// `--cache ""` sets no limit.
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { machineFacts, ownVersion, versionOf } from "../machine.mjs";
import { EtcdCluster } from "./etcd-cluster.ts";
import { parseSize } from "./etcd-members.ts";
import { SteadyLoad } from "./steady-load.ts";

const { values } = parseArgs({
  options: {
    peer: { type: "string", default: "etcd" },
    size: { type: "string", default: "2GB" },
    minutes: { type: "string", default: "10" },
    cache: { type: "string", default: "768MB" },
    json: { type: "string" },
  },
});
const [bytes, periodMs] = [parseSize(values.size), Number(values.minutes) * 60_000];
const cacheBytes = values.cache === "" ? undefined : parseSize(values.cache);
if (!(periodMs > 0)) throw new Error("--minutes must be a positive number");

const sides = (["etcd", "quorate"] as const).map((guest) => ({ guest, cluster: new EtcdCluster(values.peer, guest) }));

async function underLoad<Result>(cluster: EtcdCluster, work: () => Promise<Result>) {
  const [load, beganMs] = [new SteadyLoad(cluster.hosts), performance.now()];
  try {
    const result = await work();
    return { result, seconds: Math.round((performance.now() - beganMs) / 1000), latencies: await load.take() };
  } finally {
    load.stop();
  }
}

async function steadyPeriod(cluster: EtcdCluster, end?: () => Promise<void>) {
  const { result, latencies } = await underLoad(cluster, async () => {
    for (let turn = 0; turn < 3; turn++) {
      await sleep(periodMs / 6);
      await cluster.compact();
      await sleep(periodMs / 6);
    }
    const comparedRevision = await cluster.comparedRevision();
    await end?.();
    await sleep(periodMs / 100);
    return comparedRevision;
  });
  return { steady: latencies, scans: await cluster.scans(), comparedRevision: result };
}

async function cleanUp(): Promise<void> {
  await Promise.all(sides.map(({ cluster }) => cluster.destroy()));
}

for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => void cleanUp().finally(() => process.exit(130)));
}
try {
  for (const { cluster } of sides) await cluster.start(bytes, cacheBytes);
  const [peer, etcdMb] = [versionOf(values.peer), sides[0]?.cluster.megabytes];
  console.log(`${peer}, ${etcdMb} MB`);
  // One after the other, because a join keeps the disk busy.
  const joins: object[] = [];
  for (const { cluster } of sides) {
    const { seconds, latencies } = await underLoad(cluster, () => cluster.addLearner());
    joins.push({ joinSeconds: seconds, joining: latencies });
  }
  const learners = await Promise.all(
    sides.map(async ({ guest, cluster }, place) => {
      const period = await steadyPeriod(cluster, () => cluster.removeLearner());
      return { phase: `${guest}-learner`, ...joins[place], ...period };
    }),
  );
  for (const row of learners) console.log(JSON.stringify(row));
  for (const { cluster } of sides) await cluster.replaceVoter();
  const voters = await Promise.all(
    sides.map(async ({ guest, cluster }) => ({ phase: `${guest}-voter`, ...(await steadyPeriod(cluster)) })),
  );
  for (const row of voters) console.log(JSON.stringify(row));
  const conditions = { date: new Date().toISOString(), machine: machineFacts(), version: ownVersion, peer };
  const settings = { etcdMb, minutes: Number(values.minutes), cache: values.cache };
  const result = { ...conditions, ...settings, results: [...learners, ...voters] };
  if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(result, undefined, 2)}\n`);
} finally {
  await cleanUp();
}
