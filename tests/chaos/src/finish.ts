import { finishChecks, reportRounds } from "@quorate/tests-harness";
import type { ChaosReport } from "./chaos-loop.js";

/** Prints a report, and exits. */
export function finish(program: string, seed: number, report: ChaosReport): void {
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
  reportRounds(report);
  // At once: with sockets that were reset, Node's own clean-up at the end of a program may wait for ever for a handle that is gone.
  void finishChecks();
}
