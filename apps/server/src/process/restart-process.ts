import { existsSync } from "node:fs";
import process from "node:process";

/**
 * Starts this program again in this process, which ends all threads and closes all files and sockets. The process ID
 * stays, so no supervisor is needed or notices. It returns only where that is impossible.
 */
export function restartProcess(beforeEnd: () => void): void {
  if (process.execve === undefined || !existsSync(process.execPath)) return;
  const isSingle = process.getBuiltinModule("node:sea").isSea();
  const words = isSingle ? process.argv.slice(2) : [...process.execArgv, ...process.argv.slice(1)];
  beforeEnd();
  process.execve(process.execPath, [process.argv0, ...words], process.env as Record<string, string>);
}
