import process from "node:process";
import { tryExitAtOnce } from "@quorate/common/internal";

/**
 * Exits immediately, without waiting for other threads. `process.exit` waits for each thread to return from its native
 * call, which can take minutes for a long SQLite statement. Meanwhile the ports would stay bound, and the other members
 * would consider this one alive.
 */
export function exitImmediately(code: number): void {
  tryExitAtOnce(code, import.meta.url);
  // The kernel drops a SIGKILL that the first process of a container sends to itself.
  if (process.pid === 1) process.exit(code);
  // The native exit is not available here. Ending the process matters more than its exit code.
  process.kill(process.pid, "SIGKILL");
}
