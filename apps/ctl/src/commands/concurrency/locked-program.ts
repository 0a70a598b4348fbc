import type { ChildEnd, ProgramOptions, ProcessIo } from "../../process-io.js";

/** How long a job has between SIGTERM and SIGKILL once its lock is lost. */
const graceMs = 10_000;
/** How long processes may outlive the command before the user is told about them. */
const noticeMs = 1000;

type Options = ProgramOptions &
  Readonly<{
    /** Aborted when the lock is lost, which stops the command and all processes that it has started. */
    lost: AbortSignal;
    warn(text: string): void;
  }>;

/**
 * Runs a command under a lock, and stops it if the lock is lost. The caller releases the lock after this returns.
 * @returns the command's exit status, once all processes that it has started have ended too.
 */
export async function runLockedProgram(
  argv: readonly string[],
  { lost, warn, ...options }: Options,
  io: ProcessIo,
): Promise<ChildEnd> {
  // A job is the command with every process that it starts.
  const job = await io.startJob(argv, options);
  const cleanups: (() => void)[] = [];
  const after = (delayMs: number, run: () => void): void => {
    const timer = io.clock.after(delayMs, run);
    cleanups.push(() => timer.cancel());
  };
  const tryWarn = (text: string): void => {
    try {
      warn(text);
    } catch {
      // The terminal or pipe is closed, but the job still needs this process.
    }
  };
  try {
    // The command may shut down its own children gracefully, so they are signalled only after it has ended.
    let terminateLater: (() => void) | undefined;
    let hasCommandEnded = false;
    job.onInterrupt((terminateRest) => {
      if (hasCommandEnded) terminateRest();
      else terminateLater = terminateRest;
    });
    const stop = (): void => {
      job.signalAll("SIGTERM");
      after(graceMs, () => job.signalAll("SIGKILL"));
      tryWarn(`The lock is lost, stopping the command: ${(lost.reason as Error).message}`);
    };
    if (lost.aborted) stop();
    lost.addEventListener("abort", stop, { once: true });
    cleanups.push(() => lost.removeEventListener("abort", stop));

    await job.commandEnded;
    hasCommandEnded = true;
    if (!lost.aborted) terminateLater?.();
    after(noticeMs, () => {
      if (!lost.aborted)
        tryWarn("The command has ended. The lock is held until the processes that it started have ended too.");
    });
    return await job.ended;
  } finally {
    for (const one of cleanups) one();
  }
}
