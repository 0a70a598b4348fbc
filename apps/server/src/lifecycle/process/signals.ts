import type { Clock, Logger } from "@quorate/common";
import { formatGoDuration } from "@quorate/common/internal";

/** Signals that ask the daemon to stop. */
export type StopSignal = "SIGTERM" | "SIGINT" | "SIGHUP";

/** The process, as far as signals and its end go. */
export interface SignalPort {
  readonly pid: number;
  /** Whoever started the process wants it to outlive its terminal, as `nohup` does. */
  readonly outlivesTerminal: boolean;
  on(signal: StopSignal, run: () => void): void;
  off(signal: StopSignal, run: () => void): void;
  /** Before a restart: gives further signals their default action, and calls `run` when those already caught have been handled. */
  afterPending?(run: () => void): void;
  /** Sends a signal to this process. */
  raise(signal: StopSignal): void;
  /** Ends the process at once, whatever its threads do. */
  end(code: number): void;
}

const signals: readonly StopSignal[] = ["SIGTERM", "SIGINT", "SIGHUP"];
const goNames: Readonly<Record<StopSignal, string>> = {
  SIGTERM: "terminated",
  SIGINT: "interrupt",
  SIGHUP: "hangup",
};

/**
 * Stops the member at the first signal, then lets the signal end the process, so that whoever waits for it sees that. A member that does not stop within
 * `deadlineMs` is left as it is: its data is safe, since whatever was acknowledged is on disk. Further signals change nothing.
 * @param stop answers what still runs and closes everything. What it throws is logged.
 */
export function stopOnSignals(
  stop: () => Promise<void>,
  options: { deadlineMs: number },
  ports: { process: SignalPort; clock: Clock; logger: Logger; beforeEnd?: () => void },
): void {
  const { process, clock, logger } = ports;
  let isStopping = false;
  const handlers = signals.map((signal) => {
    const run = (): void => {
      if (isStopping || (signal === "SIGHUP" && process.outlivesTerminal)) return;
      isStopping = true;
      logger.info("received signal; shutting down", { signal: goNames[signal] });
      const timer = clock.after(options.deadlineMs, () => {
        logger.warn("graceful stop takes too long", { timeout: formatGoDuration(options.deadlineMs) });
        end(signal);
      });
      stop()
        .catch((error: unknown) => logger.error("failed to stop", { error: String(error) }))
        .finally(() => {
          timer.cancel();
          end(signal);
        });
    };
    return { signal, run };
  });
  let isEnding = false;
  const end = (signal: StopSignal): void => {
    if (isEnding) return;
    isEnding = true;
    ports.beforeEnd?.();
    for (const handler of handlers) process.off(handler.signal, handler.run);
    // The kernel does not deliver signals without a handler to the first process.
    if (process.pid === 1) process.end(0);
    else process.raise(signal);
  };
  for (const { signal, run } of handlers) process.on(signal, run);
}

/**
 * A start may wait for long: for a directory's lock, or for a discovery service. Signals end it by their default action, except in the first process of a
 * container, which needs a handler for that.
 * @returns a function that removes the handlers.
 */
export function endOnSignalsAsFirstProcess(process: SignalPort): () => void {
  const handled = process.pid === 1 ? signals.filter((signal) => signal !== "SIGHUP" || !process.outlivesTerminal) : [];
  const end = (): void => process.end(0);
  for (const signal of handled) process.on(signal, end);
  return () => {
    for (const signal of handled) process.off(signal, end);
  };
}
