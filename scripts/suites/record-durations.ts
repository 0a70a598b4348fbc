// Measures the CPU time of test tasks after a build, and writes it to test-durations.json.
// Usage: node scripts/suites/record-durations.ts [TASK/quick | TASK/heavy]..., such as lease:test/quick; by default all.
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { promisify } from "node:util";
import { runAll } from "./schedule.ts";
import { type Durations, durationsFile, type Size, testCpuSeconds, variablesFor } from "./test-durations.ts";

type Job = { name: string; task: string; row: Durations; size: Size; lock?: never };

const all: Job[] = Object.entries(testCpuSeconds).flatMap(([task, row]) =>
  (["quick", "heavy"] as const).map((size) => ({ name: `${task}/${size}`, task, row, size })),
);
const named = process.argv.slice(2).map((wanted) => {
  const job = all.find(({ name }) => name === wanted);
  if (job === undefined) throw new Error(`${wanted} is not TASK/quick or TASK/heavy of a task in ${durationsFile}`);
  return job;
});

function save(): void {
  const lines = Object.entries(testCpuSeconds).map(
    ([task, { quick, heavy }]) => `  "${task}": { "quick": ${quick}, "heavy": ${heavy} }`,
  );
  writeFileSync(durationsFile, `{\n${lines.join(",\n")}\n}\n`);
}

await runAll(named.length > 0 ? named : all.filter(({ row, size }) => row[size] > 0), async (job) => {
  const { name, task, row, size } = job;
  // TURBO_HASH tells `pretest` that the build is done.
  const tests = `${variablesFor(size)} TURBO_HASH=built pnpm --filter @quorate/${task.replace(":", " run ")}`;
  const timed = `TIMEFORMAT='%0U %0S'; time ${tests} >&2`;
  const { stderr } = await promisify(execFile)("bash", ["-c", timed], { maxBuffer: 2 ** 28 });
  const [, user, system] = /(\d+) (\d+)\n$/.exec(stderr) ?? [];
  // Both are rounded down.
  row[size] = Number(user) + Number(system) + 1;
  console.log(`${name}: ${row[size]} s`);
  save();
});
