import { existsSync } from "node:fs";
import process from "node:process";
import { isSystemLookupRunning } from "../net/name-lookup.js";
import { ifAvailable, loadSystemCalls } from "./system-calls.js";

const shell = "/bin/sh";

/**
 * Ends this process without waiting for its other threads. Returns if this system offers no way to.
 * @param moduleUrl the URL of a module whose package depends on koffi, the FFI package that calls `_exit`.
 */
export function tryExitAtOnce(code: number, moduleUrl: string): void {
  ifAvailable(() => loadSystemCalls(moduleUrl).call("void _exit(int status)")(code));
  // Replacing the process image also ends all threads, and the shell then exits with the status.
  if (process.execve !== undefined && existsSync(shell)) process.execve(shell, ["sh", "-c", `exit ${code}`], {});
}

/** As `process.exit`, which would wait for a running DNS lookup until a dead name server has timed out. */
export function exitDespiteLookups(code: number, moduleUrl: string): never {
  // The listener is added last, so that the other exit listeners run before it.
  if (isSystemLookupRunning()) process.once("exit", () => tryExitAtOnce(code, moduleUrl));
  process.exit(code);
}
