// Sends every KV, watch and lease request over more data than fits into the memory of three members
// in 256 MiB cgroups, and compares each response with a model of etcd. Needs root and the memory
// controller.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { finishChecks, report } from "@quorate/tests-harness";
import { LimitedCluster } from "../limited-cluster.ts";
import { checksOf } from "./checks.ts";
import { Session } from "./session.ts";
import { largeKeys, type Shape, smallKeys } from "./shapes.ts";

const usage = `node tests/system/large-data/main.ts [OPTION...]
  --megabytes N        the size of each data set, from 8 to 1000 (default 24, above every share of one request)
  --keys N             the number of small keys, from 100 to 2,000 for each megabyte (default 500 for each)
  --full               1000 megabytes, and two million small keys
  --shape small|large  only one of the two data sets
  --peer PATH          runs that etcd, without a memory limit, to check the suite's expectations`;

const { values } = parseArgs({
  options: {
    megabytes: { type: "string", default: "24" },
    keys: { type: "string" },
    full: { type: "boolean" },
    shape: { type: "string" },
    peer: { type: "string" },
    help: { type: "boolean" },
  },
});
const megabytes = values.full ? 1000 : Number(values.megabytes);
const keyCount = Number(values.keys ?? megabytes * (values.full ? 2000 : 500));
const isWithin = (value: number, min: number, max: number) => Number.isInteger(value) && value >= min && value <= max;
const isValid = isWithin(megabytes, 8, 1000) && isWithin(keyCount, 100 * megabytes, 2000 * megabytes);
const shapes = Object.entries({ small: smallKeys, large: largeKeys }).filter(
  ([name]) => name === (values.shape ?? name),
);
if (values.help || !isValid || shapes.length === 0) {
  console.log(usage);
  process.exit(values.help ? 0 : 2);
}

let refused = 0;
const describe = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** @returns whether the check has passed. */
async function runCheck(session: Session, title: string, check: () => Promise<unknown>): Promise<boolean> {
  const { cluster } = session;
  const kills = cluster.kills;
  try {
    const measured = await cluster.measure(async () => {
      await check();
      // This also shows that a refused request has had no effect.
      await session.settle();
      await session.assertSameLeader();
    });
    assert.equal(cluster.kills, kills, "a member ran out of memory");
    report(`${title} (${measured})`);
    return true;
  } catch (error) {
    report(title, `${cluster.kills - kills} killed for lack of memory; ${describe(error)}`);
    return false;
  } finally {
    refused += session.refusals.length;
    for (const rejection of session.refusals.splice(0)) console.log(`  refused: ${rejection}`);
  }
}

async function runShape(shape: Shape): Promise<void> {
  const environment = { ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL: "200ms" };
  const cluster = await LimitedCluster.prepare({ peer: values.peer, environment });
  const interrupt = (): void => void cluster.destroy().finally(() => process.exit(1));
  process.on("SIGINT", interrupt).on("SIGTERM", interrupt);
  const session = new Session(cluster, shape, 60_000 + megabytes * 1000);
  const left = Object.entries(checksOf(session));
  console.log(`${shape.name}: ${shape.keyCount} keys, ${megabytes} MB`);
  try {
    await session.start([...cluster.members]);
    for (let next = left.shift(); next !== undefined; next = left.shift()) {
      if (await runCheck(session, ...next)) continue;
      assert.ok(!session.isLoading, "not all keys were written");
      // The other checks can still run if the members come back with the model's revision.
      // A killed member closes its connections a moment before its end is reported.
      await sleep(1000);
      session.close();
      await session.start();
      await session.settle();
    }
  } catch (error) {
    report(shape.name, `the cluster cannot run the other ${left.length} checks; ${describe(error)}`);
  } finally {
    process.off("SIGINT", interrupt).off("SIGTERM", interrupt);
    session.close();
    await cluster.destroy();
  }
}

for (const [, shapeOf] of shapes) await runShape(shapeOf(megabytes, keyCount));
console.log(`${refused} requests were refused, as permitted`);
await finishChecks();
