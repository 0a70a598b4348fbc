// The command of `lock` gets each signal once. A terminal, `timeout` or a supervisor signals the whole process group,
// and so the command itself, whereas `kill` signals only this process. The receiver cannot tell the two apart, so a
// shell in the same group reports which signals it has got too.
import { constants } from "node:os";
import { type CLibrary, signalBit, signalSet } from "./c-library.js";

export const endingSignals: readonly NodeJS.Signals[] = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"];
export const relayedSignals: readonly NodeJS.Signals[] = [
  ...endingSignals,
  "SIGUSR1",
  "SIGUSR2",
  "SIGALRM",
  "SIGWINCH",
];

/** How long a sender may take to reach the other processes. Repetitions within that time count as one signal. */
const settleMs = 100;
const SIG_UNBLOCK = 1;
/** Prints the name of each signal that it gets, and an empty line for each line of input. A signal interrupts `read`. */
const observerScript = `for name; do trap "echo SIG$name; got=1" "$name"; done
while got=; do if read -r line; then echo; elif [ -z "$got" ]; then exit; fi; done`;

/** Counts the signals that are sent to the process group of this process. */
export interface GroupObserver {
  /** Whether the group has got a signal that was not yet asked for. It forgets up to `count` of them. */
  take(signal: NodeJS.Signals, count: number): Promise<boolean>;
  close(): void;
}

/** Without a shell, as in a minimal container, the observer reports no signal. */
export async function observeGroup(): Promise<GroupObserver> {
  const [{ spawn }, { createInterface }] = [await import("node:child_process"), await import("node:readline")];
  const names = relayedSignals.map((signal) => signal.slice("SIG".length));
  const shell = spawn("/bin/sh", ["-c", observerScript, "sh", ...names], {
    env: {},
    stdio: ["pipe", "pipe", "ignore"],
  });
  const counts = new Map<string, number>();
  const answers: (() => void)[] = [];
  const gone = new Promise<void>((resolve) => shell.on("error", () => resolve()).on("close", () => resolve()));
  shell.stdin.on("error", () => {}); // `gone` covers that.
  createInterface(shell.stdout).on("line", (line) => {
    if (line === "") answers.shift()?.();
    else counts.set(line, (counts.get(line) ?? 0) + 1);
  });
  /** The shell reports the signals that it has got before it answers. */
  const catchUp = async (): Promise<void> => {
    if (!shell.stdin.writable) return;
    shell.stdin.write("\n");
    await Promise.race([gone, new Promise<void>((resolve) => answers.push(resolve))]);
  };
  await catchUp();
  return {
    async take(signal, count) {
      await catchUp();
      const seen = counts.get(signal) ?? 0;
      counts.set(signal, Math.max(0, seen - count));
      return seen > 0;
    },
    close: () => void shell.kill("SIGKILL"),
  };
}

/**
 * Handles the signals that are meant for the command.
 * @param relay gets each signal, and how often it has arrived.
 * @returns a function that removes the handlers.
 */
export function onRelayedSignals(
  relay: (signal: NodeJS.Signals, count: number) => void,
  c: CLibrary | undefined,
): () => void {
  const removers = relayedSignals.map((signal) => {
    let count = 0;
    const handle = (): void => {
      if (count++ > 0) return;
      setTimeout(() => {
        relay(signal, count);
        count = 0;
      }, settleMs);
    };
    process.on(signal, handle);
    return () => process.off(signal, handle);
  });
  // Node's --disable-sigusr1 has blocked it.
  c?.sigprocmask(SIG_UNBLOCK, signalSet(signalBit(constants.signals.SIGUSR1)), null);
  return () => {
    for (const remove of removers) remove();
  };
}
