import process from "node:process";
import { tryExitAtOnce } from "@quorate/common/internal";

/**
 * Ends this process at once with a status, whatever its other threads do. `process.exit` waits until each thread has come back from the native call that it is in:
 * with a store thread in a long statement that takes minutes, in which the ports stay taken and the other members believe that this one lives.
 */
export function endAtOnce(code: number): void {
  tryExitAtOnce(code, import.meta.url);
  // The kernel drops a SIGKILL that the first process of a container sends to itself.
  if (process.pid === 1) process.exit(code);
  // Not on this system: that the process is gone counts for more than its status.
  process.kill(process.pid, "SIGKILL");
}
