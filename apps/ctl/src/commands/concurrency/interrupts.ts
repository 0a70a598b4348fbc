import { ClientError } from "@quorate/client";
import { CommandFailure } from "../../command-failure.js";
import { ExitCode } from "../../exit-codes.js";
import type { ProcessIo } from "../../process-io.js";

/**
 * Runs `run` with a signal that the first SIGINT or SIGTERM aborts, so that it can shut down gracefully. A second
 * signal ends the program, in case the shutdown is waiting for a member that is down.
 */
export async function untilInterrupted<T>(io: ProcessIo, run: (interrupted: AbortSignal) => Promise<T>): Promise<T> {
  const interrupted = new AbortController();
  const removeHandler = io.onInterrupt(() => {
    interrupted.abort();
    removeHandler();
  });
  try {
    return await run(interrupted.signal);
  } finally {
    removeHandler();
  }
}

/** Resolves when any of the signals is aborted. */
export function whenAborted(...signals: readonly AbortSignal[]): Promise<void> {
  const either = AbortSignal.any([...signals]);
  if (either.aborted) return Promise.resolve();
  return new Promise((resolve) => either.addEventListener("abort", () => resolve(), { once: true }));
}

/**
 * After an interrupt, converts a client error into etcdctl's "context canceled". Other errors are returned unchanged.
 */
export function asCancellation(error: unknown, interrupted: AbortSignal): unknown {
  if (!interrupted.aborted || !(error instanceof ClientError)) return error;
  return new CommandFailure(ExitCode.Error, "context canceled", { cause: error });
}
