import type { Clock, Logger, LogIndex, Timer } from "@quorate/common";
import { toError } from "@quorate/common/internal";
import { encodeMark } from "@quorate/datadir";
import type { EntryId, Mvcc } from "@quorate/mvcc";
import { isCorruptionError, isTransient } from "@quorate/mvcc/internal";
import type { MemoryLog, RaftNode } from "@quorate/raft";
import { entryBytes } from "@quorate/raft/internal";
import type { Wal } from "@quorate/wal";
import type { MemoryOptions } from "../contract/core-options.js";
import type { OriginGuard } from "../contract/feature.js";
import type { CatchUp } from "./catch-up.js";
import type { CompactedLog } from "./compacted-log.js";

/**
 * The log in memory is trimmed after this many entries at the latest. A member without peers keeps
 * as many.
 */
const trimEveryMax = 256;
/**
 * Bytes of entries kept in memory for members that lag, by default. A member that lags further is
 * served from the WAL or gets a snapshot.
 */
const catchUpBytesDefault = 268_435_456;
/** The most bytes kept by a member without peers. A member that joins it later gets a snapshot. */
const singleMemberBytesMax = 4_194_304;
/** Entries that wait for apply may exceed `catchUpBytes` by this multiple of it. */
const backlogFactor = 4;
/**
 * The shortest time between two database checkpoints for log compaction. Each blocks all writes for about ten
 * milliseconds, and a busy member would otherwise start the next one immediately.
 */
const checkpointEveryMs = 5000;
/** A stop that waits for the log checks this often whether its disk is full. */
const diskFullCheckMs = 100;

type LogDependencies = Readonly<{
  state: { readonly mvcc: Pick<Mvcc, "applied" | "durable" | "checkpoint"> };
  wal: Pick<Wal, "saveSnapshot" | "stats">;
  log: MemoryLog;
  /** The index of the last snapshot record in the WAL, or 0 if there is none. */
  snapshotRecordIndex: LogIndex;
  raft: Pick<RaftNode, "confState" | "isLeader" | "status">;
  /** Drops entries from memory, and remembers how to read them from the WAL. */
  compacted: Pick<CompactedLog, "compact">;
  /** Lets the WAL delete entries, unless a lagging follower needs them. */
  catchUp: Pick<CatchUp, "release">;
  /** Delays a snapshot record while the log is still needed to prove where this member's data came from. */
  origins: Pick<OriginGuard, "mayRecordSnapshot">;
}>;

/**
 * Truncates the log. In memory it keeps the entries that lagging members may need, bounded in number and bytes. On disk
 * it keeps those that no synced checkpoint of the database covers yet. The database itself is the snapshot, so "saving
 * a snapshot" only writes a record of the checkpoint's index to the WAL.
 */
export class LogCompaction {
  readonly #dependencies: LogDependencies;
  readonly #snapshotCount: number;
  readonly #catchUpEntries: number;
  readonly #catchUpBytes: number;
  /** The size to which the log in memory is trimmed, as far as the followers have its entries. */
  readonly #tailBytes: number;
  /** The bytes beyond `#catchUpBytes` that entries which wait for apply may take. */
  readonly #backlogBytes: number;
  readonly #trimEvery: number;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #fatal: (error: Error) => void;
  #snapshotIndex: number;
  /** When the last checkpoint was asked for. */
  #checkpointAtMs = Number.NEGATIVE_INFINITY;
  #lastTrimIndex: number;
  /** Bytes trimmed since the last snapshot record. A restart would read them into memory again. */
  #replayBytes = 0;
  #isSaving = false;
  #isStopped = false;

  constructor(
    dependencies: LogDependencies,
    options: { snapshotCount: number; catchUpEntries: number; catchUpBytes?: number | undefined },
    ports: { clock: Clock; logger: Logger; fatal: (error: Error) => void },
    memory?: Pick<MemoryOptions, "logTailBytes" | "logBytes" | "pinnedLogBytes">,
  ) {
    this.#dependencies = dependencies;
    this.#snapshotCount = options.snapshotCount;
    this.#catchUpEntries = options.catchUpEntries;
    this.#catchUpBytes = options.catchUpBytes ?? memory?.logBytes ?? catchUpBytesDefault;
    this.#tailBytes = memory?.logTailBytes ?? this.#catchUpBytes;
    this.#backlogBytes = memory?.pinnedLogBytes ?? this.#catchUpBytes * backlogFactor;
    this.#trimEvery = Math.min(trimEveryMax, Math.ceil(options.catchUpEntries / 4));
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#fatal = ports.fatal;
    this.#snapshotIndex = dependencies.snapshotRecordIndex;
    this.#lastTrimIndex = dependencies.state.mvcc.applied.index;
  }

  /** True when the log in memory is larger than what is kept for members that lag. */
  get isOverLimit(): boolean {
    return this.#dependencies.log.bytes > this.#catchUpBytes;
  }

  /** True when the log is larger than trimming ever leaves it, so apply is far behind. */
  get isFull(): boolean {
    return this.#dependencies.log.bytes > this.#backlogBytes + this.#catchUpBytes;
  }

  /** Entries up to here are applied. */
  applied(index: LogIndex): void {
    if (index - this.#lastTrimIndex >= this.#trimEvery || this.#dependencies.log.bytes > this.#keptBytesMax())
      this.#trim(index);
    const isDue = index - this.#snapshotIndex >= this.#snapshotCount || this.#replayBytes > this.#catchUpBytes;
    if (isDue && !this.#isSaving && this.#mayRecord(this.#dependencies.state.mvcc.applied)) this.#save(index);
  }

  /**
   * A received snapshot is about to replace log and database: do not record the old database's
   * progress any more.
   */
  restoring(index: LogIndex): void {
    this.#snapshotIndex = index;
    this.#lastTrimIndex = index;
  }

  /** The snapshot is installed: the log on disk before it may be deleted. */
  restored(index: LogIndex): void {
    if (!this.#isStopped) this.#dependencies.catchUp.release(index);
  }

  /**
   * Waits until everything that was applied is durable in the database, so that the next start has nothing to replay.
   */
  async drain(): Promise<void> {
    const { wal } = this.#dependencies;
    const { mvcc } = this.#dependencies.state;
    try {
      await mvcc.checkpoint();
    } catch (error) {
      if (isCorruptionError(error)) return; // The store has reported it.
      if (!isTransient(error)) throw error; // what is not durable in the database is in the log
    }
    if (!this.#mayRecord(mvcc.durable)) return;
    // The record only shortens the next start, so the stop does not wait for free space to write it.
    let timer: Timer | undefined;
    await new Promise<void>((done) => {
      const pollDiskFull = (): void => {
        if (wal.stats().isDiskFull === true) done();
        else timer = this.#clock.after(diskFullCheckMs, pollDiskFull);
      };
      timer = this.#clock.after(diskFullCheckMs, pollDiskFull);
      this.#writeSnapshotRecord(done);
    });
    timer?.cancel();
  }

  /**
   * The log and the database are about to be closed: a checkpoint that is still being made is not
   * recorded.
   */
  stop(): void {
    this.#isStopped = true;
  }

  #mayRecord(at: EntryId): boolean {
    return at.index > this.#snapshotIndex && this.#dependencies.origins.mayRecordSnapshot(at);
  }

  #isAlone(): boolean {
    const { voters, votersOutgoing, learners } = this.#dependencies.raft.confState;
    return voters.length + votersOutgoing.length + learners.length <= 1;
  }

  #keptBytesMax(): number {
    return this.#isAlone() ? Math.min(singleMemberBytesMax, this.#tailBytes) : this.#tailBytes;
  }

  #trim(index: LogIndex): void {
    this.#lastTrimIndex = index;
    const { log, state, compacted } = this.#dependencies;
    const applied = Math.min(index, state.mvcc.applied.index);
    const keep = this.#isAlone() ? trimEveryMax : this.#catchUpEntries;
    const upTo = Math.max(
      applied - keep,
      log.bytes > this.#keptBytesMax()
        ? this.#trimIndexForBytes(this.#keptBytesMax(), this.#replicatedIndex(applied))
        : 0,
      this.#trimIndexForBytes(this.#catchUpBytes, applied),
    );
    const { bytes } = log;
    if (upTo >= log.firstIndex) compacted.compact(upTo as LogIndex);
    this.#replayBytes += bytes - log.bytes;
  }

  /**
   * The last entry, at most `limit`, that all followers have. A follower that already needs entries from before the log
   * in memory is ignored.
   */
  #replicatedIndex(limit: number): number {
    const { raft, log } = this.#dependencies;
    if (!raft.isLeader) return limit;
    const matches = raft.status().progress.map(({ match }) => match);
    return Math.min(limit, ...matches.filter((match) => match >= log.firstIndex - 1));
  }

  /**
   * The last entry, at most `limit`, that has to be dropped so that the rest takes no more than
   * `bytesMax`.
   */
  #trimIndexForBytes(bytesMax: number, limit: number): number {
    const { log } = this.#dependencies;
    let { bytes } = log;
    let index = log.firstIndex - 1;
    while (bytes > bytesMax && index < limit) {
      const entry = log.at((index + 1) as LogIndex);
      if (entry === undefined) break;
      bytes -= entryBytes(entry);
      index++;
    }
    return index;
  }

  /**
   * Checkpoints the database and records it. If the store has already checkpointed on its own, only the record is
   * written.
   */
  #save(index: LogIndex): void {
    const hasUnrecordedCheckpoint = this.#mayRecord(this.#dependencies.state.mvcc.durable);
    const nowMs = this.#clock.monotonicMs();
    if (!hasUnrecordedCheckpoint && nowMs - this.#checkpointAtMs < checkpointEveryMs) return;
    this.#isSaving = true;
    this.#replayBytes = 0;
    this.#logger.info("triggering snapshot", {
      "local-member-applied-index": index,
      "local-member-snapshot-index": this.#snapshotIndex,
    });
    if (hasUnrecordedCheckpoint) return this.#writeSnapshotRecord();
    this.#checkpointAtMs = nowMs;
    this.#dependencies.state.mvcc.checkpoint().then(
      () => this.#writeSnapshotRecord(),
      (error: unknown) => {
        this.#isSaving = false;
        if (this.#isStopped || isCorruptionError(error)) return; // The store reports its own failures.
        if (isTransient(error)) return; // The log keeps its entries, and a later entry triggers another attempt.
        this.#fatal(toError(error));
      },
    );
  }

  #writeSnapshotRecord(done: () => void = () => {}): void {
    const { wal, state, catchUp } = this.#dependencies;
    const { index, term } = state.mvcc.durable;
    if (this.#isStopped || !this.#mayRecord({ index, term })) {
      this.#isSaving = false;
      return done();
    }
    wal.saveSnapshot(encodeMark({ index, term, confState: this.#dependencies.raft.confState }), () => {
      done();
      this.#isSaving = false;
      if (this.#isStopped || index <= this.#snapshotIndex) return;
      this.#snapshotIndex = index;
      this.#logger.info("saved snapshot to disk", { "snapshot-index": index });
      catchUp.release(index);
    });
  }
}
