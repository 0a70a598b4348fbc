import { assert, type Clock, type LogIndex, type Term, type Timer } from "@quorate/common";
import type { BackendJob, BackendResult, BackendSize, BackendState } from "../backend/jobs.js";
import type { Work } from "./scheduler.js";
import type { WriteBuffer } from "../write-buffer/write-buffer.js";
import type { Memtable } from "../write-buffer/memtable.js";
import type { BucketChange, EntryId } from "../mvcc.js";
import { PeriodicCheckpoint } from "./periodic-checkpoint.js";
import type { MvccTelemetry } from "./telemetry.js";

/** When to flush and to checkpoint. */
export type FlushSettings = Readonly<{
  /** The limit on the write buffer, which option and method names call the "head". */
  headBytesMax: number;
  flushBytes: number;
  flushDelayMs: number;
  checkpointBytes: number;
  checkpointIntervalMs: number | undefined;
  /** Whether writes go to the disk in small steps, ahead of the syncs of a checkpoint. */
  writesBack: boolean;
}>;

/** The flusher's callbacks into the store. */
export interface FlushListener {
  /** Called when the backend has committed these memtables, before they leave the write buffer. */
  flushed(memtables: readonly Memtable[], result: BackendResult): void;
  /** Called after a checkpoint that wrote the pages of maintenance work (a compaction or a format conversion). */
  maintained(workMs: number): void;
  /** The rows that each flush adds, which describe the file and belong to no entry. */
  localChanges(): BucketChange[];
}

type Waiter = Readonly<{ index: LogIndex; resolve: () => void; reject: (error: Error) => void }>;

/** Changes are flushed once none has arrived for this long, because changes that are flushed together share pages. */
const quietMs = 100;
/** The delay before retrying a checkpoint that a reader of an older snapshot, such as a backup, has blocked. */
const checkpointRetryMs = 50;
/** Maintenance is checkpointed in small steps, because the syncs of the Raft WAL wait for the same disk meanwhile. */
const maintenanceCheckpointBytes = 8 * 1024 * 1024;
/** SQLite's log is written back whenever it has grown by this much. */
const logWriteBackBytes = 2 * 1024 * 1024;
/** A smaller checkpoint needs no write-back: its pages are few even if no two are adjacent. */
const checkpointWriteBackBytes = 256 * 1024;

/**
 * Decides when to flush the write buffer and when to checkpoint, and tracks the callers that wait for either.
 *
 * A flush commits changes to SQLite's log without a sync, so they survive a process crash. A checkpoint syncs, so they
 * survive a power failure and the caller may truncate its own log. Flushes are delayed because larger ones write fewer
 * pages per change. A write-back sends dirty pages to the disk in small steps, so that a checkpoint's sync does not
 * stall the disk.
 */
export class Flusher {
  readonly #writeBuffer: WriteBuffer;
  readonly #settings: FlushSettings;
  readonly #clock: Clock;
  readonly #listener: FlushListener;
  readonly #telemetry: MvccTelemetry;
  /** Makes the scheduler call `nextWork`. */
  readonly #wake: () => void;
  readonly #isFileHeld: () => boolean;
  readonly #periodic: PeriodicCheckpoint;
  #state: { flushed: EntryId; durable: EntryId; lastRowId: number };
  #timer: Timer | undefined;
  /** True once the flush delay of the buffered changes has passed. */
  #isDue = false;
  /** True if a flush is needed for the sake of `localChanges` alone. */
  #isRequested = false;
  /** The log index of the last applied compaction. */
  #compactionIndex = 0;
  #wantsCheckpoint = false;
  #awaitsCheckpointRetry = false;
  /** True if maintenance has written since the last checkpoint. The next checkpoint is then paced as maintenance. */
  #isMaintaining = false;
  #logBytes = 0;
  /** The size of SQLite's log after the last write-back of any kind, and after the last one before a checkpoint. */
  readonly #writtenBack = { log: 0, database: 0 };
  /** True if the write-back before the next checkpoint has run. */
  #isCheckpointPrepared = false;
  /** The duration of that write-back, which counts as part of its checkpoint. */
  #preparingMs = 0;
  #flushWaiters: Waiter[] = [];
  #durableWaiters: Waiter[] = [];
  #drainWaiters: (() => void)[] = [];
  #emptyWaiter: (() => void) | undefined;

  /** @param isSynced true if the database file is complete and synced, with nothing pending in SQLite's log. */
  constructor(
    parts: {
      writeBuffer: WriteBuffer;
      settings: FlushSettings;
      clock: Clock;
      listener: FlushListener;
      telemetry: MvccTelemetry;
      wake: () => void;
      isCopying: () => boolean;
      /** Whether a backup is sending the database file itself, so that a checkpoint could write nothing now. */
      isFileHeld: () => boolean;
    },
    state: BackendState,
    isSynced: boolean,
  ) {
    this.#writeBuffer = parts.writeBuffer;
    this.#settings = parts.settings;
    this.#clock = parts.clock;
    this.#listener = parts.listener;
    this.#telemetry = parts.telemetry;
    this.#wake = parts.wake;
    this.#isFileHeld = parts.isFileHeld;
    this.#periodic = new PeriodicCheckpoint(parts.settings.checkpointIntervalMs, parts);
    const flushed = { index: state.appliedIndex as LogIndex, term: state.appliedTerm as Term };
    // After a crash, the state may be only in SQLite's unsynced log. The first checkpoint makes it durable.
    const durable = isSynced ? flushed : { index: 0 as LogIndex, term: 0 as Term };
    this.#state = { flushed, durable, lastRowId: state.lastRowId };
    this.#wantsCheckpoint = !isSynced && state.appliedIndex > 0;
  }

  get flushed(): EntryId {
    return this.#state.flushed;
  }

  get durable(): EntryId {
    return this.#state.durable;
  }

  get isHeadFull(): boolean {
    return this.#writeBuffer.bytes >= this.#settings.headBytesMax;
  }

  onHeadDrained(run: () => void): void {
    if (this.#isDrained()) run();
    else this.#drainWaiters.push(run);
  }

  /**
   * Flushes until the write buffer is empty, with as many retries as necessary, and then calls `run`.
   * Undefined cancels the wait.
   */
  onWriteBufferEmpty(run: (() => void) | undefined): void {
    this.#emptyWaiter = run;
  }

  /** Called when a large transaction has written an entry directly to the backend, while the write buffer was empty. */
  onWrittenDirectly(entry: EntryId, lastRowId: number): void {
    this.#state = { ...this.#state, flushed: entry, lastRowId };
    this.#flushWaiters = settle(this.#flushWaiters, entry.index);
    this.#periodic.flushed();
  }

  /** Called after each applied entry. @returns true if a flush is due now; otherwise a timer triggers it later. */
  onApplied(): boolean {
    this.#writeBuffer.sealIfFull();
    if (this.#writeBuffer.bytes >= this.#settings.flushBytes) return true;
    if (this.#timer === undefined && !this.#isDue && !this.#writeBuffer.isEmpty)
      this.#waitForQuiet(this.#settings.flushDelayMs);
    return false;
  }

  /**
   * A compaction begins once it is flushed. That flush is immediate, because members return different hashes until all
   * have begun.
   */
  onCompactionApplied(index: LogIndex): void {
    this.#compactionIndex = index;
    this.#cancelTimer();
    this.#waitForQuiet(0);
  }

  requestFlush(): void {
    this.#isRequested = true;
    this.#wake();
  }

  #waitForQuiet(longestMs: number, waitedMs = 0): void {
    const { bytes } = this.#writeBuffer;
    // Soon after a checkpoint, changes wait for the flush before the next one. Each further flush would write the same
    // index pages again, and a steady light load has many pauses.
    const { isRecent } = this.#periodic;
    const delayMs = isRecent ? longestMs : Math.min(quietMs, longestMs);
    if (isRecent) this.#periodic.schedule();
    this.#timer = this.#clock.after(delayMs, () => {
      this.#timer = undefined;
      // After an idle time no checkpoint is scheduled, and the database file may still lag by only one interval.
      const isLate = waitedMs + delayMs >= (this.#settings.checkpointIntervalMs ?? Number.POSITIVE_INFINITY);
      if (this.#writeBuffer.bytes !== bytes && longestMs > delayMs && !isLate)
        return this.#waitForQuiet(longestMs - delayMs, waitedMs + delayMs);
      // Another flush may have taken everything. Then the next change has to start a timer of its own.
      this.#isDue = !this.#writeBuffer.isEmpty;
      this.#wake();
    });
  }

  /** Tracks the size of SQLite's log after each job, because compaction and conversion fill it too. */
  onSizeChanged(size: BackendSize, kind: BackendJob["kind"]): void {
    this.#logBytes = size.walBytes;
    this.#writtenBack.log = Math.min(this.#writtenBack.log, size.walBytes);
    this.#writtenBack.database = Math.min(this.#writtenBack.database, size.walBytes);
    const isMaintenance = kind === "compact" || kind === "convert";
    this.#isMaintaining ||= isMaintenance;
    const bytesMax = Math.min(
      this.#settings.checkpointBytes,
      isMaintenance ? maintenanceCheckpointBytes : Number.POSITIVE_INFINITY,
    );
    if (size.walBytes >= bytesMax) this.#wantsCheckpoint = true;
  }

  /** A compaction has little or no space for SQLite's log. After a checkpoint, the log is reused from its start. */
  onLogFull(): void {
    this.#wantsCheckpoint = true;
  }

  whenFlushed(index: LogIndex): Promise<void> {
    if (this.flushed.index >= index) return Promise.resolve();
    return new Promise((resolve, reject) => this.#flushWaiters.push({ index, resolve, reject }));
  }

  whenDurable(index: LogIndex): Promise<void> {
    if (this.durable.index >= index) return Promise.resolve();
    return new Promise((resolve, reject) => this.#durableWaiters.push({ index, resolve, reject }));
  }

  /** The next flush or checkpoint, if there is a reason for one. */
  nextWork(): Work | undefined {
    const isRequested = this.#wantsCheckpoint || (this.#durableWaiters.length > 0 && !this.#needsFlush());
    if (isRequested && !this.#awaitsCheckpointRetry && !this.#isFileHeld())
      return this.#checkpoint({ isRequired: true });
    if (this.#periodic.next === "flush" && this.#writeBuffer.isEmpty) this.#periodic.flushed();
    if (this.#periodic.next === "checkpoint") return this.#checkpoint({ isRequired: false });
    if (this.#periodic.next === "flush" || this.#needsFlush()) return this.#flush();
    return this.#needsLogWriteBack ? this.#writeBack({ isBeforeCheckpoint: false }) : undefined;
  }

  /** Stops for good, and rejects all waiters. */
  fail(error: Error): void {
    this.stop();
    this.rejectWaiters(error);
  }

  /** Rejects all waiters because of a temporary failure. The buffered changes remain, and are flushed later. */
  rejectWaiters(error: Error): void {
    for (const waiter of [...this.#flushWaiters, ...this.#durableWaiters]) waiter.reject(error);
    this.#flushWaiters = [];
    this.#durableWaiters = [];
  }

  /**
   * Removes and returns the callbacks that wait for the write buffer to drain, because this store is being replaced.
   */
  takeDrainWaiters(): (() => void)[] {
    return this.#drainWaiters.splice(0);
  }

  stop(): void {
    this.#periodic.stop();
    this.#cancelTimer();
  }

  #cancelTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  get #needsLogWriteBack(): boolean {
    return this.#settings.writesBack && this.#logBytes - this.#writtenBack.log >= logWriteBackBytes;
  }

  #needsFlush(): boolean {
    const waits = (waiter: Waiter): boolean => waiter.index > this.flushed.index;
    if (this.#isRequested || this.#flushWaiters.some(waits) || this.#durableWaiters.some(waits)) return true;
    if (this.#writeBuffer.isEmpty) return false;
    if (this.flushed.index < this.#compactionIndex) return true;
    return this.#isDue || this.#emptyWaiter !== undefined || this.#writeBuffer.bytes >= this.#settings.flushBytes;
  }

  #flush(): Work {
    if (this.#periodic.next === "flush") this.#cancelTimer();
    this.#isRequested = false;
    const memtables = this.#writeBuffer.selectForFlush();
    const last = memtables[memtables.length - 1] as Memtable;
    const { applied, revision, compacted, lastRowId } = last.state;
    const changes = memtables.reduce((sum, memtable) => sum + memtable.versions.length, 0);
    assert(this.#state.lastRowId + changes === lastRowId, "changes are numbered without gaps");
    const batches = memtables.map((memtable) => memtable.encodeBatch());
    const bytes = batches.reduce((sum, run) => sum + run.length, 0);
    const job: BackendJob = {
      kind: "flush",
      writesBack: this.#settings.writesBack,
      batches,
      bucketChanges: [...memtables.flatMap((memtable) => memtable.bucketChanges), ...this.#listener.localChanges()],
      state: {
        appliedIndex: applied.index,
        appliedTerm: applied.term,
        revision,
        compactedPlusOne: compacted === undefined ? 0 : compacted + 1,
        lastRowId,
      },
    };
    const attributes = { "mvcc.revision": revision, "mvcc.changes": changes, "mvcc.run.bytes": bytes };
    const links = memtables.flatMap((memtable) => memtable.links);
    const span = this.#telemetry.start("mvcc.flush", attributes, { links });
    const done = (result: BackendResult): void => {
      this.#telemetry.end(span, result);
      this.#telemetry.countFlush(result, { changes, bytes });
      this.#state = { ...this.#state, flushed: applied, lastRowId };
      this.#listener.flushed(memtables, result);
      this.#writeBuffer.dropOldest(memtables, result.batches ?? []);
      // If the load fills the write buffer, flush again at once instead of leaving the store thread idle.
      this.#isDue = (this.#isDue || this.#drainWaiters.length > 0) && this.#writeBuffer.memtables.length > 1;
      this.#flushWaiters = settle(this.#flushWaiters, applied.index);
      this.#periodic.flushed();
      this.#notifyDrained();
      this.onApplied(); // Schedules the flush of the changes that arrived meanwhile.
      if (this.#writeBuffer.isEmpty) this.#notifyEmpty();
    };
    const failed = (error: Error): void => {
      this.#telemetry.fail(span, error);
      this.#isDue = true;
    };
    return { job, done, failed };
  }

  /** A failed write-back is not retried, because the checkpoint writes the same pages. */
  #writeBack({ isBeforeCheckpoint }: { isBeforeCheckpoint: boolean }): Work {
    const ended = (): void => {
      this.#writtenBack.log = this.#logBytes;
      if (isBeforeCheckpoint) this.#writtenBack.database = this.#logBytes;
      this.#isCheckpointPrepared = isBeforeCheckpoint;
    };
    const done = (result: BackendResult): void => {
      if (isBeforeCheckpoint) this.#preparingMs = result.workMs;
      ended();
    };
    return { job: { kind: "write-back", isBeforeCheckpoint }, done, failed: ended };
  }

  /**
   * @param options `isRequired`: a failed checkpoint is retried before any further flush. A periodic one waits for the
   * next interval.
   */
  #checkpoint({ isRequired }: { isRequired: boolean }): Work {
    const isLarge = this.#logBytes - this.#writtenBack.database >= checkpointWriteBackBytes;
    if (this.#settings.writesBack && isLarge && !this.#isCheckpointPrepared)
      return this.#writeBack({ isBeforeCheckpoint: true });
    const preparingMs = this.#preparingMs;
    this.#isCheckpointPrepared = false;
    this.#preparingMs = 0;
    if (isRequired) this.#wantsCheckpoint = false;
    this.#periodic.checkpointing();
    const { flushed } = this;
    const span = this.#telemetry.start("mvcc.checkpoint", {});
    // The reported duration includes the preceding write-back.
    const done = (own: BackendResult): void => {
      const result = { ...own, workMs: preparingMs + own.workMs };
      this.#telemetry.end(span, result);
      this.#telemetry.countCheckpoint(result);
      if (this.#isMaintaining) this.#listener.maintained(result.workMs);
      this.#isMaintaining = false;
      if (result.isComplete !== true) return isRequired ? this.#retryCheckpointLater() : this.#periodic.schedule();
      this.#state = { ...this.#state, durable: flushed };
      this.#durableWaiters = settle(this.#durableWaiters, flushed.index);
    };
    const failed = (error: Error): void => {
      this.#telemetry.fail(span, error);
      if (isRequired) this.#wantsCheckpoint = true;
      else this.#periodic.schedule();
    };
    return { job: { kind: "checkpoint" }, done, failed };
  }

  /** Retries after a delay, because a reader of an older snapshot has left the checkpoint incomplete. */
  #retryCheckpointLater(): void {
    this.#wantsCheckpoint = true;
    this.#awaitsCheckpointRetry = true;
    this.#clock.after(checkpointRetryMs, () => {
      this.#awaitsCheckpointRetry = false;
      this.#wake();
    });
  }

  #notifyEmpty(): void {
    const run = this.#emptyWaiter;
    this.#emptyWaiter = undefined;
    run?.();
  }

  #isDrained(): boolean {
    return this.#writeBuffer.bytes <= this.#settings.headBytesMax / 2;
  }

  #notifyDrained(): void {
    if (this.#drainWaiters.length === 0 || !this.#isDrained()) return;
    const waiting = this.#drainWaiters;
    this.#drainWaiters = [];
    for (const run of waiting) run();
  }
}

/** Resolves the waiters up to `index`, and returns the others. */
function settle(waiters: readonly Waiter[], index: LogIndex): Waiter[] {
  const left: Waiter[] = [];
  for (const waiter of waiters) {
    if (waiter.index <= index) waiter.resolve();
    else left.push(waiter);
  }
  return left;
}
