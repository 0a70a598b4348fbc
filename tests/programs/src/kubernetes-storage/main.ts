// Runs Kubernetes' storage tests on Quorate and on etcd, and compares the outcome of every test and subtest.
// Usage: main.js --peer PATH [--members N]... [--run PATTERN] [--jobs N]
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { Checks } from "../checks.js";
import { withClusterService } from "./cluster-service.js";
import { buildTests, type GoRun, type GoTest, runTest } from "./go-tests.js";

const { values } = parseArgs({
  options: {
    peer: { type: "string", default: process.env.PEER_ETCD ?? "etcd" },
    members: { type: "string", multiple: true, default: ["1", "3"] },
    run: { type: "string", default: "" },
    jobs: { type: "string", default: "2" },
  },
});

/** Some tests race with Kubernetes' own timers, and occasionally fail on either store. Every repetition is reported. */
const attemptsMax = 3;

/** @returns the outcomes, which are the same on both stores. */
async function compare(test: GoTest, size: number): Promise<ReadonlySet<string>> {
  const runOn = (etcd?: string) => withClusterService({ etcd, size }, (url) => runTest(test, url));
  for (let attempt = 1; ; attempt++) {
    const [quorate, etcd] = await Promise.all([runOn(), runOn(values.peer)]);
    const difference = describeDifference(quorate, etcd);
    if (difference === undefined) return quorate.outcomes;
    if (attempt === attemptsMax) throw new Error(difference);
    console.log(`repeating ${test.title}, cluster of ${size}: ${difference}`);
  }
}

function describeDifference(quorate: GoRun, etcd: GoRun): string | undefined {
  const only = (store: string, run: GoRun, other: GoRun) =>
    [...run.outcomes].filter((line) => !other.outcomes.has(line)).map((line) => `  only on ${store}: ${line}`);
  const lines = [...only("Quorate", quorate, etcd).slice(0, 10), ...only("etcd", etcd, quorate).slice(0, 10)];
  if (lines.length === 0) return undefined;
  const directory = mkdtempSync(join(tmpdir(), "quorate-kubernetes-storage-"));
  writeFileSync(join(directory, "quorate.log"), quorate.output);
  writeFileSync(join(directory, "etcd.log"), etcd.output);
  return [`the outcomes differ; the logs are in ${directory}`, ...lines].join("\n");
}

const tests = buildTests().filter(({ title }) => new RegExp(values.run).test(title));
if (tests.length === 0) throw new Error(`no test matches ${values.run}`);
const checks = new Checks();
for (const size of values.members.map(Number)) {
  // The last tests take longest.
  const queue = tests.toReversed().values();
  const outcomes: string[] = [];
  const work = async (): Promise<void> => {
    for (const test of queue) {
      await checks.check(`${test.title}, cluster of ${size}`, async () => {
        outcomes.push(...(await compare(test, size)));
      });
    }
  };
  await Promise.all(Array.from({ length: Number(values.jobs) }, work));
  const others = outcomes.filter((outcome) => !outcome.startsWith("PASS"));
  for (const outcome of others) console.log(`on both stores: ${outcome}`);
  console.log(`cluster of ${size}: ${outcomes.length - others.length} tests and subtests pass on both stores`);
  if (2 * others.length > outcomes.length) throw new Error("most tests pass on neither store, so the setup is broken");
}
checks.finish();
