import type { ChildEnd, ProgramOptions, World } from "../../world.js";

/** How long a program has between SIGTERM and SIGKILL once its lock is lost. */
const graceMs = 10_000;

/**
 * Runs a program that must not outlive a lock, and that the lock must not end before: SIGINT and
 * SIGTERM are passed on to it, and this process goes on holding the lock until it has ended.
 * @param lost stops the program.
 */
export async function runLockedProgram(
  argv: readonly string[],
  { env, lost }: { readonly env: ProgramOptions["env"]; readonly lost: AbortSignal },
  world: World,
): Promise<ChildEnd> {
  const undo: (() => void)[] = [];
  const onStart: ProgramOptions["onStart"] = (kill) => {
    const stop = (): void => {
      kill("SIGTERM");
      const timer = world.clock.after(graceMs, () => kill("SIGKILL"));
      undo.push(() => timer.cancel());
    };
    if (lost.aborted) stop();
    lost.addEventListener("abort", stop, { once: true });
    undo.push(() => lost.removeEventListener("abort", stop));
    undo.push(
      world.onInterrupt((signal = "SIGTERM") => {
        // A terminal sends its interrupt key to the program as well, and a second one often means "abort".
        if (signal !== "SIGINT" || !world.stdin.isTerminal) kill(signal);
      }),
    );
  };
  try {
    return await world.runProgram(argv, { env, stdin: "none", onStart });
  } finally {
    for (const one of undo) one();
  }
}
