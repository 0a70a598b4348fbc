import type { Departures } from "@quorate/backup/internal";
import type { Clock, Disk } from "@quorate/common";
import type { Entry } from "@quorate/raft";
import { type DepartureLog, withoutCredentials } from "@quorate/state-machine";
import type { ScanPlace } from "@quorate/wal/internal";
import { readWal } from "../../core/snapshot/read-wal.js";
import { isChange } from "./is-change.js";
import { entryOverheadBytes, type Journal, type Point } from "./journal.js";

export type EntryBatch = Readonly<{ entries: readonly Entry[]; marks: readonly Point[]; departures?: Departures }>;

const batchBytes = 4_194_304;
/**
 * Entries from before the member's start have no points, so they must fit into one segment. A
 * longer backlog becomes a gap.
 */
const readBytesMax = 33_554_432;
/** How far a new log looks back for an entry with data. */
const lookBackEntries = 256;

/** Reads applied entries from memory, or else from the WAL. It never delays the deletion of a WAL file. */
export class AppliedLog {
  readonly #journal: Journal;
  readonly #departures: DepartureLog;
  readonly #directory: string;
  readonly #ports: Readonly<{ clock: Clock; disk: Disk }>;
  /** The batch in which the last read ended, with its last entry. */
  #cursor: Readonly<{ index: number; place: ScanPlace }> | undefined;

  constructor(
    { journal, departures }: Readonly<{ journal: Journal; departures: DepartureLog }>,
    walDirectory: string,
    ports: Readonly<{ clock: Clock; disk: Disk }>,
  ) {
    this.#journal = journal;
    this.#departures = departures;
    this.#directory = walDirectory;
    this.#ports = ports;
  }

  async entryAt(index: number, signal: AbortSignal): Promise<Entry | undefined> {
    const [end] = this.#journal.pointsAfter(index - 1, 0);
    return end && (this.#journal.at(index) ?? (await this.#readWal(index, index, end, signal))?.[0]);
  }

  /** The next entries after `index`, which must be before the last. Undefined: they are gone, or cannot be replayed. */
  async after(index: number, signal: AbortSignal): Promise<EntryBatch | undefined> {
    const journal = this.#journal;
    const marks = journal.pointsAfter(index, batchBytes);
    const end = marks.at(-1) as Point;
    const recent: Entry[] = [];
    for (
      let entry = journal.at(end.index);
      entry !== undefined && entry.index > index;
      entry = journal.at(entry.index - 1)
    ) {
      recent.push(entry);
    }
    const oldest = recent.at(-1);
    if (oldest?.index === index + 1) return this.#replayable(batchOf(recent.reverse(), marks));
    // The newest entries may be applied before this member's WAL has them.
    const until = oldest ?? end;
    const older = await this.#readWal(index + 1, until.index, until, signal);
    return older && this.#replayable(batchOf(older.concat(recent.reverse().slice(1)), marks));
  }

  /** The last entries, back to one with data, by which the next uploader recognizes this history. */
  async latest(signal: AbortSignal): Promise<EntryBatch> {
    const { last } = this.#journal;
    const entries: Entry[] = [];
    for (let entry = this.#journal.at(last.index); entry !== undefined; entry = this.#journal.at(entry.index - 1)) {
      if (entry.index <= this.#departures.unknownThrough) break;
      if (entries.unshift(entry) === lookBackEntries || (entry.kind === "normal" && entry.data.length > 0)) break;
    }
    const found = entries.length > 0 ? entries : await this.#readWal(last.index, last.index, last, signal);
    if (found === undefined) throw new Error(`entry ${last.index} is neither in memory nor in the WAL`);
    const batch = this.#replayable({ entries: found, marks: [last] });
    if (batch === undefined)
      throw new Error(`entry ${last.index} depends on the etcd release, and no later one follows yet`);
    return batch;
  }

  /** Removes credentials, and adds what a restore needs to apply the entries as this member did. Undefined: that is not known. */
  #replayable(batch: EntryBatch): EntryBatch | undefined {
    const [first, last] = [batch.entries[0]?.index ?? 0, batch.entries.at(-1)?.index ?? 0];
    if (first <= this.#departures.unknownThrough) return undefined;
    const departures = this.#departures.between(first, last);
    const entries = batch.entries.map(withoutCredentials);
    return departures.length === 0 ? { ...batch, entries } : { ...batch, entries, departures };
  }

  async #readWal(
    from: number,
    to: number,
    end: Pick<Point, "index" | "term">,
    signal: AbortSignal,
  ): Promise<Entry[] | undefined> {
    const place = this.#cursor !== undefined && this.#cursor.index < from ? this.#cursor.place : undefined;
    const limit = { bytesMax: readBytesMax, overheadBytes: entryOverheadBytes };
    const found = await readWal({ directory: this.#directory, from, to, end, place, limit, signal }, this.#ports);
    if (found !== undefined) this.#cursor = { index: end.index, place: found.place };
    return found?.entries;
  }
}

/** An unknown time matters only for entries that change something. The late time of the others says nothing. */
function batchOf(entries: readonly Entry[], points: readonly Point[]): EntryBatch {
  const first = entries[0]?.index ?? 0;
  const marks = points.map((point, n) => {
    const from = (points[n - 1]?.index ?? first - 1) + 1 - first;
    if (!point.isUntimed || entries.slice(from, point.index + 1 - first).some(isChange)) return point;
    return { ...point, isUntimed: false, keepsTime: true };
  });
  return { entries, marks };
}
