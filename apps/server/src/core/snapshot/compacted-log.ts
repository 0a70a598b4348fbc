import type { Clock, Disk, LogIndex, Term } from "@quorate/common";
import type { Entry, MemoryLog } from "@quorate/raft";
import { entryBytes } from "@quorate/raft/internal";
import type { Wal } from "@quorate/wal";
import type { ScanPosition } from "@quorate/wal/internal";
import { readWal } from "./read-wal.js";
import { countBefore } from "@quorate/mvcc/internal";

/** The size of a batch, which is read and held in memory at once. */
const runBytesMax = 4_194_304;
/** Beyond this, the older half of the batches is forgotten. */
const runsMax = 16_384;

/** Consecutive entries of one term, described by the last of them. */
type Run = {
  index: LogIndex;
  readonly term: Term;
  /** The cumulative size of all entries up to here, from an arbitrary start. */
  bytes: number;
  /** The position of that entry in the WAL, once it has been read. */
  place: ScanPosition | undefined;
};

type Parts = Readonly<{ log: MemoryLog; wal: Pick<Wal, "release">; walDirectory: string; disk: Disk }>;

/**
 * An index of the entries that this process has dropped from memory and that the WAL may still have. It groups them
 * into batches, keeps only the term and size of each, and reads them from the WAL one batch at a time.
 */
export class CompactedLog {
  readonly #parts: Parts;
  readonly #runBytes: number;
  readonly #clock: Clock;
  /** Oldest first. The first one only marks the entry before the second. */
  #known: Run[] = [];
  /** The batch that further entries may join. */
  #growing: Run | undefined;
  #releasedIndex = 0;

  constructor(parts: Parts, options: { runBytes: number | undefined }, ports: { clock: Clock }) {
    this.#parts = parts;
    this.#runBytes = Math.min(options.runBytes ?? runBytesMax, runBytesMax);
    this.#clock = ports.clock;
  }

  /** The first entry that is certain to be in memory or in the WAL. Earlier ones may be deleted. */
  get firstIndex(): LogIndex {
    const kept = Math.max((this.#runs()[0] as Run).index, this.#releasedIndex) + 1;
    return Math.min(kept, this.#parts.log.firstIndex) as LogIndex;
  }

  /** Drops the entries up to `index` from memory. They must be applied. */
  compact(index: LogIndex): void {
    const { log } = this.#parts;
    const runs = this.#runs();
    for (let at: number = log.firstIndex; at <= index; at++) {
      const entry = log.at(at as LogIndex) as Entry;
      let run = this.#growing;
      if (run?.term !== entry.term) {
        run = { index: entry.index, term: entry.term, bytes: (runs.at(-1) as Run).bytes, place: undefined };
        runs.push(run);
      }
      run.index = entry.index;
      run.bytes += entryBytes(entry);
      this.#growing = run.bytes - (runs.at(-2) as Run).bytes < this.#runBytes ? run : undefined;
    }
    if (runs.length > runsMax) runs.splice(0, runs.length - runsMax / 2);
    log.compact(index);
  }

  /** The WAL may delete the entries up to `index`. */
  release(index: LogIndex): void {
    if (index <= this.#releasedIndex) return;
    this.#releasedIndex = index;
    this.#parts.wal.release(index);
  }

  term(index: LogIndex): Term | undefined {
    const runs = this.#runs();
    return index < (runs[0] as Run).index ? undefined : runs[positionOf(runs, index)]?.term;
  }

  /** The size of the dropped entries after `index`, too high by one batch at most. Infinite if they are not known. */
  bytesAfter(index: number): number {
    const runs = this.#runs();
    const before = runs[positionOf(runs, index + 1) - 1];
    return before === undefined ? Number.POSITIVE_INFINITY : (runs.at(-1) as Run).bytes - before.bytes;
  }

  /**
   * Reads from `from` to the end of its batch. A batch that cannot be read is forgotten, with all before it.
   * @returns undefined when the entries are gone.
   * @throws what `readWal` throws.
   */
  async read(from: LogIndex, signal: AbortSignal): Promise<readonly Entry[] | undefined> {
    const { walDirectory: directory, disk } = this.#parts;
    const runs = this.#runs();
    const position = positionOf(runs, from);
    const [before, run] = [runs[position - 1], runs[position]];
    if (before === undefined || run === undefined) return undefined;
    if (run === this.#growing) this.#growing = undefined;
    let found: Awaited<ReturnType<typeof readWal>>;
    try {
      const read = { directory, from, to: run.index, end: run, place: before.place, signal };
      found = await readWal(read, { clock: this.#clock, disk });
    } finally {
      if (found === undefined) runs.splice(0, runs.indexOf(run));
    }
    run.place = found?.place;
    return found?.entries;
  }

  /** Starts over when entries have left memory in another way, as when a snapshot has replaced the log. */
  #runs(): Run[] {
    const { log } = this.#parts;
    const index = (log.firstIndex - 1) as LogIndex;
    if (this.#known.at(-1)?.index !== index) {
      this.#known = [{ index, term: log.term(index) as Term, bytes: 0, place: undefined }];
      this.#growing = undefined;
    }
    return this.#known;
  }
}

/** The position of the first batch that ends at or after `index`, or the number of batches if there is none. */
function positionOf(runs: readonly Run[], index: number): number {
  return countBefore(runs, (run) => run.index < index);
}
