import { reportRounds } from "@quorate/tests-harness";
import { runCrashLoop } from "./crash-loop.js";

const rounds = Number(process.env.ROUNDS ?? 50);
const seed = Number(process.env.SEED ?? 1);
console.log(`crash loop: ${rounds} rounds, SEED=${seed}`);
const report = await runCrashLoop({ rounds, seed, print: (line) => console.log(line) });
console.log(
  `crash loop: SEED=${seed}, ${report.acknowledged} writes acknowledged and there, ${report.landed} more without an answer, ${report.expired} leases expired, ${report.problems.length} problems`,
);
reportRounds(report);
