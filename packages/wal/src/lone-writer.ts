import { fdatasyncSync } from "node:fs";
import { segmentName } from "./format.js";
import { writeAt } from "./real-disk.js";
import type { LogTail, SegmentLogOptions } from "./segment-log.js";
import type { SharedBatchesOwner } from "./shared-batches.js";
import type { ThreadReport } from "./shared-reports.js";
import { type LentSegment, type SharedTurn, stateBytesMax } from "./shared-turn.js";
import type { WalBatch, WalSnapshot } from "./wal.js";
import { ioError } from "./wal-error.js";
import { WritePlace } from "./write-place.js";

/**
 * So many batches have to have come one by one, each with as many entries as the last, before the next is written here: then
 * all who write wait for it. Otherwise the thread syncs for some clients while this one goes on with others.
 */
const loneBatchesMin = 3;
const entriesMax = 32;
const bytesMax = 32 * 1024;

/** While a sync takes longer than this on average, nothing else should have to wait for it. */
const syncMsMax = 1;

/** The thread is woken each time so many bytes have been written, and prepares space for more. */
const wakeEveryBytes = 256 * 1024;

/**
 * Writes a batch in the owner's thread when nothing else is under way. It blocks that thread for one sync of the disk,
 * which is less than it takes to wake the log thread and to be woken by it.
 */
export class LoneWriter {
  readonly #directory: string;
  readonly #turn: SharedTurn;
  readonly #flush: (() => void) | undefined;
  readonly #place: WritePlace;
  #snapshot: WalSnapshot | undefined;
  /** Batches that came one by one, up to now, and the entries of each. */
  #loneBatches = 0;
  #entriesEach = 0;
  /** Moving average of all syncs, in which quick ones weigh more; infinite before the first. */
  #syncMs = Number.POSITIVE_INFINITY;

  /** @param ports `flush` is called before this thread waits for the disk. */
  constructor(
    options: Pick<SegmentLogOptions, "directory">,
    tail: LogTail,
    ports: { turn: SharedTurn; flush?: (() => void) | undefined },
  ) {
    this.#directory = options.directory;
    this.#turn = ports.turn;
    this.#flush = ports.flush;
    this.#place = new WritePlace(tail);
    this.#snapshot = tail.snapshot;
  }

  /** The last snapshot in the log, as long as nobody else has written to it. */
  get snapshot(): WalSnapshot | undefined {
    return this.#snapshot;
  }

  noteSync(syncMs: number): void {
    // One slow sync says little about the next.
    const counted = Math.min(syncMs, syncMsMax * 4);
    // A quick one says more about the disk: the others may have waited for a processor, and then a second thread makes it worse.
    const weight = counted < this.#syncMs ? 0.4 : 0.05;
    this.#syncMs =
      this.#syncMs === Number.POSITIVE_INFINITY ? counted : this.#syncMs + (counted - this.#syncMs) * weight;
  }

  /**
   * Whether a batch is to be written here. To be asked about each batch.
   * @param waiting what waits for the disk already.
   */
  isWorthwhile(batch: WalBatch, waiting: { count: number; hasEntries: boolean }): boolean {
    const { entries, state } = batch;
    if (entries.length > 0) {
      // A state that is still on its way to the thread says nothing about how entries come.
      if (waiting.hasEntries || entries.length > entriesMax) this.#loneBatches = 0;
      else this.#loneBatches = entries.length === this.#entriesEach ? this.#loneBatches + 1 : 1;
      this.#entriesEach = entries.length;
    }
    if (waiting.count > 0 || this.#loneBatches < loneBatchesMin || this.#syncMs > syncMsMax) return false;
    return this.isSmall(batch) && (entries.length > 0 || state !== undefined);
  }

  /** Whether a batch can be written here at all. */
  isSmall({ entries, reset, state }: WalBatch): boolean {
    let bytes = 0;
    for (const { data } of entries) bytes += data.length;
    return reset === undefined && bytes <= bytesMax && (state?.length ?? 0) <= stateBytesMax;
  }

  /**
   * Writes what has been filled, as durable as it is asked for.
   * @returns undefined when it was left to the log thread, which has to be woken.
   * @throws WalError when the disk fails: the turn is never given back then.
   */
  write(batches: SharedBatchesOwner, segments: number): ThreadReport | undefined {
    const place = this.#place;
    const segment = this.#turn.borrow(place);
    if (segment === undefined) return undefined;
    const { offset } = place;
    const taken = offset + batches.filledBytes <= segment.roomUpTo ? batches.take() : undefined;
    if (taken === undefined) {
      this.#turn.giveBack(place);
      return undefined;
    }
    const { appends, used, mustSync } = taken;
    const hasToSync = mustSync && (used > 0 || place.durable < offset);
    this.#flush?.();
    const began = performance.now();
    if (used > 0) {
      this.#snapshot = place.seal(taken) ?? this.#snapshot;
      this.#try("write", segment, () => writeAt(segment.descriptor, taken.bytes.subarray(0, used), offset));
      place.offset += used;
    }
    const written = performance.now();
    if (hasToSync) this.#sync(segment);
    const syncMs = hasToSync ? performance.now() - written : undefined;
    this.#turn.giveBack(place);
    if (Math.floor(offset / wakeEveryBytes) !== Math.floor(place.offset / wakeEveryBytes)) batches.wake();
    return { appends, bytes: used, writeMs: written - began, syncMs, segments, segmentBytes: place.offset };
  }

  /** Makes durable what was written here without waiting for the disk. For a log that has no thread. */
  finish(): void {
    const segment = this.#turn.borrow(this.#place);
    if (segment !== undefined && this.#place.durable < this.#place.offset) this.#sync(segment);
  }

  #sync(segment: LentSegment): void {
    this.#try("sync", segment, () => fdatasyncSync(segment.descriptor));
    this.#place.durable = this.#place.offset;
  }

  #try(operation: string, { sequence, firstIndex }: LentSegment, run: () => void): void {
    try {
      run();
    } catch (error) {
      throw ioError(operation, `${this.#directory}/${segmentName(sequence, firstIndex)}`, error);
    }
  }
}
