// Runs Kubernetes' storage tests on Quorate and on etcd, and compares the outcome of every test and subtest.
// Usage: main.js --peer PATH [--members N]... [--run PATTERN] [--jobs N] [--fresh]
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { check } from "@quorate/tests-harness";
import { ClusterPool } from "./cluster-pool.js";
import { withClusterService } from "./cluster-service.js";
import { buildTests, type GoRun, type GoTest, runTest } from "./go-tests.js";

const { values } = parseArgs({
  options: {
    peer: { type: "string", default: process.env.PEER_ETCD ?? "etcd" },
    members: { type: "string", multiple: true, default: ["1", "3"] },
    run: { type: "string", default: "" },
    fresh: { type: "boolean", default: false },
    jobs: { type: "string", default: "2" },
  },
});

/** Some tests need a new cluster, and some race with Kubernetes' own timers. Every repetition is reported. */
const attemptsMax = 3;
/** In these long tests, each subtest whose name has this many levels has its own cluster, and can be repeated alone. */
const independentLevels: Readonly<Record<string, number>> = { "etcd3/TestWatch": 2, "cacher/TestWatch": 4 };

const nameOf = (outcome: string): string => outcome.slice(outcome.indexOf(" ") + 1);
const onlyIn = (run: GoRun, other: GoRun): string[] => [...run.outcomes].filter((line) => !other.outcomes.has(line));

/** Only the first attempt on Quorate takes its clusters from `shared`. @returns the outcomes, which are the same on both stores. */
async function compare(test: GoTest, size: number, shared: ClusterPool): Promise<Iterable<string>> {
  const outcomes = new Map<string, string>();
  let parts = [test.name];
  const runOn = (pool: ClusterPool) => withClusterService(pool, (url) => runTest(test, parts, url));
  for (let attempt = 1; ; attempt++) {
    const [quorate, etcd] = await Promise.all([
      runOn(attempt === 1 ? shared : new ClusterPool({ size, idleMax: 0 })),
      runOn(new ClusterPool({ etcd: values.peer, size, idleMax: 0 })),
    ]);
    const ran = new Set(Array.from(quorate.outcomes, nameOf));
    if (!parts.every((part) => ran.has(part))) throw new Error(`not all of these ran: ${parts.join(", ")}`);
    for (const outcome of quorate.outcomes) outcomes.set(nameOf(outcome), outcome);
    const differing = [...onlyIn(quorate, etcd), ...onlyIn(etcd, quorate)].map(nameOf);
    if (differing.length === 0) return outcomes.values();
    if (attempt === attemptsMax) throw new Error(describeDifference(quorate, etcd));
    console.log(`repeating ${test.title}, cluster of ${size}: ${describeDifference(quorate, etcd)}`);
    const innermost = differing.filter((name) => !differing.some((other) => other.startsWith(`${name}/`)));
    parts = [...new Set(innermost.map((name) => name.split("/", independentLevels[test.title] ?? 1).join("/")))];
  }
}

function describeDifference(quorate: GoRun, etcd: GoRun): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-kubernetes-storage-"));
  writeFileSync(join(directory, "quorate.log"), quorate.output);
  writeFileSync(join(directory, "etcd.log"), etcd.output);
  const list = (store: string, lines: string[]) => lines.slice(0, 10).map((line) => `  only on ${store}: ${line}`);
  const lines = [...list("Quorate", onlyIn(quorate, etcd)), ...list("etcd", onlyIn(etcd, quorate))];
  return [`the outcomes differ; the logs are in ${directory}`, ...lines].join("\n");
}

const tests = buildTests().filter(({ title }) => new RegExp(values.run).test(title));
if (tests.length === 0) throw new Error(`no test matches ${values.run}`);
for (const size of values.members.map(Number)) {
  await using shared = new ClusterPool({ size, idleMax: values.fresh ? 0 : 8 });
  // The last tests take longest.
  const queue = tests.toReversed().values();
  const outcomes: string[] = [];
  const work = async (): Promise<void> => {
    for (const test of queue) {
      await check(`${test.title}, cluster of ${size}`, async () => {
        outcomes.push(...(await compare(test, size, shared)));
      });
    }
  };
  await Promise.all(Array.from({ length: Number(values.jobs) }, work));
  const others = outcomes.filter((outcome) => !outcome.startsWith("PASS"));
  for (const outcome of others) console.log(`on both stores: ${outcome}`);
  console.log(`cluster of ${size}: ${outcomes.length - others.length} tests and subtests pass on both stores`);
  if (2 * others.length > outcomes.length) throw new Error("most tests pass on neither store, so the setup is broken");
}
