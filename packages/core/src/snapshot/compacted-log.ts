import type { Clock, Disk, LogIndex, Term } from "@quorate/common";
import type { Entry, MemoryLog } from "@quorate/raft";
import { entryBytes } from "@quorate/raft/internal";
import type { Wal } from "@quorate/wal";
import type { ScanPosition } from "@quorate/wal/internal";
import { readWal } from "./read-wal.js";
import { countBefore } from "@quorate/mvcc/internal";

/** The size of a batch, which is read and held in memory at once. */
const batchBytesMax = 4_194_304;
/** Beyond this, the older half of the batches is forgotten. */
const batchesMax = 16_384;

/** Consecutive entries of one term, described by the last of them. */
type EntryBatch = {
  index: LogIndex;
  readonly term: Term;
  /** The cumulative size of all entries up to here, from an arbitrary start. */
  bytes: number;
  /** The position of that entry in the WAL, once it has been read. */
  walPosition: ScanPosition | undefined;
};

type Dependencies = Readonly<{ log: MemoryLog; wal: Pick<Wal, "release">; walDirectory: string; disk: Disk }>;

/**
 * An index of the entries that this process has dropped from memory and that the WAL may still have. It groups them
 * into batches, keeps only the term and size of each, and reads them from the WAL one batch at a time.
 */
export class CompactedLog {
  readonly #dependencies: Dependencies;
  readonly #batchBytes: number;
  readonly #clock: Clock;
  /** Oldest first. The first one only marks the entry before the second. */
  #knownBatches: EntryBatch[] = [];
  /** The batch that further entries may join. */
  #openBatch: EntryBatch | undefined;
  #releasedIndex = 0;

  constructor(dependencies: Dependencies, options: { batchBytes: number | undefined }, ports: { clock: Clock }) {
    this.#dependencies = dependencies;
    this.#batchBytes = Math.min(options.batchBytes ?? batchBytesMax, batchBytesMax);
    this.#clock = ports.clock;
  }

  /** The first entry that is certain to be in memory or in the WAL. Earlier ones may be deleted. */
  get firstIndex(): LogIndex {
    const kept = Math.max((this.#batches()[0] as EntryBatch).index, this.#releasedIndex) + 1;
    return Math.min(kept, this.#dependencies.log.firstIndex) as LogIndex;
  }

  /** Drops the entries up to `index` from memory. They must be applied. */
  compact(index: LogIndex): void {
    const { log } = this.#dependencies;
    const batches = this.#batches();
    for (let at: number = log.firstIndex; at <= index; at++) {
      const entry = log.at(at as LogIndex) as Entry;
      let batch = this.#openBatch;
      if (batch?.term !== entry.term) {
        batch = {
          index: entry.index,
          term: entry.term,
          bytes: (batches.at(-1) as EntryBatch).bytes,
          walPosition: undefined,
        };
        batches.push(batch);
      }
      batch.index = entry.index;
      batch.bytes += entryBytes(entry);
      this.#openBatch = batch.bytes - (batches.at(-2) as EntryBatch).bytes < this.#batchBytes ? batch : undefined;
    }
    if (batches.length > batchesMax) batches.splice(0, batches.length - batchesMax / 2);
    log.compact(index);
  }

  /** The WAL may delete the entries up to `index`. */
  release(index: LogIndex): void {
    if (index <= this.#releasedIndex) return;
    this.#releasedIndex = index;
    this.#dependencies.wal.release(index);
  }

  term(index: LogIndex): Term | undefined {
    const batches = this.#batches();
    return index < (batches[0] as EntryBatch).index ? undefined : batches[positionOf(batches, index)]?.term;
  }

  /** The size of the dropped entries after `index`, too high by one batch at most. Infinite if they are not known. */
  bytesAfter(index: number): number {
    const batches = this.#batches();
    const before = batches[positionOf(batches, index + 1) - 1];
    return before === undefined ? Number.POSITIVE_INFINITY : (batches.at(-1) as EntryBatch).bytes - before.bytes;
  }

  /**
   * Reads from `from` to the end of its batch. A batch that cannot be read is forgotten, with all before it.
   * @returns undefined when the entries are gone.
   * @throws what `readWal` throws.
   */
  async read(from: LogIndex, signal: AbortSignal): Promise<readonly Entry[] | undefined> {
    const { walDirectory: directory, disk } = this.#dependencies;
    const batches = this.#batches();
    const position = positionOf(batches, from);
    const [before, batch] = [batches[position - 1], batches[position]];
    if (before === undefined || batch === undefined) return undefined;
    if (batch === this.#openBatch) this.#openBatch = undefined;
    let found: Awaited<ReturnType<typeof readWal>>;
    try {
      const read = { directory, from, to: batch.index, end: batch, position: before.walPosition, signal };
      found = await readWal(read, { clock: this.#clock, disk });
    } finally {
      if (found === undefined) batches.splice(0, batches.indexOf(batch));
    }
    batch.walPosition = found?.position;
    return found?.entries;
  }

  /** Starts over when entries have left memory in another way, as when a snapshot has replaced the log. */
  #batches(): EntryBatch[] {
    const { log } = this.#dependencies;
    const index = (log.firstIndex - 1) as LogIndex;
    if (this.#knownBatches.at(-1)?.index !== index) {
      this.#knownBatches = [{ index, term: log.term(index) as Term, bytes: 0, walPosition: undefined }];
      this.#openBatch = undefined;
    }
    return this.#knownBatches;
  }
}

/** The position of the first batch that ends at or after `index`, or the number of batches if there is none. */
function positionOf(batches: readonly EntryBatch[], index: number): number {
  return countBefore(batches, (batch) => batch.index < index);
}
