import type { Job } from "../world.js";
import { startProgram } from "./child.js";
import { canListProcesses, descendants, type JobProcesses, processGroup } from "./job-processes.js";
import { becomeSubreaper } from "./subreaper.js";

/**
 * The interval for polling processes that outlive the command. Members of a process group end without a SIGCHLD to this
 * process.
 */
const pollMs = 1000;

/**
 * Starts a command as a job, which includes every process that it starts. This process may run only one job at a time,
 * and no other child.
 */
export async function startJob(
  argv: readonly string[],
  env: Readonly<Record<string, string>>,
  processes = chooseProcesses(),
): Promise<Job> {
  const { child, ended } = await startProgram(argv, { env, stdin: "none" }, { detached: processes.isDetached });
  if (child.pid === undefined) {
    const ignore = (): void => {};
    return { commandEnded: ended, ended, isInForeground: () => false, signalCommand: ignore, signalAll: ignore };
  }
  const command = { pid: child.pid, hasEnded: false };
  const allEnded = Promise.withResolvers<void>();
  const check = (): void => {
    if (!processes.anyRemain(command) && command.hasEnded) allEnded.resolve();
  };
  // Kill the job if this process exits first, because nothing would renew the lock or stop the job afterwards.
  const kill = (): void => processes.signalAll(command, "SIGKILL");
  process.on("SIGCHLD", check).on("exit", kill);
  return {
    commandEnded: ended,
    ended: ended.then(async (end) => {
      command.hasEnded = true;
      const timer = setInterval(check, pollMs);
      check();
      await allEnded.promise;
      clearInterval(timer);
      process.off("SIGCHLD", check).off("exit", kill);
      return end;
    }),
    isInForeground: () => processes.isInForeground(command),
    signalCommand: (signal) => void child.kill(signal),
    signalAll: (signal) => processes.signalAll(command, signal),
  };
}

/** Tracks the job as the descendants of this process if it can adopt and list them, or else as a process group. */
function chooseProcesses(): JobProcesses {
  const subreaper = becomeSubreaper();
  return subreaper !== undefined && canListProcesses() ? descendants(subreaper) : processGroup(subreaper);
}
