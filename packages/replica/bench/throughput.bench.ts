// Throughput and latency of three replicas, each a process on loopback with its own directory.
// Usage: node bench/throughput.bench.ts [--seconds 5] [--directory DIR]
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { parseArgs } from "node:util";
import { openReplica } from "@quorate/replica";
import { findFreePort } from "@quorate/tests-harness";

type Load = { kind: "propose" | "read"; callers: number; seconds: number };

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "5" },
    directory: { type: "string", default: tmpdir() },
    member: { type: "string" },
  },
});
await (values.member === undefined ? coordinate() : serve(values.member));

async function coordinate(): Promise<void> {
  const directory = mkdtempSync(`${values.directory}/replica-bench-`);
  const members: Record<string, string> = {};
  for (const name of ["a", "b", "c"]) members[name] = `127.0.0.1:${await findFreePort()}`;
  const children = Object.keys(members).map((name) =>
    fork(import.meta.filename, ["--member", JSON.stringify({ directory: `${directory}/${name}`, name, members })]),
  );
  try {
    const leads = await Promise.all(children.map(async (child) => (await once(child, "message"))[0] as boolean));
    const run = async (at: string, load: Load): Promise<string> => {
      const child = children[leads.indexOf(at === "leader")];
      if (child === undefined) throw new Error(`no member is a ${at}`);
      child.send(load);
      return (await once(child, "message"))[0];
    };
    for (const at of ["leader", "follower"]) await run(at, { kind: "propose", callers: 100, seconds: 1 }); // warm-up
    console.log("| request | at | callers | per second | p50 ms | p99 ms |\n| --- | --- | --- | --- | --- | --- |");
    for (const [kind, at] of [
      ["propose", "leader"],
      ["propose", "follower"],
      ["read", "follower"],
    ] as const) {
      for (const callers of [1, 1000]) {
        console.log(
          `| ${kind} | ${at} | ${callers} | ${await run(at, { kind, callers, seconds: Number(values.seconds) })} |`,
        );
      }
    }
  } finally {
    for (const child of children) child.kill();
    await Promise.all(children.map((child) => child.exitCode ?? once(child, "exit")));
    rmSync(directory, { recursive: true });
  }
}

async function serve(options: string): Promise<void> {
  let count = 0;
  const machine = {
    apply: (_: unknown) => ++count,
    snapshot: () => count,
    restore: (saved: number) => (count = saved),
  };
  const replica = await openReplica({ ...JSON.parse(options), machine });
  const command = { key: "user/1234", value: "x".repeat(100) };
  await replica.propose(command);
  process.on("disconnect", () => process.exit());
  process.on("message", async ({ kind, callers, seconds }: Load) => {
    const latencies: number[] = [];
    const startMs = performance.now();
    const caller = async (): Promise<void> => {
      for (let beganMs = performance.now(); beganMs < startMs + seconds * 1000; beganMs = performance.now()) {
        await (kind === "propose" ? replica.propose(command) : replica.read(() => count));
        latencies.push(performance.now() - beganMs);
      }
    };
    await Promise.all(Array.from({ length: callers }, caller));
    const perSecond = Math.round((1000 * latencies.length) / (performance.now() - startMs));
    const sorted = Float64Array.from(latencies).sort();
    const quantiles = [0.5, 0.99].map((share) => sorted[Math.floor(share * sorted.length)]?.toFixed(2));
    process.send?.([perSecond.toLocaleString("en"), ...quantiles].join(" | "));
  });
  process.send?.(replica.isLeader);
}
