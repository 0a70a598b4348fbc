import type { LogIndex } from "@quorate/common";
import type { TracedAppend } from "./traced-append.js";
import type { BatchReport, Instruments } from "./instruments.js";
import type { WalBatch, WalEntry, WalSnapshot } from "./wal.js";
import { WalError } from "./wal-error.js";

/** `links` are the span contexts of the requests in the append, and `entries` is the number of its entries. */
type Pending = { done: () => void; links: WalBatch["links"]; entries: number; traced: TracedAppend | undefined };

/** The queue of appends that wait for the disk. It also checks that entry indexes have no gaps. */
export class PendingAppends {
  readonly #instruments: Instruments;
  #waiting: Pending[] = [];
  #lastIndex: LogIndex;
  #batches = 0;
  #syncs = 0;
  #entries = 0;
  #bytes = 0;

  constructor(lastIndex: LogIndex, instruments: Instruments) {
    this.#lastIndex = lastIndex;
    this.#instruments = instruments;
  }

  get count(): number {
    return this.#waiting.length;
  }

  /** The totals of the writes that have completed since the log was opened. */
  get totals(): { batches: number; syncs: number; entries: number; bytes: number } {
    return { batches: this.#batches, syncs: this.#syncs, entries: this.#entries, bytes: this.#bytes };
  }

  /** @throws WalError "wal/gap" if there is a gap before or between the batch's entries. */
  checkOrder(batch: WalBatch): void {
    const { reset } = batch;
    let expectedAtMost = ((reset?.index ?? this.#lastIndex) + 1) as LogIndex;
    for (let position = 0; position < batch.entries.length; position++) {
      const entry = batch.entries[position] as WalEntry;
      const isNext =
        position === 0 && reset === undefined
          ? entry.index >= 1 && entry.index <= expectedAtMost
          : entry.index === expectedAtMost;
      if (!isNext) throw new WalError({ code: "wal/gap", expectedAtMost, index: entry.index });
      expectedAtMost = (entry.index + 1) as LogIndex;
    }
  }

  /** Queues the callback of a batch that has been buffered. */
  addBatch(batch: WalBatch, done: () => void): void {
    const last = batch.entries.at(-1) ?? batch.reset;
    if (last !== undefined) this.#lastIndex = last.index;
    const traced = this.#instruments.beginAppend(batch);
    this.#waiting.push({ done, links: batch.links, entries: batch.entries.length, traced });
  }

  /** Queues the callback of a snapshot record that has been buffered. */
  addSnapshot(snapshot: WalSnapshot, done: () => void): void {
    if (snapshot.index > this.#lastIndex) this.#lastIndex = snapshot.index;
    this.#waiting.push({ done, links: undefined, entries: 0, traced: undefined });
  }

  /** Completes the oldest `count` calls, which have been written and, if they required it, synced. */
  complete(count: number, report: BatchReport): void {
    const completed = this.#waiting.splice(0, count);
    let entries = 0;
    for (const pending of completed) entries += pending.entries;
    if (report.bytes > 0) this.#batches += 1;
    if (report.syncMs !== undefined) this.#syncs += 1;
    this.#entries += entries;
    this.#bytes += report.bytes;
    const counts = { appends: count, entries };
    for (const { traced } of completed) traced?.end(report, counts);
    // Run the callbacks before recording metrics, to keep latency low.
    for (const pending of completed) pending.done();
    this.#instruments.recordBatch(report, counts, completed);
  }
}
