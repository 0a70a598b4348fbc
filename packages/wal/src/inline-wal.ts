import type { LogIndex } from "@quorate/common";
import { checkNumber } from "@quorate/common/internal";
import { BatchBuffer } from "./batch-buffer.js";
import { checkAppend, checkSnapshot } from "./check-arguments.js";
import type { Instruments } from "./instruments.js";
import { PendingAppends } from "./pending-appends.js";
import type { SegmentLog } from "./segment-log.js";
import type { Wal, WalBatch, WalSnapshot, WalStats } from "./wal.js";
import { WalError } from "./wal-error.js";

const allocate = (length: number): Uint8Array => new Uint8Array(length);

/**
 * A WAL that writes on the caller's thread, for simulations, tests and tools. Appends made synchronously, or during a
 * sync, form one batch.
 */
export class InlineWal implements Wal {
  readonly #log: SegmentLog;
  readonly #pending: PendingAppends;
  /** Double buffering: this batch collects appends while `#writing` is written. */
  #filling: BatchBuffer;
  #writing: BatchBuffer;
  /** The number of `append` and `saveSnapshot` calls that `#filling` holds. */
  #fillingAppends = 0;
  #mustSync = false;
  /** Whether a write, a sync or a change of segment is in progress. */
  #isBusy = false;
  #isScheduled = false;
  /** The argument of a `release` call that the next flush carries out. */
  #releaseUpTo: LogIndex | undefined;
  /** Set by `retireSegments` until the new segment, which supersedes the existing ones, is started. */
  #isRetiring = false;
  /** Resolves the promise of `close`. */
  #closing: (() => void) | undefined;
  #isClosed = false;
  #hasFailed = false;

  constructor(options: { pendingBytesMax: number; lastIndex: LogIndex }, log: SegmentLog, instruments: Instruments) {
    this.#log = log;
    this.#pending = new PendingAppends(options.lastIndex, instruments);
    this.#filling = new BatchBuffer(options, allocate);
    this.#writing = new BatchBuffer(options, allocate);
  }

  append(batch: WalBatch, done: () => void): void {
    checkAppend(batch, done);
    if (!this.#isOpen()) return;
    this.#pending.checkOrder(batch);
    this.#filling.add(batch);
    this.#pending.addBatch(batch, done);
    this.#added(batch.mustSync);
  }

  saveSnapshot(snapshot: WalSnapshot, done: () => void): void {
    checkSnapshot(snapshot, done);
    if (!this.#isOpen()) return;
    this.#filling.addSnapshot(snapshot);
    this.#pending.addSnapshot(snapshot, done);
    this.#added(true);
  }

  release(upTo: LogIndex): void {
    checkNumber(upTo, "upTo", Number.NEGATIVE_INFINITY);
    if (!this.#isOpen()) return;
    if (this.#log.isDiskFull) return this.#log.release(upTo); // This may free the space that a write waits for.
    this.#releaseUpTo = upTo;
    this.#schedule();
  }

  retireSegments(): void {
    if (!this.#isOpen()) return;
    this.#isRetiring = true;
    this.#schedule();
  }

  close(): Promise<void> {
    if (this.#isClosed || this.#hasFailed) return Promise.resolve();
    this.#isClosed = true;
    return new Promise((resolve) => {
      this.#closing = resolve;
      if (this.#log.isDiskFull) this.#abandon();
      else this.#schedule();
    });
  }

  stats(): WalStats {
    const { segmentCount: segments, offset: segmentBytes, isDiskFull } = this.#log;
    return { segments, segmentBytes, pendingAppends: this.#pending.count, ...this.#pending.totals, isDiskFull };
  }

  /** The disk has failed: nothing is acknowledged any more. */
  fail(): void {
    this.#hasFailed = true;
    this.#closing?.();
  }

  /** A write has found the disk full. A log that is being closed does not wait for space. */
  diskFull(): void {
    if (this.#isClosed) this.#abandon();
  }

  /** Closes the log without writing the pending appends, whose callbacks are never called. */
  #abandon(): void {
    this.#log.close();
    this.fail();
  }

  /** @returns false after a failure. @throws WalError "wal/closed". */
  #isOpen(): boolean {
    if (this.#isClosed) throw new WalError({ code: "wal/closed" });
    return !this.#hasFailed;
  }

  /** Counts an append that has been added to `#filling`, and schedules its write. */
  #added(mustSync: boolean): void {
    this.#fillingAppends += 1;
    this.#mustSync ||= mustSync;
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isBusy || this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#isBusy || this.#hasFailed) return;
    if (this.#releaseUpTo !== undefined) {
      const upTo = this.#releaseUpTo;
      this.#releaseUpTo = undefined;
      this.#log.release(upTo);
    }
    if (this.#isRetiring) {
      this.#isRetiring = false;
      this.#isBusy = true;
      return this.#log.retire(() => {
        this.#isBusy = false;
        this.#schedule();
      });
    }
    if (this.#fillingAppends === 0) {
      this.#finishClosing();
      return;
    }
    const batch = this.#filling;
    const appends = this.#fillingAppends;
    const mustSync = this.#mustSync;
    this.#filling = this.#writing;
    this.#writing = batch;
    this.#fillingAppends = 0;
    this.#mustSync = false;
    this.#isBusy = true;
    // Called once the log can take the next batch.
    const ready = (): void => {
      batch.reset();
      this.#isBusy = false;
      this.#schedule();
    };
    if (!batch.isEmpty) {
      this.#log.write(batch, mustSync, (outcome) => this.#pending.complete(appends, outcome), ready);
      return;
    }
    const complete = (): void => {
      this.#pending.complete(appends, { bytes: 0, writeMs: 0, syncMs: undefined });
      ready();
    };
    if (mustSync) this.#log.sync(complete);
    else complete();
  }

  #finishClosing(): void {
    const closing = this.#closing;
    if (closing === undefined) return;
    this.#closing = undefined;
    this.#isBusy = true;
    this.#log.sync(() => {
      this.#log.close();
      closing();
    });
  }
}
