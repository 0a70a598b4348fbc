// Runs one stage: a suite or a measurement.
import { existsSync, readFileSync, rmSync } from "node:fs";
import { countsText, execute, type Run, runSuite } from "../suites/run-suite.ts";
import { missedGoalsStatus } from "./regressions.ts";
import type { Outcome } from "./results.ts";
import type { Stage } from "./stages.ts";

/** A suite that has skipped all its tests has not passed. @throws after a signal, once the command has ended. */
export async function runStage({ suite, command }: Stage, run: Run, resultFile: string): Promise<Outcome> {
  if (suite !== undefined) {
    const { seconds, ...counts } = await runSuite(suite, run);
    return { hasSucceeded: counts.passed > 0 && counts.failed === 0, seconds, summary: countsText(counts) };
  }
  rmSync(resultFile, { force: true });
  const { status, seconds } = await execute(`exec ${command}`, { ...run, env: { ...run.env, RESULT: resultFile } });
  const result = existsSync(resultFile) ? JSON.parse(readFileSync(resultFile, "utf8")) : undefined;
  const isMissing = result === undefined && command.includes("$RESULT");
  // `pnpm bench` lists the rows that it could not measure, and still exits with 0.
  const skipped = Object.keys(result?.skipped ?? {});
  const summary = skipped.length > 0 ? `skipped: ${skipped.join(", ")}` : result?.summary;
  const isCorrect = status === 0 || (status === missedGoalsStatus && result?.missedGoals?.length > 0);
  const hasSucceeded = isCorrect && !isMissing && !skipped.some((row) => row.startsWith("quorate "));
  return { hasSucceeded, seconds, summary, figures: result?.comparison, missedGoals: result?.missedGoals };
}
