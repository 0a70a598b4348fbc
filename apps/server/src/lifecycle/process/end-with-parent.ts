import process from "node:process";

const lookMs = 500;

/**
 * Asks this process to stop when the one that started it is gone, however that ended: nobody would be left who could stop it. For a member that runs below another program's
 * command, as `npm start`; one of its own right is meant to outlive its shell.
 */
export function endWithParent(): void {
  const parent = process.ppid;
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    process.kill(process.pid, "SIGTERM");
  }, lookMs);
  timer.unref();
}
