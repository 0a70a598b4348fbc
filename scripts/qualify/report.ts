// The report of the current qualification. It is also the state from which an interrupted one resumes.
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fingerprintOf } from "./fingerprint.ts";
import { type Figure, figureText, unexplainedRegressions } from "./regressions.ts";
import { type Stage, stages } from "./stages.ts";

export const reportFile = "bench/results/qualification.json";

export type Outcome = Readonly<{
  hasSucceeded: boolean;
  seconds: number;
  summary?: string | undefined;
  figures?: readonly Figure[] | undefined;
}>;

export type Report = Readonly<{
  version: string;
  previousVersion: string;
  /** The commit that the executable names. Later ones have changed nothing of the product. */
  commit: string;
  node: string;
  /** The product's fingerprint. */
  product: string;
  sha256: string;
  /** The stages that this patch release does not need. One that runs anyway must pass. */
  omitted?: readonly string[];
  /** `commit` is that of the tests that the stage ran. `runs` makes a pass after failures visible. */
  stages: Record<string, Outcome & Readonly<{ command: string; commit: string; date: string; runs: number }>>;
}>;

export function readReport(root: string): Report | undefined {
  const path = join(root, reportFile);
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : undefined;
}

export function writeReport(root: string, report: Report): void {
  const path = join(root, reportFile);
  writeFileSync(`${path}.new`, `${JSON.stringify(report, undefined, 1)}\n`);
  renameSync(`${path}.new`, path);
}

export function record(report: Report, { name, command }: Stage, commit: string, outcome: Outcome): void {
  const runs = (report.stages[name]?.runs ?? 0) + 1;
  report.stages[name] = { command, commit, date: new Date().toISOString(), runs, ...outcome };
}

/** Why a stage has not passed, or undefined. */
export function problemOf(root: string, report: Report, stage: Stage): string | undefined {
  const outcome = report.stages[stage.name];
  if (outcome === undefined) return report.omitted?.includes(stage.name) ? undefined : "has not run";
  // A shortened stage never stands for the full one.
  if (outcome.command !== stage.command) return "ran with another command";
  if (!outcome.hasSucceeded) return "failed";
  const changelog = readFileSync(join(root, "CHANGELOG.md"), "utf8");
  const worse = unexplainedRegressions(outcome.figures ?? [], changelog, report.previousVersion);
  if (worse.length === 0) return undefined;
  return `found regressions that the changelog does not explain (${worse.map(figureText).join("; ")})`;
}

/** The chosen stages that a run has to execute: those that have not passed, or all of them with `--again`. */
export function pendingStages(root: string, report: Report, chosen: readonly Stage[], isAgain: boolean): Stage[] {
  return chosen.filter((stage) => isAgain || problemOf(root, report, stage) !== undefined);
}

/** Call it on the tree that has the release's version. @throws unless all stages have passed for it. */
export function requireQualification(root: string, version: string): Report {
  const refuse = (reason: string) => new Error(`${reason}\nRun: npm run qualify -- ${version}`);
  const report = readReport(root);
  if (report?.version !== version) throw refuse(`${version} has no qualification`);
  if (report.product !== fingerprintOf(root)) {
    throw refuse(
      `the source, the dependencies or Node differ from the qualified ones (${report.commit}, Node ${report.node})`,
    );
  }
  const problems = stages.flatMap((stage) => {
    const problem = problemOf(root, report, stage);
    return problem === undefined ? [] : [`  ${stage.name} ${problem}`];
  });
  if (problems.length > 0) throw refuse(`the qualification has not passed:\n${problems.join("\n")}`);
  return report;
}
