// The command behind .ci/run.
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { install } from "./needs.ts";
import { leftText, planFor } from "./ready.ts";
import { countsText, runSuite, suiteEnvironment } from "./run-suite.ts";
import { estimateSeconds, runAll } from "./schedule.ts";
import { changedSince, packageSuites, readTasks, select } from "./select.ts";
import { needsOf, type Suite } from "./suite.ts";
import { everything, suites } from "./table.ts";

const usage = `usage: .ci/run [--all | --slow | --ready COMMIT | --since COMMIT | SUITE...] [tools] [--list] [--bail]
  (nothing)       npm test and the default suites
  --all, --slow   the slow suites too, or only those
  --ready COMMIT  check the changes since COMMIT for a pull request, within ten minutes
  --since COMMIT  what the changes since COMMIT can break, most relevant first
  tools           install what the suites need; implied without --ready, --since and SUITE
  --list          print the suites and their durations, and run nothing
  --bail          start no suite after one has failed`;
const root = join(import.meta.dirname, "../..");
const logOf = (name: string): string => join(root, "node_modules/.cache/suites", name);
const isRoutine = ({ tier }: Suite): boolean => tier !== "release";

function readOptions() {
  const [flag, commit] = [{ type: "boolean" }, { type: "string" }] as const;
  const options = { all: flag, slow: flag, list: flag, bail: flag, help: flag, ready: commit, since: commit };
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const names = [...new Set(positionals)].filter((name) => name !== "tools");
  const modes = [values.all, values.slow, values.ready, values.since, names[0]].filter((mode) => mode !== undefined);
  if (values.help || modes.length > 1) throw new Error(usage);
  const installs =
    positionals.includes("tools") || ((values.ready ?? values.since) === undefined && names.length === 0);
  let chosen = suites.filter(({ tier }) => tier === (values.slow ? "slow" : "default"));
  const plan = values.ready === undefined ? undefined : planFor(changedSince(root, values.ready), readTasks(root));
  if (plan !== undefined) chosen = plan.chosen;
  else if (values.since !== undefined) chosen = affectedSince(values.since);
  else if (values.all) chosen = everything.filter(isRoutine);
  else if (!values.slow && positionals.length > 0) chosen = names.map(suiteNamed);
  return { ...values, chosen, installs, plan };
}

function suiteNamed(name: string): Suite {
  const suite = (name.includes(":") ? packageSuites(readTasks(root)) : suites).find((one) => one.name === name);
  if (suite === undefined) throw new Error(`there is no suite ${name}; --all --list names them\n${usage}`);
  return suite;
}

function affectedSince(commit: string): Suite[] {
  const { chosen, unknown } = select(changedSince(root, commit), readTasks(root));
  if (unknown !== undefined) console.log(`${unknown} can affect every suite.`);
  for (const suite of chosen) if (!isRoutine(suite)) console.log(`Affected, but run only by name: ${suite.name}`);
  return chosen.filter(isRoutine);
}

function list({ chosen, plan }: ReturnType<typeof readOptions>): void {
  for (const { name, seconds } of chosen) console.log(`${name.padEnd(24)} ${String(seconds).padStart(5)} s`);
  const minutes = Math.ceil((plan?.seconds ?? estimateSeconds(chosen)) / 60);
  console.log(`${chosen.length} suites, about ${minutes} minutes on two cores`);
  if (plan !== undefined) console.log(leftText(plan));
}

async function run({ chosen, installs, bail, plan }: ReturnType<typeof readOptions>): Promise<void> {
  using work = mkdtempDisposableSync(join(tmpdir(), "suites-"));
  const place = { cwd: root, env: suiteEnvironment(process.env, work.path), stdio: "inherit" as const };
  const total = { passed: 0, failed: 0, skipped: 0 };
  const [summary, failedLogs]: [string[], string[]] = [[], []];
  const fail = (reason: string): void => {
    total.failed++;
    summary.push(`FAILED: ${reason}`);
  };
  try {
    const needs = (chosen.length > 0 ? chosen : suites.filter(isRoutine)).flatMap(needsOf);
    for (const need of installs ? install(needs, place) : []) fail(`${need} could not be installed`);
    const isExecutableNeeded = chosen.some((suite) => suite.usesExecutable) && !place.env.QUORATE_DIST;
    const build = async () => execFileSync("npm", ["run", "-s", isExecutableNeeded ? "build:binary" : "setup"], place);
    let built: Promise<unknown> | undefined;
    await runAll(chosen, async (suite) => {
      if (bail && total.failed > 0) return;
      // Only once, because a build replaces files that suites use. A package's tests run alone, and build what they need.
      if (suites.includes(suite)) built ??= build();
      await built;
      const [logFile, isShown] = [logOf(suite.name), suite.lock === "machine" || chosen.length === 1];
      console.log(`\n=== ${suite.name} starts; its log is ${logFile}`);
      const result = await runSuite(suite, { ...place, logFile, isShown });
      if (!isShown) console.log(`\n=== ${suite.name}\n${readFileSync(logFile, "utf8")}`);
      for (const kind of ["passed", "failed", "skipped"] as const) total[kind] += result[kind];
      if (result.failed > 0) failedLogs.push(logFile);
      summary.push(`${suite.name.padEnd(24)} ${countsText(result)}, ${result.seconds} s`);
    });
  } catch (error) {
    fail((error as Error).message);
  }
  const quote = (...words: string[]) =>
    spawnSync("node", ["scripts/ci/quote-failures.mjs", ...words, ...failedLogs], { cwd: root }).stdout;
  // Briefly once more, because the summary alone can fill the part of a log that is kept.
  console.log(`${quote()}\n${summary.join("\n")}\n${quote("--brief")}`);
  const left = everything.filter((suite) => !chosen.includes(suite)).map(({ name }) => name);
  if (process.argv.length === 2) console.log(`Left to .ci/run --all and the nightly run: ${left.join(" ")}\n`);
  if (plan !== undefined) console.log(`${leftText(plan)}\n`);
  console.log(`${Math.round(process.uptime())} s in all\n${countsText(total)}`);
  process.exitCode = total.failed > 0 ? 1 : 0;
}

try {
  const options = readOptions();
  await (options.list ? list(options) : run(options));
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 2;
}
