import type { ChildEnd, EndingSignal, Job, World } from "../../world.js";

/** How long a job has between SIGTERM and SIGKILL once its lock is lost. */
const graceMs = 10_000;
/** How long processes may outlive the command before the user is told about them. */
const noticeMs = 1000;
const endingSignals: readonly EndingSignal[] = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"];

type Options = Readonly<{
  env: Readonly<Record<string, string>>;
  /** Stops the command and everything that it has started. */
  lost: AbortSignal;
  warn(text: string): void;
}>;

/**
 * Runs a command that must not outlive a lock, and that the lock must not end before.
 * @returns how the command has ended, once everything that it has started has ended too.
 */
export async function runLockedProgram(
  argv: readonly string[],
  { env, lost, warn }: Options,
  world: World,
): Promise<ChildEnd> {
  const starting = world.startJob(argv, env);
  let hasCommandEnded = false;
  let isInterrupted = false;
  // A command may stop its own processes in good order, so they get a signal from here only after its end.
  const passOn = (job: Job, signal: EndingSignal): void => {
    isInterrupted = true;
    if (hasCommandEnded) return job.signalAll("SIGTERM");
    // A terminal sends the signals of its keys to the command as well, and a second one often means "abort".
    const isFromKey = (signal === "SIGINT" || signal === "SIGQUIT") && job.isInForeground();
    if (!isFromKey) job.signalCommand(signal);
  };
  const undo = [
    world.onInterrupt((signal = "SIGTERM") => void starting.then((job) => passOn(job, signal)), endingSignals),
  ];
  const after = (delayMs: number, run: () => void): void => {
    const timer = world.clock.after(delayMs, run);
    undo.push(() => timer.cancel());
  };
  const tell = (text: string): void => {
    try {
      warn(text);
    } catch {
      // The terminal or pipe is closed, but the job still needs this process.
    }
  };
  try {
    const job = await starting;
    const stop = (): void => {
      job.signalAll("SIGTERM");
      after(graceMs, () => job.signalAll("SIGKILL"));
      tell(`The lock is lost, stopping the command: ${(lost.reason as Error).message}`);
    };
    if (lost.aborted) stop();
    lost.addEventListener("abort", stop, { once: true });
    undo.push(() => lost.removeEventListener("abort", stop));

    await job.commandEnded;
    hasCommandEnded = true;
    if (isInterrupted && !lost.aborted) job.signalAll("SIGTERM");
    after(noticeMs, () => {
      if (!lost.aborted)
        tell("The command has ended. The lock is held until the processes that it started have ended too.");
    });
    return await job.ended;
  } finally {
    for (const one of undo) one();
  }
}
