// Runs one stage, or the CI sections of one batch.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync, readFileSync, rmSync } from "node:fs";
import type { Outcome } from "./report.ts";
import { type Stage, sectionOutcome, stageSecondsMax } from "./stages.ts";

export type Place = Readonly<{ cwd: string; env: NodeJS.ProcessEnv; logFile: string; resultFile: string }>;

/** @returns a function that gives each stage's outcome. @throws after SIGINT or SIGTERM, once the command has ended. */
export async function runBatch(stages: readonly Stage[], place: Place): Promise<(stage: Stage) => Outcome> {
  const commands = stages.map(({ command }) => command).join(" ");
  if (stages[0]?.batch !== undefined) {
    await run(`.ci/run tools ${commands}`, place);
    return ({ command }) => sectionOutcome(readFileSync(place.logFile, "utf8"), command);
  }
  rmSync(place.resultFile, { force: true });
  const beganMs = performance.now();
  const status = await run(commands, place);
  const seconds = Math.round((performance.now() - beganMs) / 1000);
  const result = existsSync(place.resultFile) ? JSON.parse(readFileSync(place.resultFile, "utf8")) : undefined;
  const isMissing = result === undefined && commands.includes("$RESULT");
  // `pnpm bench` lists the rows that it could not measure, and still exits with 0.
  const skipped = Object.keys(result?.skipped ?? {});
  const summary = skipped.length > 0 ? `skipped: ${skipped.join(", ")}` : result?.summary;
  const hasSucceeded = status === 0 && !isMissing && !skipped.some((row) => row.startsWith("quorate "));
  return () => ({ hasSucceeded, seconds, summary, figures: result?.comparison });
}

async function run(command: string, { cwd, env, logFile, resultFile }: Place): Promise<number | null> {
  const log = openSync(logFile, "w");
  // `timeout` passes a signal on to its whole process group.
  const words = ["--verbose", "--kill-after=30", String(stageSecondsMax), "sh", "-c", `exec ${command}`];
  const child = spawn("timeout", words, {
    cwd,
    env: { ...env, RESULT: resultFile },
    stdio: ["ignore", log, log],
    detached: true,
  });
  closeSync(log);
  const interrupt = (): void => void child.kill("SIGTERM");
  process.on("SIGINT", interrupt).on("SIGTERM", interrupt);
  const [status] = await once(child, "exit");
  // Each section of .ci/run has a process group of its own. It would keep running beside the next stage.
  spawnSync("pkill", ["--session", String(child.pid)]);
  process.off("SIGINT", interrupt).off("SIGTERM", interrupt);
  if (child.killed) throw new Error("interrupted; the same command resumes with this stage");
  return status;
}
