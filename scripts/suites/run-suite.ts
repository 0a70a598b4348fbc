// Runs one suite, and judges what its test runner has reported.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, closeSync, mkdirSync, openSync, readFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { countResults, namedSkips } from "../ci/count-results.mjs";
import { condaPrefix, isMet, type Place } from "./needs.ts";
import { needsOf, type Suite } from "./suite.ts";

export type Counts = Readonly<{ passed: number; failed: number; skipped: number }>;
/** With `isShown`, the log is also printed as it grows. */
export type Run = Place & Readonly<{ logFile: string; isShown?: boolean }>;

export const countsText = ({ passed, failed, skipped }: Counts): string =>
  `${passed} passed, ${failed} failed, ${skipped} skipped`;

/** @param work a temporary directory that the suites of one run share. */
export function suiteEnvironment(env: NodeJS.ProcessEnv, work: string): NodeJS.ProcessEnv {
  const quiet = { TURBO_TELEMETRY_DISABLED: "1", DO_NOT_TRACK: "1", POWERSHELL_TELEMETRY_OPTOUT: "1" };
  // At the end, so that only missing programs come from there.
  const PATH = [env.PATH, join(condaPrefix, "bin")].join(delimiter);
  return { ...env, ...quiet, PATH, RELEASES_DIRECTORY: join(work, "releases") };
}

/** Runs a shell command for at most 90 minutes. @throws after a signal to this process, once the command has ended. */
export async function execute(command: string, { cwd, env, logFile, isShown }: Run, secondsMax = Infinity) {
  mkdirSync(dirname(logFile), { recursive: true });
  const [log, beganMs] = [openSync(logFile, "w"), performance.now()];
  // `timeout` passes a signal on to its whole process group.
  const words = ["--verbose", "--kill-after=30", String(Math.min(secondsMax, 90 * 60)), "bash", "-c", command];
  const child = spawn("timeout", words, { cwd, env, stdio: ["ignore", log, log], detached: true });
  closeSync(log);
  const shown = isShown && once(spawn("tail", ["-fn+1", `--pid=${child.pid}`, logFile], { stdio: "inherit" }), "exit");
  const [signals, interrupt] = [["SIGINT", "SIGTERM", "SIGHUP"], () => child.kill("SIGTERM")];
  for (const signal of signals) process.on(signal, interrupt);
  const [status] = await once(child, "exit");
  // A process in another group of the command's session would keep running beside the next suite.
  spawnSync("pkill", ["--session", String(child.pid)]);
  for (const signal of signals) process.off(signal, interrupt);
  await shown;
  if (child.killed) throw new Error("interrupted");
  return { status: status as number | null, seconds: Math.round((performance.now() - beganMs) / 1000) };
}

function unexpectedSkips({ needs = [], skips = {} }: Suite, output: string, lacks: readonly string[]): string[] {
  const named = namedSkips(output);
  const unnamed = countResults(output).skipped - named.length;
  const isPermitted = (skip: string): boolean =>
    Object.entries(skips).some(([need, tests]) => tests.test(skip) && (need === "always" || lacks.includes(need)));
  const left = [...named, ...(unnamed > 0 ? [`${unnamed} without a name`] : [])].filter((skip) => !isPermitted(skip));
  return needs.some((need) => lacks.includes(need)) ? [] : left;
}

export async function runSuite(suite: Suite, run: Run): Promise<Counts & { seconds: number }> {
  const lacks = needsOf(suite).filter((need) => !isMet(need, run));
  // It is part of turbo's hash, so that a skip is not replayed once the missing program is installed.
  const env = { ...run.env, QUORATE_LACKS: lacks.join() };
  // Linux can share the CPUs by session first, and each suite has its own. `nice` alone would then have no effect.
  const renice = /\bnice /.test(suite.command) ? "echo 10 2>/dev/null >/proc/self/autogroup; " : "";
  const { status, seconds } = await execute(renice + suite.command, { ...run, env }, 600 + 5 * suite.seconds);
  const output = readFileSync(run.logFile, "utf8");
  const counts = countResults(output);
  if (counts.failed > 0) return { ...counts, seconds };
  const problems = unexpectedSkips(suite, output, lacks).map((skip) => `FAILED: unexpected skip: ${skip}`);
  // Without "FAILED", so that the end of the log is quoted.
  if (status !== 0) problems.push(`${suite.name} ended with ${status}`);
  else if (counts.passed + counts.skipped === 0) problems.push(`${suite.name} reported no test`);
  for (const problem of problems) appendFileSync(run.logFile, `${problem}\n`);
  return { ...counts, failed: problems.length, seconds };
}
