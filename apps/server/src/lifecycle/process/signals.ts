import type { Clock, Logger } from "@quorate/common";
import { formatGoDuration } from "@quorate/common/internal";

/** Signals that ask the daemon to stop. */
export type StopSignal = "SIGTERM" | "SIGINT" | "SIGHUP";

/** The signal handling and exit of a process. */
export interface SignalPort {
  readonly pid: number;
  /** The process should outlive its terminal, as under `nohup`. */
  readonly ignoresHangup: boolean;
  on(signal: StopSignal, run: () => void): void;
  off(signal: StopSignal, run: () => void): void;
  /** Before a restart: gives further signals their default action, and calls `run` when those already caught have been handled. */
  afterPending?(run: () => void): void;
  /** Sends a signal to this process. */
  raise(signal: StopSignal): void;
  /** Ends the process immediately, without waiting for its threads. */
  end(code: number): void;
}

const signals: readonly StopSignal[] = ["SIGTERM", "SIGINT", "SIGHUP"];
/** The names under which Go, and so etcd, logs these signals. */
const goNames: Readonly<Record<StopSignal, string>> = {
  SIGTERM: "terminated",
  SIGINT: "interrupt",
  SIGHUP: "hangup",
};

/**
 * Stops the member gracefully at the first signal, and then raises the signal again, so that the parent sees the cause
 * of the exit. After `deadlineMs` the process ends anyway, which is safe because every acknowledged write is on disk.
 * Further signals are ignored.
 * @param stop finishes running requests and closes everything. Its errors are logged.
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
      if (isStopping || (signal === "SIGHUP" && process.ignoresHangup)) return;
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
    // The kernel does not deliver a signal without a handler to PID 1.
    if (process.pid === 1) process.end(0);
    else process.raise(signal);
  };
  for (const { signal, run } of handlers) process.on(signal, run);
}

/**
 * Lets signals end a start that waits, for example for a directory's lock or a discovery service. Their default action
 * does that, except in PID 1 of a container, which needs handlers.
 * @returns a function that removes the handlers.
 */
export function exitOnSignalsAsPid1(process: SignalPort): () => void {
  const handled = process.pid === 1 ? signals.filter((signal) => signal !== "SIGHUP" || !process.ignoresHangup) : [];
  const end = (): void => process.end(0);
  for (const signal of handled) process.on(signal, end);
  return () => {
    for (const signal of handled) process.off(signal, end);
  };
}
