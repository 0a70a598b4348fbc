import { existsSync } from "node:fs";
import process from "node:process";
import { ifAvailable } from "@quorate/common/internal";
import { loadSystemCalls } from "../ports/system-calls.js";

const shell = "/bin/sh";

/**
 * Ends this process at once with a status, whatever its other threads do. `process.exit` waits until each thread has come back from the native call that it is in:
 * with a store thread in a long statement that takes minutes, in which the ports stay taken and the other members believe that this one lives.
 */
export function endAtOnce(code: number): void {
  ifAvailable(() => loadSystemCalls().call("void _exit(int status)")(code));
  // Another program in this one's place also ends all threads, and can choose the status.
  if (process.execve !== undefined && existsSync(shell)) process.execve(shell, ["sh", "-c", `exit ${code}`], {});
  // The kernel drops a SIGKILL that the first process of a container sends to itself.
  if (process.pid === 1) process.exit(code);
  // Not on this system: that the process is gone counts for more than its status.
  process.kill(process.pid, "SIGKILL");
}
