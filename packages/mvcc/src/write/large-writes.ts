import type { Clock, Timer, WaitingSteps } from "@quorate/common";
import type { Flusher } from "../jobs/flusher.js";
import type { Scheduler } from "../jobs/scheduler.js";
import type { MvccTelemetry } from "../jobs/telemetry.js";
import type { Change, EntryId, LargeCommit, Write, WriteOptions, Written } from "../mvcc.js";
import { isTransient } from "../mvcc-error.js";
import { type LargeTransactionHost, LargeTransaction } from "./large-transaction.js";

/** After a failure, other work gets the database for this long: a compaction or a checkpoint may free space. */
const retryMs = 2000;

type Parts = Readonly<{ host: LargeTransactionHost; scheduler: Scheduler; flusher: Flusher; telemetry: MvccTelemetry }>;

/**
 * Runs a `LargeTransaction`, which is too large for the write buffer and goes to the database in parts. It has
 * exclusive use of the database, and is retried while the disk is full.
 */
export class LargeWrites {
  /** True from the first step of a write to its last. */
  isBusy = false;
  readonly #parts: Parts;
  readonly #partBytes: number;
  readonly #clock: Clock;
  #failure: Error | undefined;
  /** Ends the present wait. */
  #interrupt: ((error: Error) => void) | undefined;

  constructor(parts: Parts, settings: Readonly<{ transactionBytes: number }>, ports: Readonly<{ clock: Clock }>) {
    this.#parts = parts;
    this.#partBytes = settings.transactionBytes;
    this.#clock = ports.clock;
  }

  /** @see Mvcc.write. */
  *write(entry: EntryId, writes: readonly Write[], options: WriteOptions): WaitingSteps<Written> {
    const { host, flusher, scheduler, telemetry } = this.#parts;
    const span = options.link && telemetry.requests?.transaction(entry, options.link);
    const firstRowId = host.lastRowId;
    let committed: LargeCommit | undefined;
    let retry: Timer | undefined;
    this.isBusy = true;
    try {
      // Changes reach the database in the order of their revisions. The flush starts from a timer,
      // because one that runs in this thread would end the wait before it has begun.
      if (!host.writeBuffer.isEmpty) {
        yield* this.#wait((resume) => {
          flusher.onWriteBufferEmpty(resume);
          scheduler.after(0, () => {});
        });
      }
      for (;;) {
        const counts = yield* this.#attempt(entry, writes, options);
        if (counts !== undefined) {
          committed = { revision: host.revision, changeCount: host.lastRowId - firstRowId };
          return { committed, counts };
        }
        yield* this.#wait((resume) => {
          retry = this.#clock.after(retryMs, resume);
        });
      }
    } finally {
      this.isBusy = false;
      this.#interrupt = undefined;
      retry?.cancel();
      flusher.onWriteBufferEmpty(undefined);
      span?.end(committed);
    }
  }

  /** Stops all writing. The write in progress is rolled back, and its next step throws. */
  fail(error: Error): void {
    this.#failure ??= error;
    this.#interrupt?.(error);
  }

  /** @returns undefined when the database cannot be written at the moment. */
  *#attempt(entry: EntryId, writes: readonly Write[], options: WriteOptions): WaitingSteps<number[] | undefined> {
    if (this.#failure !== undefined) throw this.#failure;
    const { host, scheduler, telemetry } = this.#parts;
    let [puts, deletes] = [0, 0];
    const onPart = (changes: readonly Change[]): void => {
      for (const { kind } of changes) kind === "put" ? puts++ : deletes++;
      options.onPart?.(changes);
    };
    const transaction = new LargeTransaction(host, scheduler, entry, { partBytes: this.#partBytes, onPart });
    this.#interrupt = (error) => transaction.fail(error);
    try {
      const counts = yield* transaction.run(writes);
      telemetry.countChanges(puts, deletes);
      return counts;
    } catch (error) {
      if (this.#failure === undefined && isTransient(error)) return undefined;
      throw error;
    } finally {
      transaction.end();
    }
  }

  *#wait(register: (resume: () => void) => void): WaitingSteps<void> {
    if (this.#failure === undefined) {
      yield (resume) => {
        this.#interrupt = resume;
        register(resume);
      };
    }
    this.#interrupt = undefined;
    if (this.#failure !== undefined) throw this.#failure;
  }
}
