import { existsSync } from "node:fs";
import { constants } from "node:os";
import process from "node:process";
import { loadSystemCalls } from "../../ports/system-calls.js";

const stopSignals = ["SIGTERM", "SIGINT"] as const;
const defaultAction = 0;
/** Time for a handler that is running in another thread. */
const handlerMs = 10;

/**
 * Runs `run` after the signals that were already caught have been handled. Node handles a signal in a later event loop
 * iteration, which never comes after `execve`. Removing the listeners would drop such a signal too, so only the
 * kernel's disposition is reset.
 */
export function afterPendingSignals(run: () => void): void {
  try {
    const setAction = loadSystemCalls().call("intptr_t signal(int number, intptr_t action)");
    for (const signal of stopSignals) setAction(constants.signals[signal], defaultAction);
  } catch {
    // Without the addon, only a signal in the very last iteration is lost.
  }
  setTimeout(() => setImmediate(run), handlerMs);
}

/**
 * Starts this program again in this process, which ends all threads and closes all files and sockets. The process ID
 * stays, so no supervisor is needed or notices. It returns only where that is impossible.
 */
export function restartProcess(beforeEnd: () => void): void {
  if (process.execve === undefined || !existsSync(process.execPath)) return;
  const isSingleExecutable = process.getBuiltinModule("node:sea").isSea();
  const args = isSingleExecutable ? process.argv.slice(2) : [...process.execArgv, ...process.argv.slice(1)];
  for (const signal of stopSignals) process.removeAllListeners(signal);
  beforeEnd();
  process.execve(process.execPath, [process.argv0, ...args], process.env as Record<string, string>);
}
