import process from "node:process";

const pollIntervalMs = 500;

/**
 * Stops this process when its parent has exited, since nothing would be left to stop it. This is for a member that runs
 * under a wrapper such as `npm start`. A standalone member is meant to outlive its shell.
 */
export function endWithParent(): void {
  const parent = process.ppid;
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    process.kill(process.pid, "SIGTERM");
  }, pollIntervalMs);
  timer.unref();
}
