// pnpm bench pods [--peer PATH] [--members 1] [--pods 150000] [--pod-bytes 14000] [--random] [--limited] [--backup]
//                 [--phases quiet,list,snapshot,compact,defrag,restart,join] [--alternate] [--offline-load] [--json FILE]
//                 [--rate 300] [--limit-mib 1024] [--volume] [--iops 3000] [--mib-per-second 125] [--latency-ms 0.5]
//
// A large Kubernetes cluster as its store sees it, through the official Go client: pods and as much history, then
// maintenance beside 300 pod updates and 300 small puts a second. Quorate runs first, then the peer, if there is one.
// --rate changes both numbers. --limit-mib is the memory of Quorate, and with --limited that of each member's cgroup.
// The phase catchup is a join beside the updates, and lasts until the new member serves.
// The figures of a repeated phase are numbered: compact2Seconds.
// With --alternate, they take turns at each phase instead, so that a drift of the machine's speed affects both.
// --offline-load writes the data into the stopped member's database. It needs --random, one member and no peer.
// With --volume, or one of its limits, each member has a modelled cloud volume, and is rebooted before the list.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { machineFacts, ownVersion, versionOf } from "../machine.mjs";
import { quorateBinary } from "../server.mjs";
import { markdownTable } from "../table.mjs";
import { defaultLimits } from "../volume/ration.ts";
import { PodsRun, type Shape } from "./workload.ts";

const text = { type: "string" } as const;
const flag = { type: "boolean", default: false } as const;
const { values } = parseArgs({
  options: {
    peer: text,
    members: text,
    pods: text,
    "pod-bytes": text,
    rate: text,
    "limit-mib": text,
    random: flag,
    limited: flag,
    backup: flag,
    alternate: flag,
    "offline-load": flag,
    phases: text,
    json: text,
    volume: flag,
    iops: text,
    "mib-per-second": text,
    "latency-ms": text,
  },
});
const hasVolume = values.volume || (values.iops ?? values["mib-per-second"] ?? values["latency-ms"]) !== undefined;
const limits = {
  iops: Number(values.iops ?? defaultLimits.iops),
  mibPerSecond: Number(values["mib-per-second"] ?? defaultLimits.mibPerSecond),
  latencyMs: Number(values["latency-ms"] ?? defaultLimits.latencyMs),
};
if (!(limits.iops > 0 && limits.mibPerSecond > 0 && limits.latencyMs >= 0)) {
  console.error("--iops and --mib-per-second must be above 0, and --latency-ms at least 0");
  process.exit(2);
}
const shape: Shape = {
  volume: hasVolume ? limits : undefined,
  pods: Number(values.pods ?? (hasVolume ? 50_000 : 150_000)),
  podBytes: Number(values["pod-bytes"] ?? 14_000),
  members: Number(values.members ?? 1),
  updatesPerSecond: Number(values.rate ?? 300),
  memoryBytes: Number(values["limit-mib"] ?? 1024) * 2 ** 20,
  isRandom: values.random,
  isLimited: values.limited,
  hasBackup: values.backup,
  isAlternating: values.alternate,
  isLoadedOffline: values["offline-load"],
  phases: (values.phases ?? "quiet,list,snapshot,compact,defrag").split(",").filter((phase) => phase !== ""),
};
// Fewer pods would reach a new member from the log, and not as a snapshot.
if (!(shape.pods >= 10_000 && shape.podBytes >= 500 && shape.members >= 1)) {
  console.error("--pods must be at least 10000, --pod-bytes 500 and --members 1");
  process.exit(2);
}
if (!(Number.isInteger(shape.updatesPerSecond) && shape.updatesPerSecond >= 1 && shape.memoryBytes >= 128 * 2 ** 20)) {
  console.error("--rate must be a whole number of at least 1, and --limit-mib at least 128");
  process.exit(2);
}
if (shape.isLoadedOffline && !(shape.isRandom && shape.members === 1 && values.peer === undefined)) {
  console.error("--offline-load needs --random, one member and no --peer");
  process.exit(2);
}
const unknown = shape.phases.find(
  (phase) => !/^(fill|history|quiet|list|snapshot|compact|defrag|restart|join|catchup|seconds=\d+)$/.test(phase),
);
if (unknown !== undefined) {
  console.error(`--phases: there is no phase "${unknown}"`);
  process.exit(2);
}

/** The runs take turns in the order A B, B A, A B. */
async function measure(runs: readonly PodsRun[]): Promise<void> {
  const destroy = () => Promise.all(runs.map((run) => run.destroy()));
  const interrupted = (): void => void destroy().finally(() => process.exit(130));
  process.once("SIGINT", interrupted).once("SIGTERM", interrupted);
  const turns = runs.map((run) => run.steps());
  try {
    for (let isDone = false; !isDone; turns.reverse()) {
      for (const steps of turns) isDone = (await steps.next()).done === true;
    }
  } finally {
    process.off("SIGINT", interrupted).off("SIGTERM", interrupted);
    await Promise.all(turns.map((steps) => steps.return(undefined)));
    await destroy();
    execFileSync("sync");
  }
}

const directory = mkdtempSync(join(tmpdir(), "quorate-pods-"));
process.once("exit", () => rmSync(directory, { recursive: true, force: true }));
const program = join(directory, "pods");
execFileSync("go", ["build", "-o", program, "./pods"], { cwd: join(import.meta.dirname, "../../tests/compat/go") });
const ownRun = new PodsRun("quorate", quorateBinary, shape, program);
const peerRun = values.peer === undefined ? undefined : new PodsRun("peer", values.peer, shape, program);
const runs = peerRun === undefined ? [ownRun] : [ownRun, peerRun];
for (const group of shape.isAlternating ? [runs] : runs.map((run) => [run])) await measure(group);
const [quorate, peer] = [ownRun.figures, peerRun?.figures];

const shown = (value: number | undefined): string =>
  Number.isFinite(value) ? String(Number(value?.toPrecision(3))) : "";
const lines = Object.entries(quorate).map(([name, own]) => [
  name,
  shown(own),
  shown(peer?.[name]),
  shown(own / (peer?.[name] ?? Number.NaN)),
]);
console.log(markdownTable(["figure", "Quorate", "peer", "ratio"], lines));
if (values.json !== undefined) {
  const about = { date: new Date().toISOString(), machine: machineFacts(), version: ownVersion };
  const result = { ...about, peer: values.peer && versionOf(values.peer), shape, figures: { quorate, peer } };
  writeFileSync(values.json, `${JSON.stringify(result, undefined, 2)}\n`);
}
process.exitCode = quorate.failed === 0 && quorate.killed === 0 ? 0 : 1;
