import type { EtcdDeviations } from "@quorate/backup/internal";
import type { Clock, Disk } from "@quorate/common";
import { readWal } from "@quorate/core/snapshot";
import type { Entry } from "@quorate/raft";
import { type EtcdDeviationLog, withoutCredentials } from "@quorate/state-machine";
import type { ScanPosition } from "@quorate/wal/internal";
import { isChange } from "./is-change.js";
import { entryOverheadBytes, type Journal, type JournalPoint } from "./journal.js";

/** Consecutive applied entries for one segment, which is a piece of the log in the backup archive. */
export type EntryBatch = Readonly<{
  entries: readonly Entry[];
  /** The journal points of these entries: the revision and time after each batch in which they were applied. */
  marks: readonly JournalPoint[];
  /** The entries that this member has applied as an older etcd release does, during a migration from etcd. */
  departures?: EtcdDeviations;
}>;

const batchBytes = 4_194_304;
/**
 * The most bytes in one read of the WAL. Entries from before the member's start have no journal points at which a
 * segment could end, so they must fit into one segment. A longer backlog becomes a gap in the archive.
 */
const readBytesMax = 33_554_432;
/** The most entries that `latest` goes back to find one with data. */
const lookBackEntriesMax = 256;

/** Reads applied entries from memory, or else from the WAL. It never delays the deletion of a WAL file. */
export class AppliedLog {
  readonly #journal: Journal;
  readonly #departures: EtcdDeviationLog;
  readonly #directory: string;
  readonly #ports: Readonly<{ clock: Clock; disk: Disk }>;
  /** The last entry of the previous WAL read and the position of its batch, from which the next read can continue. */
  #cursor: Readonly<{ index: number; scanPosition: ScanPosition }> | undefined;

  constructor(
    { journal, departures }: Readonly<{ journal: Journal; departures: EtcdDeviationLog }>,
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

  /**
   * The next entries after `index`, which must precede the last applied one. Undefined if they have been deleted or
   * cannot be replayed.
   */
  async after(index: number, signal: AbortSignal): Promise<EntryBatch | undefined> {
    const journal = this.#journal;
    const marks = journal.pointsAfter(index, batchBytes);
    const end = marks.at(-1) as JournalPoint;
    const recent: Entry[] = [];
    for (
      let entry = journal.at(end.index);
      entry !== undefined && entry.index > index;
      entry = journal.at(entry.index - 1)
    ) {
      recent.push(entry);
    }
    const oldest = recent.at(-1);
    if (oldest?.index === index + 1) return this.#toReplayable(batchOf(recent.reverse(), marks));
    // The newest entries may be applied before this member's WAL has them.
    const until = oldest ?? end;
    const older = await this.#readWal(index + 1, until.index, until, signal);
    return older && this.#toReplayable(batchOf(older.concat(recent.reverse().slice(1)), marks));
  }

  /**
   * The last entries, back to one with data. The next member that uploads recognizes this cluster's history in the
   * archive by them.
   */
  async latest(signal: AbortSignal): Promise<EntryBatch> {
    const { last } = this.#journal;
    const entries: Entry[] = [];
    for (let entry = this.#journal.at(last.index); entry !== undefined; entry = this.#journal.at(entry.index - 1)) {
      if (entry.index <= this.#departures.unknownThrough) break;
      if (entries.unshift(entry) === lookBackEntriesMax || (entry.kind === "normal" && entry.data.length > 0)) break;
    }
    const found = entries.length > 0 ? entries : await this.#readWal(last.index, last.index, last, signal);
    if (found === undefined) throw new Error(`entry ${last.index} is neither in memory nor in the WAL`);
    const batch = this.#toReplayable({ entries: found, marks: [last] });
    if (batch === undefined)
      throw new Error(`entry ${last.index} depends on the etcd release, and no later one follows yet`);
    return batch;
  }

  /**
   * Removes credentials, and adds the departures: the cases in which a migrating member applied an entry as an older
   * etcd does, which a restore must repeat. Undefined if those are unknown for these entries.
   */
  #toReplayable(batch: EntryBatch): EntryBatch | undefined {
    const [first, last] = [batch.entries[0]?.index ?? 0, batch.entries.at(-1)?.index ?? 0];
    if (first <= this.#departures.unknownThrough) return undefined;
    const departures = this.#departures.between(first, last);
    const entries = batch.entries.map(withoutCredentials);
    return departures.length === 0 ? { ...batch, entries } : { ...batch, entries, departures };
  }

  /** Reads the entries `from` to `to`. `end` is the index and term that the last of them must have. */
  async #readWal(
    from: number,
    to: number,
    end: Pick<JournalPoint, "index" | "term">,
    signal: AbortSignal,
  ): Promise<Entry[] | undefined> {
    const scanPosition =
      this.#cursor !== undefined && this.#cursor.index < from ? this.#cursor.scanPosition : undefined;
    const limit = { bytesMax: readBytesMax, overheadBytes: entryOverheadBytes };
    const found = await readWal(
      { directory: this.#directory, from, to, end, position: scanPosition, limit, signal },
      this.#ports,
    );
    if (found !== undefined) this.#cursor = { index: end.index, scanPosition: found.position };
    return found?.entries;
  }
}

/**
 * Builds a batch. `isUntimed` and `lateMs` mark a point with an inexact time. If the point's entries change nothing,
 * its time does not matter, so it reuses the previous point's time (`keepsTime`) instead.
 */
function batchOf(entries: readonly Entry[], points: readonly JournalPoint[]): EntryBatch {
  const first = entries[0]?.index ?? 0;
  const marks = points.map((point, n) => {
    const from = (points[n - 1]?.index ?? first - 1) + 1 - first;
    const isExact = !point.isUntimed && point.lateMs === 0;
    if (isExact || entries.slice(from, point.index + 1 - first).some(isChange)) return point;
    return { ...point, isUntimed: false, lateMs: 0, keepsTime: true };
  });
  return { entries, marks };
}
