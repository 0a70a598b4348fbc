import { runCommandLine } from "../../src/cli/run.js";
import { offlineProgram } from "../../src/offline/program.js";
import { realProcessIo } from "../../src/process/real-process-io.js";

/** What the program for files has left behind; `log` has its log lines, `stderr` the rest. */
export type OfflineRun = Readonly<{ exitCode: number; stdout: string; stderr: string; log: readonly string[] }>;

/** Runs the program for files in this process, on real files. */
export async function runOffline(...argv: readonly string[]): Promise<OfflineRun> {
  const written = { stdout: "", stderr: "" };
  const into = (name: keyof typeof written) => ({
    write: (chunk: string | Uint8Array): void => {
      written[name] += Buffer.from(chunk).toString();
    },
  });
  const io = { ...realProcessIo("etcdutl"), stdout: into("stdout"), stderr: into("stderr") };
  const exitCode = await runCommandLine(offlineProgram("etcdutl"), argv, io);
  const isLog = (line: string): boolean => /^\d{4}-\d\d-\d\dT[^\t]*\t/.test(line);
  const lines = written.stderr.split(/(?<=\n)/);
  return {
    exitCode,
    stdout: written.stdout,
    stderr: lines.filter((line) => !isLog(line)).join(""),
    log: lines.filter(isLog).map((line) => line.split("\t").slice(1, 3).join(" ")),
  };
}
