import type { ChildProcess } from "node:child_process";
import { systemErrorText } from "../connection/tls-settings.js";
import type { ChildEnd, ProgramOptions } from "../world.js";

/** Runs a program with this program's output streams. */
export async function runProgram(argv: readonly string[], options: ProgramOptions): Promise<ChildEnd> {
  return (await startProgram(argv, options, { detached: false })).ended;
}

/** As `runProgram`, for a caller that needs the process. */
export async function startProgram(
  argv: readonly string[],
  options: ProgramOptions,
  { detached }: Readonly<{ detached: boolean }>,
): Promise<{ child: ChildProcess; ended: Promise<ChildEnd> }> {
  const { spawn } = await import("node:child_process");
  const [program = "", ...rest] = argv;
  const stdin = options.stdin === "none" ? "ignore" : "inherit";
  const child = spawn(program, rest, {
    env: { ...process.env, ...options.env },
    stdio: [stdin, "inherit", "inherit"],
    detached,
  });
  const ended = new Promise<ChildEnd>((resolve) => {
    child.on("error", (error) => {
      // Node also emits "error" when a signal cannot be sent. The child is still running in that case.
      if (child.pid !== undefined) return;
      const code = "code" in error ? error.code : undefined;
      const isMissing = code === "ENOENT";
      resolve({
        kind: "failed",
        message: isMissing ? missing(program) : `fork/exec ${program}: ${systemErrorText(error)}`,
      });
    });
    child.on("close", (code, signal) => {
      if (signal !== null) resolve({ kind: "signalled", signal });
      else resolve({ kind: "exited", code: code ?? 0 });
    });
  });
  return { child, ended };
}

/** Go's message for a missing executable, which differs for a path and for a name that is looked up in $PATH. */
function missing(program: string): string {
  if (program.includes("/")) return `fork/exec ${program}: no such file or directory`;
  return `exec: "${program}": executable file not found in $PATH`;
}
