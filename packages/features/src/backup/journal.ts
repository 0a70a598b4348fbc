import type { Mark } from "@quorate/backup";
import type { Clock, LogIndex } from "@quorate/common";
import type { Entry } from "@quorate/raft";
import type { BackupSource } from "./backup-port.js";
import { isChange } from "./is-change.js";

/** The index, revision and time after a batch of entries was applied. */
export type JournalPoint = Mark &
  Readonly<{
    term: number;
    /** Size of all entries since the member started. */
    bytes: number;
    /** The index of the last entry so far that is, or may be, worth an upload (see `isChange`). */
    lastChangeIndex: number;
    monotonicMs: number;
    /** The entries since the previous point may have been acknowledged much earlier than `timeMs`. */
    isUntimed: boolean;
    /** Otherwise, the leader has applied them at most this long before `timeMs`. */
    lateMs: number;
  }>;

/** What an entry takes in memory besides its data. */
export const entryOverheadBytes = 160;
/** At this many points the older half is downsampled: times get coarser, and no entry is lost. */
const pointsMax = 16_384;
/** Downsampling keeps a point after this many bytes, because an uploaded log segment can end only at a point. */
const pointEveryBytes = 1_048_576;
/** A point that may be later than this counts as untimed, so that its time is not shown as that of a change. */
const lateMsMax = 2500;
/** A larger difference between the two clocks, from one point to the next, is a jump of the wall clock. */
const jumpMsMin = 1000;

/**
 * Records the revision and time after each batch of applied entries, which a restore to a given revision or time needs
 * and the Raft log lacks. Every member does so, to be able to take over as the uploader, the member that writes the
 * backup archive. The uploader also retains the entries themselves, up to a limit.
 */
export class Journal {
  /** Entries up to here are known to need no upload, even if `lastChangeIndex` counts one of them as a change. */
  unchangedThroughIndex = 0;
  readonly #source: Pick<BackupSource, "state" | "log" | "leadership">;
  readonly #clock: Clock;
  #points: JournalPoint[];
  /** The last two applied indexes that the leader has reported, with their times. */
  #leaderPositions: Readonly<{ index: number; monotonicMs: number }>[] = [];
  #retained: Entry[] = [];
  #retainedBytes = 0;
  #retainedBytesMax = 0;

  constructor(source: Pick<BackupSource, "state" | "log" | "leadership">, ports: { clock: Clock }) {
    this.#source = source;
    this.#clock = ports.clock;
    this.#points = [this.#pointNow(0, source.state.mvcc.applied.index, undefined)];
  }

  get last(): JournalPoint {
    return this.#points.at(-1) as JournalPoint;
  }

  /** Records a point for the entries that have been applied since the previous call. */
  applied(): void {
    const { log, state } = this.#source;
    const last = this.last;
    const { index } = state.mvcc.applied;
    if (index <= last.index) return;
    const first = Math.max(last.index + 1, log.firstIndex);
    // Entries before `first` were replaced by a snapshot, so assume that they held a change.
    let lastChangeIndex = first > last.index + 1 ? first - 1 : last.lastChangeIndex;
    let bytes = 0;
    const isRetained =
      this.#retainedBytes < this.#retainedBytesMax && (this.#retained.at(-1)?.index ?? first - 1) === first - 1;
    for (let at = index; at >= first; at--) {
      const entry = log.at(at as LogIndex) as Entry;
      bytes += entry.data.length + entryOverheadBytes;
      if (lastChangeIndex < at && isChange(entry)) lastChangeIndex = at;
    }
    if (isRetained) {
      for (let at = first; at <= index; at++) this.#retained.push(log.at(at as LogIndex) as Entry);
      this.#retainedBytes += bytes;
    }
    const lateMs = first === last.index + 1 ? this.#lateMsOf(first) : undefined;
    const now = this.#pointNow(last.bytes + bytes, lastChangeIndex, lateMs);
    const hasJumped = Math.abs(now.timeMs - last.timeMs - (now.monotonicMs - last.monotonicMs)) > jumpMsMin;
    const before = this.#points.at(-2);
    const isSameMs = before !== undefined && now.timeMs === last.timeMs && now.bytes - before.bytes < pointEveryBytes;
    if (isSameMs) this.#points.pop();
    const point = isSameMs ? merge(last, now) : now;
    if (this.#points.push(hasJumped ? { ...point, isUntimed: true } : point) >= pointsMax) this.#downsample();
  }

  /** The leader had applied no entry after `index` at that time on the monotonic clock. */
  recordLeaderPosition(index: number, monotonicMs: number): void {
    this.#leaderPositions = [...this.#leaderPositions.slice(-1), { index, monotonicMs }];
  }

  /** Retains applied entries from now on, up to this size. With 0 it drops them. */
  retainEntries(bytesMax: number): void {
    this.#retainedBytesMax = bytesMax;
    if (bytesMax === 0) this.release(Number.POSITIVE_INFINITY);
  }

  /** Drops the entries up to `index`. */
  release(index: number): void {
    const count = Math.max(0, index + 1 - (this.#retained[0]?.index ?? 0));
    for (const { data } of this.#retained.splice(0, count)) this.#retainedBytes -= data.length + entryOverheadBytes;
  }

  /** Drops the points before entry `index`, which can be restored from the archive. */
  dropPointsBefore(index: number): void {
    this.#points.splice(0, Math.max(0, this.#search((point) => point.index > index) - 1));
    this.#points[0] = { ...(this.#points[0] as JournalPoint), isUntimed: true };
  }

  /** An applied entry, if it is in memory. */
  at(index: number): Entry | undefined {
    if (index > this.last.index) return undefined;
    const { log } = this.#source;
    const held = this.#retained[index - (this.#retained[0]?.index ?? 0)];
    return held ?? (index < log.firstIndex ? undefined : log.at(index as LogIndex));
  }

  /** The points after entry `index` that span about `bytesMax`; at least one, if there is any. */
  pointsAfter(index: number, bytesMax: number): readonly JournalPoint[] {
    const first = this.#search((point) => point.index > index);
    const bytes = (this.#points[Math.max(0, first - 1)] as JournalPoint).bytes + bytesMax;
    return this.#points.slice(
      first,
      Math.max(
        first + 1,
        this.#search((point) => point.bytes > bytes),
      ),
    );
  }

  /** Size of the entries after `index`, as far as they were applied since the start. */
  bytesAfter(index: number): number {
    const before = Math.max(0, this.#search((point) => point.index > index) - 1);
    return this.last.bytes - (this.#points[before] as JournalPoint).bytes;
  }

  /** The point at which the first change after entry `index` was applied. */
  firstChangeAfter(index: number): JournalPoint | undefined {
    const after = Math.max(index, this.unchangedThroughIndex);
    return this.#points[this.#search(({ lastChangeIndex }) => lastChangeIndex > after)];
  }

  /**
   * How long ago, at most, the leader has applied an entry. Undefined for one that is replayed after a restart, or that
   * comes late to a member that was behind.
   */
  #lateMsOf(index: number): number | undefined {
    const { log, leadership } = this.#source;
    if (leadership.isLeader && log.at(index as LogIndex)?.term === log.at(log.lastIndex)?.term) return 0;
    const before = this.#leaderPositions.findLast((position) => position.index < index);
    const lateMs = before && Math.ceil(this.#clock.monotonicMs() - before.monotonicMs);
    return lateMs !== undefined && lateMs <= lateMsMax ? lateMs : undefined;
  }

  #pointNow(bytes: number, lastChangeIndex: number, lateMs: number | undefined): JournalPoint {
    const { applied, revision } = this.#source.state.mvcc;
    const [timeMs, monotonicMs] = [Math.floor(this.#clock.wallMs()), this.#clock.monotonicMs()];
    return {
      index: applied.index,
      term: applied.term,
      revision,
      timeMs,
      monotonicMs,
      bytes,
      lastChangeIndex,
      isUntimed: lateMs === undefined,
      lateMs: lateMs ?? 0,
    };
  }

  /** The position of the first point that passes a test which all later ones pass, too. */
  #search(passes: (point: JournalPoint) => boolean): number {
    let [low, high] = [0, this.#points.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (passes(this.#points[middle] as JournalPoint)) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  #downsample(): void {
    const older = this.#points.slice(0, pointsMax / 2);
    // Keeps about a thousand points evenly over the time, and those that bound a segment's size.
    const everyMs = ((older.at(-1) as JournalPoint).monotonicMs - (older[0] as JournalPoint).monotonicMs) / 1024;
    const kept = older.slice(0, 1);
    let merged: JournalPoint | undefined;
    for (const point of older.slice(1)) {
      const { bytes, monotonicMs } = kept.at(-1) as JournalPoint;
      merged = merged === undefined ? point : merge(merged, point);
      const isLast = point === older.at(-1);
      if (!isLast && point.bytes - bytes < pointEveryBytes && point.monotonicMs - monotonicMs <= everyMs) continue;
      kept.push(merged);
      merged = undefined;
    }
    const [oldest, ...rest] = kept.slice(-pointsMax / 4);
    this.#points = [{ ...(oldest as JournalPoint), isUntimed: true }, ...rest, ...this.#points.slice(pointsMax / 2)];
  }
}

/** One point for the entries of two consecutive ones. */
function merge(earlier: JournalPoint, later: JournalPoint): JournalPoint {
  const lateMs = Math.max(later.lateMs, earlier.lateMs + Math.abs(later.timeMs - earlier.timeMs));
  return { ...later, lateMs, isUntimed: earlier.isUntimed || later.isUntimed || lateMs > lateMsMax };
}
