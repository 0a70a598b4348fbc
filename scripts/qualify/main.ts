// Builds the single executable of a clean commit and tests that file (scripts/release/README.md).
import { execFileSync, spawnSync } from "node:child_process";
import { chmodSync, copyFileSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { install, isMet } from "../suites/needs.ts";
import { suiteEnvironment } from "../suites/run-suite.ts";
import { runAll } from "../suites/schedule.ts";
import { changedSince, readTasks, select } from "../suites/select.ts";
import { needsOf } from "../suites/suite.ts";
import { buildCandidate, cloneCandidate, newestEtcd, previousExecutable, previousRelease } from "./candidate.ts";
import { defects } from "./defects.ts";
import { checksumOf, fingerprintOf } from "./fingerprint.ts";
import { figureText } from "./regressions.ts";
import { pendingStages, problemOf, type Report, readReport, record, reportFile, writeReport } from "./report.ts";
import { runStage } from "./run-stage.ts";
import { omittedStages, type Stage, stages } from "./stages.ts";

const usage = `usage: npm run qualify -- VERSION [STAGE...] [--status] [--again] [--short] [--plant ${Object.keys(defects).join("|")}]`;
const root = join(import.meta.dirname, "../..");
const logs = join(root, "dist/qualification");

function readOptions() {
  const flag = { type: "boolean", default: false } as const;
  const options = { status: flag, again: flag, short: flag, help: flag, plant: { type: "string" } } as const;
  const { values, positionals: names } = parseArgs({ options, allowPositionals: true });
  if (values.help || (values.plant !== undefined && !Object.hasOwn(defects, values.plant))) throw new Error(usage);
  const version = names.shift() ?? "";
  if (!/^v?\d/.test(version)) throw new Error(usage);
  const defect = defects[values.plant ?? ""];
  if (defect !== undefined && names.length === 0) names.push(defect.stage);
  const isShort = values.short || defect !== undefined;
  const { status: isStatus, again: isAgain } = values;
  return { version, defect: defect?.code, isShort, isStatus, isAgain, chosen: choose(names, isShort) };
}

/** A name selects one stage, or a group such as `ci`. */
function choose(names: readonly string[], isShort: boolean): Stage[] {
  const named = names.flatMap((name) => {
    const found = stages.filter((stage) => `${stage.name}/`.startsWith(`${name}/`));
    if (found.length === 0) throw new Error(`there is no stage ${name}; --status lists them\n${usage}`);
    return found;
  });
  const chosen = names.length > 0 ? [...new Set(named)] : stages.filter(({ short }) => !isShort || short);
  return chosen.map((stage) =>
    isShort && stage.short ? { ...stage, command: `${stage.command} ${stage.short}` } : stage,
  );
}

/** @returns whether the chosen stages have passed. */
async function qualify({
  version,
  defect,
  isShort,
  isStatus,
  isAgain,
  chosen,
}: ReturnType<typeof readOptions>): Promise<boolean> {
  using work = mkdtempDisposableSync(join(tmpdir(), "qualify-"));
  chmodSync(work.path, 0o755); // Some suites start members as other users.
  const clone = join(work.path, "quorate");
  const commit = cloneCandidate(root, version, clone);
  const previous = previousRelease(root, version);
  const product = fingerprintOf(clone);
  const saved = isShort ? undefined : readReport(root);
  const findAffected = () => select(changedSince(root, previous.commit), readTasks(root)).chosen;
  const fresh = {
    version,
    previousVersion: previous.version,
    commit,
    node: process.version,
    product,
    sha256: "",
    omitted: isShort ? [] : omittedStages(version, previous.version, findAffected),
    stages: {},
  };
  let report: Report = saved?.product === product ? saved : fresh;
  const problem = (stage: Stage): string | undefined => problemOf(root, report, stage);
  const show = (stage: Stage): void => {
    const { seconds, summary = "", figures = [] } = report.stages[stage.name] ?? {};
    const state = seconds === undefined ? "is not needed for this patch release" : `passed in ${seconds} s`;
    console.log(`${stage.name.padEnd(26)} ${problem(stage) ?? state}`);
    for (const line of [...summary.split("\n"), ...figures.map(figureText)])
      if (line !== "") console.log(`    ${line}`);
  };

  const pending = isStatus ? [] : pendingStages(root, report, chosen, isAgain);
  for (const stage of chosen) if (!pending.includes(stage)) show(stage);
  if (pending.length > 0) {
    if (!isShort) Reflect.deleteProperty(process.env, "TURBO_CACHE_DIR"); // No result may come from another run.
    const needs = (variable: string): boolean => pending.some(({ command }) => command.includes(variable));
    const PEER_ETCD = needs("$PEER_ETCD") || pending.some(({ suite }) => suite) ? newestEtcd(root) : "";
    const PREVIOUS = needs("$PREVIOUS") ? previousExecutable(root, previous, join(work.path, "previous")) : "";
    const env = { ...suiteEnvironment(buildCandidate(clone, report.commit, defect), work.path), PEER_ETCD, PREVIOUS };
    const checksum = (): string => checksumOf(join(clone, "dist/quorate"));
    report = { ...report, sha256: report.sha256 || checksum() };
    const requireSameFile = (): void => {
      if (checksum() !== report.sha256)
        throw new Error(`the executable is not the one in ${reportFile}; delete that to start again`);
    };
    requireSameFile();
    const tools = pending.flatMap((stage) => (stage.suite ? needsOf(stage.suite) : (stage.needs ?? [])));
    const missing = install(tools, { cwd: clone, env });
    if (missing.length > 0) throw new Error(`could not install ${missing.join(", ")}`);
    // A suite would skip the tests that need these, and still pass.
    const required = new Set(pending.flatMap((stage) => (stage.suite ?? stage).needs ?? []));
    const lacking = [...required].filter((need) => !isMet(need, { cwd: clone, env }));
    if (lacking.length > 0) throw new Error(`this machine lacks ${lacking.join(", ")}; see scripts/suites/needs.ts`);
    const jobs = pending.map((stage) => ({ stage, ...(stage.suite ?? { lock: "machine" as const }) }));
    await runAll(jobs, async ({ stage }) => {
      const [logFile, resultFile] = [join(logs, `${stage.name.replace("/", "-")}.log`), join(work.path, "result.json")];
      console.log(`\n=== ${stage.name}\nlog: ${logFile}`);
      const outcome = await runStage(stage, { cwd: clone, env, logFile }, resultFile);
      requireSameFile();
      record(report, stage, commit, outcome);
      show(stage);
      if (isShort) return;
      if (stage.results && outcome.hasSucceeded) {
        copyFileSync(resultFile, join(root, `bench/results/${stage.results}.json`));
        // An interrupted run must leave a manual that matches the results. A failure is reported at the end.
        spawnSync(process.execPath, ["bench/report/main.mjs"], { cwd: root });
      }
      writeReport(root, report);
    });
  }

  if (!isShort && !isStatus) execFileSync(process.execPath, ["bench/report/main.mjs"], { cwd: root, stdio: "inherit" });
  const left = stages.filter(problem).length;
  if (isShort) console.log("\nA shortened run is not recorded, and qualifies nothing.");
  else
    console.log(
      left === 0 ? `\n${version} is qualified.` : `\n${version} is not qualified: ${left} stages have not passed.`,
    );
  return !chosen.some(problem);
}

try {
  process.exitCode = (await qualify(readOptions())) ? 0 : 1;
} catch (error) {
  console.error(`qualify: ${(error as Error).message}`);
  process.exitCode = 2;
}
