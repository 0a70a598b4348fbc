import type { ChaosReport } from "./chaos-loop.js";

/** Prints a report with the closing count that CI reads, and exits. */
export function finish(program: string, seed: number, report: ChaosReport): never {
  for (const problem of report.problems.slice(0, 50)) console.log(`problem: ${problem}`);
  const failed = report.problems.length === 0 ? 0 : 1;
  const elections = [...report.elections].sort((a, b) => a - b).map(Math.round);
  const { length } = elections;
  console.log(
    `${program}: SEED=${seed}, ${report.acknowledged} writes acknowledged and there, ${report.reads} reads, ${report.problems.length} problems`,
  );
  if (length > 0) {
    const [median, slowest] = [elections[length >> 1], elections[length - 1]];
    console.log(
      `${program}: ${length} elections, from the harm to a leader: median ${median} ms, slowest ${slowest} ms`,
    );
  }
  console.log(`${report.rounds - failed} passed, ${failed} failed`);
  // At once: with sockets that were reset, Node's own clean-up at the end of a program may wait for ever for a handle that is gone.
  process.exit(failed);
}
