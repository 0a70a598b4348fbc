// Stores and judges the results of stages. Each has its own file, so that those of several machines can be merged.
//   DIRECTORY/candidate.json       the executable under test
//   DIRECTORY/SHA256/STAGE.json    one stage's result for the executable with that checksum
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fingerprintOf } from "./fingerprint.ts";
import { gateOf } from "./gate.ts";
import { type Figure, figureText, unexplainedGoals, unexplainedRegressions } from "./regressions.ts";
import type { Stage } from "./stages.ts";

export const gateDirectory = "bench/results/gate";
const candidateFile = "candidate.json";

export type Candidate = Readonly<{
  version: string;
  previousVersion: string;
  /** The commit that the executable names. Later ones have changed nothing of the product. */
  commit: string;
  node: string;
  /** The product's fingerprint. */
  product: string;
  sha256: string;
}>;

export type Outcome = Readonly<{
  /** False after a wrong result or a failed test. No explanation makes such a stage pass. */
  hasSucceeded: boolean;
  seconds: number;
  summary?: string | undefined;
  figures?: readonly Figure[] | undefined;
  missedGoals?: readonly string[] | undefined;
}>;

/** `commit` is that of the tests that the stage ran. `runs` makes a pass after failures visible. */
export type Result = Outcome & Readonly<{ command: string; commit: string; date: string; runs: number }>;

/**
 * A run that misses goals is published too, because repeating it until it meets them would select the results. The
 * tables show neither wrong results nor lost leases, so they would misrepresent such a run.
 */
export const isPublishable = ({ hasSucceeded, missedGoals = [] }: Outcome): boolean =>
  hasSucceeded || (missedGoals.length > 0 && !missedGoals.some((goal) => /(wrong results|lost leases)$/.test(goal)));

const readJson = <T>(path: string): T | undefined =>
  existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : undefined;

function writeJson(path: string, value: object): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.new`, `${JSON.stringify(value, undefined, 1)}\n`);
  renameSync(`${path}.new`, path);
}

export const fileNameOf = ({ name }: Stage): string => name.replace("/", "-");

export class Results {
  readonly candidate: Candidate;
  readonly #directory: string;

  private constructor(directory: string, candidate: Candidate) {
    this.#directory = directory;
    this.candidate = candidate;
  }

  static open(directory: string): Results | undefined {
    const candidate = readJson<Candidate>(join(directory, candidateFile));
    return candidate && new Results(directory, candidate);
  }

  /** Deletes the results of other executables. */
  static begin(directory: string, candidate: Candidate): Results {
    writeJson(join(directory, candidateFile), candidate);
    for (const name of readdirSync(directory))
      if (/^[0-9a-f]{64}$/.test(name) && name !== candidate.sha256) rmSync(join(directory, name), { recursive: true });
    return new Results(directory, candidate);
  }

  read(stage: Stage): Result | undefined {
    return readJson<Result>(this.#pathOf(stage));
  }

  record(stage: Stage, commit: string, outcome: Outcome): void {
    const [date, runs] = [new Date().toISOString(), (this.read(stage)?.runs ?? 0) + 1];
    writeJson(this.#pathOf(stage), { command: stage.command, commit, date, runs, ...outcome });
  }

  /** Whether a stage has measured what `npm run figures` publishes, even if it has not passed. */
  hasFigures(stage: Stage): boolean {
    const result = this.read(stage);
    return result?.command === stage.command && isPublishable(result);
  }

  /** Why a stage has not passed, or undefined. */
  problemOf(stage: Stage, changelog: string): string | undefined {
    const result = this.read(stage);
    if (result === undefined) return "has not run";
    if (result.command !== stage.command) return "ran with another command";
    if (!result.hasSucceeded) return "failed";
    const { previousVersion } = this.candidate;
    const unexplained = [
      ...unexplainedRegressions(result.figures ?? [], changelog, previousVersion).map(figureText),
      ...unexplainedGoals(result.missedGoals ?? [], changelog, previousVersion).map(
        (goal) => `missed goal \`${goal}\``,
      ),
    ];
    return unexplained.length === 0 ? undefined : `needs a reason in the changelog (${unexplained.join("; ")})`;
  }

  #pathOf(stage: Stage): string {
    return join(this.#directory, this.candidate.sha256, `${fileNameOf(stage)}.json`);
  }
}

export const readChangelog = (root: string): string => readFileSync(join(root, "CHANGELOG.md"), "utf8");

/** Call it on the tree that has the release's version. @throws unless its gate has passed. */
export function requireQualification(root: string, version: string): Candidate {
  const refuse = (reason: string) => new Error(`${reason}\nRun: npm run qualify -- ${version}`);
  const results = Results.open(join(root, gateDirectory));
  if (results?.candidate.version !== version) throw refuse(`${version} has no qualification`);
  const { product, commit, node, previousVersion } = results.candidate;
  if (product !== fingerprintOf(root))
    throw refuse(`the source, the dependencies or Node differ from the qualified ones (${commit}, Node ${node})`);
  const problems = gateOf(version, previousVersion).flatMap((stage) => {
    const problem = results.problemOf(stage, readChangelog(root));
    return problem === undefined ? [] : [`  ${stage.name} ${problem}`];
  });
  if (problems.length > 0) throw refuse(`the gate has not passed:\n${problems.join("\n")}`);
  return results.candidate;
}
