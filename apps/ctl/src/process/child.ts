import type { ChildProcess } from "node:child_process";
import { systemErrorText } from "../connection/tls-settings.js";
import type { ChildEnd, ProgramOptions } from "../process-io.js";

/** Runs a program with this program's output streams. */
export async function runProgram(argv: readonly string[], options: ProgramOptions): Promise<ChildEnd> {
  const { spawn } = await import("node:child_process");
  const [program = "", ...rest] = argv;
  const stdin = options.stdin === "none" ? "ignore" : "inherit";
  // The launcher records these for `lock` whenever that word is on the command line. They describe our caller only.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith("QUORATE_CALLER_"));
  const env = { ...Object.fromEntries(inherited), ...options.env };
  return endOf(spawn(program, rest, { env, stdio: [stdin, "inherit", "inherit"] }));
}

/** Resolves when a child has ended, or could not be started. */
export function endOf(child: ChildProcess): Promise<ChildEnd> {
  return new Promise((resolve) => {
    child.on("error", (error) => {
      // Node also emits "error" when a signal cannot be sent. The child is still running in that case.
      if (child.pid === undefined) resolve(failureToStart(child.spawnfile, error));
    });
    child.on("close", (code, signal) => {
      if (signal !== null) resolve({ kind: "signalled", signal });
      else resolve({ kind: "exited", code: code ?? 0 });
    });
  });
}

/** Describes in Go's words why a program could not be started. */
export function failureToStart(program: string, error: NodeJS.ErrnoException): ChildEnd {
  const message = error.code === "ENOENT" ? missing(program) : `fork/exec ${program}: ${systemErrorText(error)}`;
  return { kind: "failed", message };
}

/** Go's message for a missing executable, which differs for a path and for a name that is looked up in $PATH. */
function missing(program: string): string {
  if (program.includes("/")) return `fork/exec ${program}: no such file or directory`;
  return `exec: "${program}": executable file not found in $PATH`;
}
