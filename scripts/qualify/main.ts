// Builds the single executable of a clean commit, and runs stages on that file (scripts/release/README.md).
import { execFileSync, spawnSync } from "node:child_process";
import { chmodSync, copyFileSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { versionOf } from "../release/version-copies.ts";
import { install, isMet, type Place } from "../suites/needs.ts";
import { suiteEnvironment } from "../suites/run-suite.ts";
import { runAll } from "../suites/schedule.ts";
import { needsOf } from "../suites/suite.ts";
import { buildCandidate, cloneCandidate, newestEtcd, previousExecutable, previousRelease } from "./candidate.ts";
import { batchesOf, choose, minutesOf } from "./choose.ts";
import { checksumOf, fingerprintOf } from "./fingerprint.ts";
import { gateOf } from "./gate.ts";
import { readOptions } from "./options.ts";
import { figureText } from "./regressions.ts";
import { fileNameOf, gateDirectory, isPublishable, Results, readChangelog } from "./results.ts";
import { runStage } from "./run-stage.ts";
import { type Stage, stages } from "./stages.ts";

const root = join(import.meta.dirname, "../..");
const generateManual = ["bench/report/main.mjs"];

/** How the three commands differ. Without a `directory` for its results, a run cannot resume. */
function planOf(target: string, figuresVersion: string | undefined) {
  const current = versionOf(root);
  if (target === "nightly") return { version: current, previous: previousRelease(root), all: stages };
  if (target === "figures") {
    const all = stages.filter(({ publishes }) => publishes !== undefined);
    const version = figuresVersion ?? current;
    return { version, previous: previousRelease(root, version), all, directory: "dist/figures" };
  }
  const previous = previousRelease(root, target);
  return { version: target, previous, all: gateOf(target, previous.version), directory: gateDirectory };
}

function provideNeeds(pending: readonly Stage[], place: Place): void {
  const tools = pending.flatMap((stage) => (stage.suite ? needsOf(stage.suite) : stage.needs));
  const missing = install(tools, place);
  if (missing.length > 0) throw new Error(`could not install ${missing.join(", ")}`);
  // A suite would skip the tests that need these, and still pass.
  const lacking = [...new Set(pending.flatMap(({ needs }) => needs))].filter((need) => !isMet(need, place));
  if (lacking.length > 0) throw new Error(`this machine lacks ${lacking.join(", ")}; see scripts/suites/needs.ts`);
}

const problemOf = (stage: Stage, results: Results | undefined): string | undefined =>
  results === undefined ? "has not run" : results.problemOf(stage, readChangelog(root));

function show(stage: Stage, results: Results | undefined): void {
  const { seconds, summary = "", figures = [], missedGoals = [] } = results?.read(stage) ?? {};
  console.log(`${stage.name.padEnd(26)} ${problemOf(stage, results) ?? `passed in ${seconds} s`}`);
  const lines = [...summary.split("\n"), ...figures.map(figureText), ...missedGoals.map((goal) => `missed ${goal}`)];
  for (const line of lines) if (line !== "") console.log(`    ${line}`);
}

/** @returns whether the chosen stages have passed. */
async function run(options: ReturnType<typeof readOptions>): Promise<boolean> {
  const { target, figuresVersion, choice, defect, isStatus, isAgain } = options;
  const { version, previous, all, directory } = planOf(target, figuresVersion);
  const chosen = choose(all, choice);
  using work = mkdtempDisposableSync(join(tmpdir(), "qualify-"));
  chmodSync(work.path, 0o755); // Some suites start members as other users.
  const store = directory === undefined || defect !== undefined ? join(work.path, "results") : join(root, directory);
  const clone = join(work.path, "quorate");
  const head = cloneCandidate(root, version, clone);
  const product = fingerprintOf(clone);
  const saved = Results.open(store);
  let results = saved?.candidate.product === product ? saved : undefined;

  const isDone = (stage: Stage): boolean =>
    target === "figures" ? results?.hasFigures(stage) === true : problemOf(stage, results) === undefined;
  const pending = isStatus ? [] : chosen.filter((stage) => isAgain || !isDone(stage));
  for (const stage of chosen) if (!pending.includes(stage)) show(stage, results);
  if (pending.length > 0) {
    console.log(`Running ${pending.length} stages, about ${minutesOf(pending)} minutes on two cores.`);
    if (defect === undefined) Reflect.deleteProperty(process.env, "TURBO_CACHE_DIR"); // No result may come from another run.
    const uses = (variable: string): boolean => pending.some(({ command }) => command.includes(variable));
    const PEER_ETCD = uses("$PEER_ETCD") || pending.some(({ suite }) => suite) ? newestEtcd(root) : "";
    const PREVIOUS = uses("$PREVIOUS") ? previousExecutable(root, previous, join(work.path, "previous")) : "";
    const commit = results?.candidate.commit ?? head;
    const env = { ...suiteEnvironment(buildCandidate(clone, commit, defect), work.path), PEER_ETCD, PREVIOUS };
    const checksum = (): string => checksumOf(join(clone, "dist/quorate"));
    const candidate = { version, previousVersion: previous.version, commit, node: process.version, product };
    const current = results ?? Results.begin(store, { ...candidate, sha256: checksum() });
    results = current;
    const requireSameFile = (): void => {
      if (checksum() !== current.candidate.sha256)
        throw new Error(`the executable is not the one that ${store} names; delete that directory to start again`);
    };
    requireSameFile();
    provideNeeds(pending, { cwd: clone, env });
    const runAndRecord = async (stage: Stage): Promise<void> => {
      const logFile = join(root, "dist/qualification", `${fileNameOf(stage)}.log`);
      // Beside the log, so that the measurements of a stage that fails are not lost.
      const resultFile = logFile.replace(/log$/, "json");
      console.log(`\n=== ${stage.name}\nlog: ${logFile}`);
      const outcome = await runStage(stage, { cwd: clone, env, logFile }, resultFile);
      requireSameFile();
      if (target === "figures" && isPublishable(outcome)) {
        copyFileSync(resultFile, join(root, `bench/results/${stage.publishes}.json`));
        // An interrupted run must leave a manual that matches the results. A failure is reported at the end.
        spawnSync(process.execPath, generateManual, { cwd: root });
      }
      current.record(stage, head, outcome);
      show(stage, current);
    };
    for (const batch of batchesOf(pending)) await runAll(batch, runAndRecord);
  }

  if (target === "figures" && !isStatus)
    execFileSync(process.execPath, generateManual, { cwd: root, stdio: "inherit" });
  const expected = directory === undefined ? chosen : all;
  const left = expected.filter((stage) => problemOf(stage, results) !== undefined);
  if (defect !== undefined) console.log("\nA run with a planted defect is not recorded.");
  else if (left.length === 0) console.log(`\nAll ${expected.length} stages have passed for ${version}.`);
  else {
    console.log(
      `\n${left.length} of ${expected.length} stages have not passed, about ${minutesOf(left)} minutes on two cores:`,
    );
    console.log(left.map(({ name }) => name).join(" "));
  }
  return !chosen.some((stage) => left.includes(stage));
}

try {
  process.exitCode = (await run(readOptions())) ? 0 : 1;
} catch (error) {
  console.error(`qualify: ${(error as Error).message}`);
  process.exitCode = 2;
}
