// Every end of a restore but a success says that it is incomplete, and how to continue.
import { ClientError } from "@quorate/client";
import { CommandFailure } from "../../command-failure.js";
import { toCommandFailure } from "../../connection/go-error.js";
import { ExitCode } from "../../exit-codes.js";
import type { ProcessIo } from "../../process-io.js";
import { whenAborted } from "../concurrency/interrupts.js";
import type { KeyState } from "./key-history.js";
import type { RestoreReport } from "./restore-report.js";

/** `from` is the state of the cluster before the first write, and `to` is the state to restore. */
export type States = { readonly from: KeyState; readonly to: KeyState };

/** Handles all signals that would otherwise end the process without a word. */
export class Interrupts {
  readonly #first = new AbortController();
  readonly #second = new AbortController();
  /** Removes the handler. */
  readonly stop: () => void;

  constructor(io: Pick<ProcessIo, "onInterrupt">) {
    const abort = () =>
      (this.first.aborted ? this.#second : this.#first).abort(new CommandFailure(ExitCode.Interrupted, "interrupted"));
    this.stop = io.onInterrupt(abort, ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"]);
  }

  get first(): AbortSignal {
    return this.#first.signal;
  }

  /** Awaits `work`, but abandons it and fails at the first or the second signal. */
  until<T>(signal: "first" | "second", work: Promise<T>): Promise<T> {
    const aborted = signal === "first" ? this.first : this.#second.signal;
    return Promise.race([work, whenAborted(aborted).then(() => Promise.reject(aborted.reason))]);
  }
}

/** The error of a restore that has reached its end without writing some keys. */
export function skippedFailure({ to }: States, count: number, { isDryRun }: { isDryRun: boolean }): CommandFailure {
  const keys = count === 1 ? "1 key" : `${count} keys`;
  const state = isDryRun ? `would be incomplete, as ${keys} would be` : `is incomplete, as ${keys} had to be`;
  const next = `remove the reasons that are listed, and run it again with --rev=${to.revision}`;
  return new CommandFailure(ExitCode.Error, `the restore ${state} skipped: ${next}`);
}

/**
 * Adds to the cause of an early end whether keys were changed, and how to continue or undo the restore.
 * @param progress `states` is undefined if the restore has ended before it could compare them.
 * @param warn prints the addition if the cause is an error that has its own way of being reported.
 * @returns the error to throw.
 */
export function stoppedFailure(
  cause: unknown,
  { states, report }: { readonly states: States | undefined; readonly report: RestoreReport },
  warn: (line: string) => void,
): unknown {
  const failure = cause instanceof ClientError ? toCommandFailure(cause) : cause;
  const isCompacted = cause instanceof ClientError && cause.code === "etcd/compacted";
  const isInterrupted = failure instanceof CommandFailure && failure.exitCode === ExitCode.Interrupted;
  const rest =
    states !== undefined && report.mayHaveWritten
      ? `: ${continuation(states, { isCompacted })}`
      : `, and nothing was changed: ${isInterrupted ? "" : "remove the cause and "}run it again`;
  if (!(failure instanceof CommandFailure)) {
    warn(`The restore is incomplete${rest}.`);
    return failure;
  }
  const compacted = states?.to.isLive === true ? `revision ${states.to.revision}` : "the cluster's history";
  const why = isCompacted ? `${compacted} was compacted during the restore` : failure.message;
  return new CommandFailure(failure.exitCode, `${why}; the restore is incomplete${rest}`, { cause });
}

function continuation({ from, to }: States, { isCompacted }: { readonly isCompacted: boolean }): string {
  const again = `continue with --rev=${to.revision}`;
  if (isCompacted) return to.isLive ? `${again} and an --archive or a --snapshot that has it` : again;
  return `${again}, or undo it with --rev=${from.revision}${to.isLive ? "" : " from the cluster's own history"}`;
}
