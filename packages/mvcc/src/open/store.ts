import {
  assert,
  type LeaseId,
  type LogIndex,
  type Revision,
  type SpanContext,
  type Steps,
  type Term,
  type WaitingSteps,
} from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import type { Backups, CopyJobOptions } from "../jobs/backup.js";
import { type PartitionEdits, Partitions } from "../backend/format/partitions.js";
import { BlockCache } from "../cache/block-cache.js";
import type { BlockFile } from "../cache/block-file.js";
import { BlockPrefetch } from "../jobs/block-prefetch.js";
import { type FailurePolicy, faultOfFailure } from "../backend/failures.js";
import { DatabaseFile } from "../backend/file/database-file.js";
import { isRemoval } from "../backend/file/file-identity.js";
import type { FileGuard } from "../backend/file/file-guard.js";
import { type Backend, type BackendJob, type BackendResult, type BackendSize, inUseBytesOf } from "../backend/jobs.js";
import type { BackendReader } from "../backend/query/reader.js";
import type { Connection } from "../backend/format/schema.js";
import type { Runtime } from "../backend/threads/runtime.js";
import { BackendView } from "../read/backend-view.js";
import { Buckets } from "../write-buffer/buckets.js";
import { type CompactionSettings, Compactions } from "../jobs/compaction.js";
import { Flusher, type FlushSettings } from "../jobs/flusher.js";
import { FormatUpgrade } from "../jobs/format-upgrade.js";
import { ChangeFeed } from "../read-replica/change-feed.js";
import { HashLock } from "../jobs/hash-lock.js";
import { PrefixLedger } from "../jobs/prefix-ledger.js";
import { Scans } from "../jobs/scans.js";
import { WriteBuffer } from "../write-buffer/write-buffer.js";
import type { Memtable, MemtableState } from "../write-buffer/memtable.js";
import { readHistory } from "../read/history.js";
import { IndexSearch } from "../read/history-search.js";
import { type KeyRange, latin1FromBytes, latin1SpanOf } from "../record/key-range.js";
import type {
  Attachment,
  Backup,
  CopyOptions,
  CopyProgram,
  DataFormat,
  EntryId,
  HashKvResult,
  HistoryBatch,
  HistoryLimits,
  HistoryReader,
  HistorySearch,
  HistorySearchLimits,
  LiveBackup,
  MirrorState,
  Mvcc,
  MvccPorts,
  RangeCursor,
  RangeQuery,
  RangeResult,
  RangeTotals,
  RevisionReader,
  ScrubOptions,
  ScrubResult,
  Snapshot,
  StoreCopy,
  KeyVolume,
  StoreSize,
  UsageOptions,
  Write,
  WriteOptions,
  Written,
} from "../mvcc.js";
import { isTransient, MvccError } from "../mvcc-error.js";
import { LiveBackups } from "../jobs/live-backups.js";
import type { FileOwner } from "../owner/file-owner.js";
import { checkReadable, type ReadBounds, readRange } from "../read/range.js";
import { PinnedHistory } from "../read/pinned-history.js";
import { PinnedRevision, type RevisionHost } from "../read/pinned-revision.js";
import { defaultReadMemory } from "../read/read-budget.js";
import { type SnapshotHost, StoreSnapshot, type TracedRange } from "../read/snapshot.js";
import { Cursor } from "../read/range-cursor.js";
import type { ReadPool } from "../read/read-pool.js";
import { ReadView } from "../read/read-view.js";
import { RecentKeys } from "../cache/recent-keys.js";
import { RecordArena } from "../record/record-arena.js";
import { Scheduler } from "../jobs/scheduler.js";
import type { TransactionSpan } from "../jobs/request-spans.js";
import type { MvccTelemetry } from "../jobs/telemetry.js";
import { Defragmentations } from "../jobs/defragmentations.js";
import { UnusedSpaceMeasurements } from "../jobs/unused-space-measurements.js";
import type { UsageQuery, UsageReport } from "../record/usage-tally.js";
import { type Deletions, deletesMany, findDeletions } from "../write/find-deletions.js";
import type { LargeTransactionHost } from "../write/large-transaction.js";
import { LargeWrites } from "../write/large-writes.js";
import { BufferedTransaction, type TransactionHost, type TransactionOutcome } from "../write/write-transaction.js";

/** The dependencies of a `Store`. */
export type StoreDependencies = Readonly<{
  backend: Backend;
  reader: BackendReader;
  readPool: ReadPool;
  /** Opens another connection for the reader. */
  connect: () => Connection;
  /** Keeps other threads from opening the database while the file is replaced. */
  guard: FileGuard;
  runtime: Runtime;
  /** The lock manager, which decides whether a copy, compaction or defragmentation starts or waits. */
  owner: FileOwner;
  telemetry: MvccTelemetry;
  backups: Backups;
  /** Holds the cached blocks that do not fit into memory. */
  blockFile: BlockFile | undefined;
  /** True if the whole file is known to be synced. */
  isSynced: boolean;
  settings: FlushSettings &
    CompactionSettings &
    Readonly<{
      transactionBytes: number;
      blockBytesMax: number;
      recentBytesMax: number;
    }>;
  ports: MvccPorts;
  path: string;
  /** Called when the backend cannot continue. */
  fatal: (error: Error) => void;
}>;

type SnapshotOptions = Parameters<Mvcc["openSnapshot"]>[0];

/** A write buffer above this size indicates a heavy write load. */
const heavyWriteBytes = 1024 * 1024;

/**
 * The store for one database file. It connects the write buffer, the SQLite backend and the background jobs.
 *
 * A transaction appends to the write buffer, and a read merges the buffer with the backend (`ReadView`). The
 * `Scheduler` sends flushes and all other writes to the store thread, one job at a time. This thread's connection stays
 * on one SQLite snapshot, and moves to the next only when a job's result arrives. The key partitions, the caches and
 * the write buffer are updated at the same moment, so a read sees each change exactly once.
 */
export class Store
  implements Omit<Mvcc, "install" | "news" | "replicaLocation">, TransactionHost, LargeTransactionHost, SnapshotHost
{
  readonly writeBuffer: WriteBuffer;
  readonly view: ReadView;
  readonly readPool: ReadPool;
  readonly recent: RecentKeys;
  /** `memory` holds the records of buffered changes. `slab` holds the fields around a long value. */
  readonly memory = new RecordArena();
  readonly slab = new ByteSlab();
  readonly #parts: StoreDependencies;
  /**
   * Consecutive ranges of up to 512 keys with their counts. `#blocks` caches the latest records of each as one block.
   */
  readonly #partitions: Partitions;
  readonly #blocks: BlockCache;
  readonly #blockPrefetch: BlockPrefetch;
  readonly #flusher: Flusher;
  readonly #scheduler: Scheduler;
  readonly #telemetry: MvccTelemetry;
  #transactionSpan: TransactionSpan | undefined;
  readonly #largeWrites: LargeWrites;
  readonly #liveBackups: LiveBackups;
  readonly #compactions: Compactions;
  readonly #spaceMeasurements: UnusedSpaceMeasurements;
  readonly #defragmentations: Defragmentations;
  readonly #scans: Scans;
  readonly #prefixes: PrefixLedger;
  readonly #upgrade: FormatUpgrade;
  readonly #buckets: Buckets;
  /** Encodes the updates for read replicas, which serve ranges in other threads. */
  readonly #changeFeed: ChangeFeed;
  #file: DatabaseFile;
  #oldFileFreed: Promise<void> | undefined;
  #revision: Revision;
  #compacted: Revision | undefined;
  #applied: EntryId;
  #lastRowId: number;
  #size: BackendSize;
  #transaction: BufferedTransaction | undefined;
  #failure: Error | undefined;
  #isClosed = false;
  #isFindingDeletions = false;
  /** The kinds of jobs whose last attempt failed temporarily, with their errors. */
  readonly #failingJobs = new Map<BackendJob["kind"], MvccError>();

  constructor(parts: StoreDependencies) {
    this.#parts = parts;
    this.readPool = parts.readPool;
    this.#file = new DatabaseFile(parts.path, parts.runtime.files);
    const { state, partitions, buckets, size } = parts.backend.opened;
    this.#partitions = new Partitions(partitions);
    this.#revision = state.revision as Revision;
    this.#compacted = state.compactedPlusOne === 0 ? undefined : ((state.compactedPlusOne - 1) as Revision);
    this.#applied = { index: state.appliedIndex as LogIndex, term: state.appliedTerm as Term };
    this.#lastRowId = state.lastRowId;
    this.writeBuffer = new WriteBuffer(this.#memtableState(), { flushBytes: parts.settings.flushBytes, source: this });
    this.#changeFeed = new ChangeFeed(this.writeBuffer);
    this.#size = size;
    this.#buckets = new Buckets(buckets);
    this.#blocks = new BlockCache(
      {
        partitions: this.#partitions,
        reader: parts.reader,
        file: parts.blockFile,
        requestPrefetch:
          parts.blockFile === undefined ? undefined : (partitionIndex) => this.#requestBlockPrefetch(partitionIndex),
      },
      { bytesMax: parts.settings.blockBytesMax, lastRowId: this.#lastRowId },
    );
    this.#blockPrefetch = new BlockPrefetch({
      blocks: this.#blocks,
      isWriting: () => this.writeBuffer.bytes > heavyWriteBytes,
      wakeAfter: (delayMs, run) => this.#scheduler.after(delayMs, run),
    });
    this.recent = new RecentKeys(parts.settings.recentBytesMax);
    const backendParts = {
      reader: parts.reader,
      partitions: this.#partitions,
      blocks: this.#blocks,
      counts: this.writeBuffer.counts,
    };
    const backend = new BackendView(backendParts, { revision: this.#revision, lastRowId: this.#lastRowId });
    this.view = new ReadView({ writeBuffer: this.writeBuffer, recent: this.recent, backend });
    this.#setSize(size);
    this.#telemetry = parts.telemetry;
    this.#telemetry.recordSize(size);
    const listener = {
      flushed: (memtables: readonly Memtable[], result: BackendResult) => this.#onFlushed(memtables, result),
      maintained: (workMs: number) => this.#scheduler.pauseAfter(workMs),
      localChanges: () => this.#prefixes.save(),
    };
    const { settings, ports } = parts;
    this.#flusher = new Flusher(
      {
        writeBuffer: this.writeBuffer,
        settings,
        clock: ports.clock,
        listener,
        telemetry: this.#telemetry,
        wake: () => this.#scheduler.dispatch(),
        isCopying: () => parts.backups.isCopying || this.#liveBackups.isHolding,
        isFileHeld: () => this.#liveBackups.isHolding,
      },
      state,
      parts.isSynced,
    );
    const urgent = () => this.#flusher.nextWork();
    this.#scheduler = new Scheduler(parts.backend, ports, urgent, {
      changed: (result, kind) => this.#onJobDone(result, kind),
      failed: (kind, policy, cause) => this.#onJobFailed(kind, policy, cause),
      // If the caller deleted the files before it closed the store, it does not need the last checkpoint.
      fatal: (cause) =>
        this.#isClosed && isRemoval(cause)
          ? this.fail(new MvccError({ code: "mvcc/closed" }, { cause }))
          : parts.fatal(cause),
    });
    const writing = { host: this, scheduler: this.#scheduler, flusher: this.#flusher, telemetry: this.#telemetry };
    this.#largeWrites = new LargeWrites(writing, settings, ports);
    const { owner } = parts;
    const isAwaited = (revision: number): boolean =>
      this.#compactions.isAwaited(revision) || this.#defragmentations.awaits(revision);
    owner.attach({
      usedBytes: () => (this.#size.pages - this.#size.freePages) * this.#size.pageBytes + this.#size.extremeSavedBytes,
      fileBytes: () => this.size().totalBytes + this.writeBuffer.bytes,
      wake: () => this.#scheduler.dispatch(),
      isAwaited,
    });
    this.#liveBackups = new LiveBackups({
      path: parts.path,
      runtime: parts.runtime,
      file: () => this.#file,
      clock: ports.clock,
      pacing: ports.pacing,
      scheduler: this.#scheduler,
      owner,
      checkpointBytes: settings.checkpointBytes,
      checkFailed: (cause) =>
        this.#reportIfCorrupt(new MvccError(faultOfFailure(parts.path, cause), { cause }), "copy"),
    });
    const finished = state.finishedPlusOne === 0 ? undefined : ((state.finishedPlusOne - 1) as Revision);
    const lock = new HashLock();
    const shared = { scheduler: this.#scheduler, owner, telemetry: this.#telemetry, lock };
    this.#spaceMeasurements = new UnusedSpaceMeasurements(this.#scheduler, () => this.#size);
    const rewriting = {
      ...shared,
      spaceMeasurements: this.#spaceMeasurements,
      path: parts.path,
      guard: parts.guard,
      size: () => this.#size,
    };
    const onFinished = (): void => {
      this.#prefixes.onCompactionFinished();
      if (this.#compactions.finished === this.#compacted) this.#defragmentations.afterCompaction();
    };
    this.#compactions = new Compactions(
      {
        ...rewriting,
        settings,
        ports,
        onFinished,
        chargedBytes: () => this.chargedBytes(),
        isAnyAwaited: () => isAwaited(0),
      },
      { finished, requested: this.#compacted },
    );
    const { logger } = ports;
    this.#defragmentations = new Defragmentations({ ...rewriting, compactions: this.#compactions, logger });
    this.#scans = new Scans({ ...shared, store: this, buckets: this.#buckets, compactions: this.#compactions });
    this.#prefixes = new PrefixLedger({
      ...shared,
      store: this,
      buckets: this.#buckets,
      compactions: this.#compactions,
      scan: (query) => this.#scans.prefixSums(query),
      requestFlush: () => this.#flusher.requestFlush(),
      isOpen: () => this.#failure === undefined && !this.#isClosed,
      logger,
    });
    const upgrading = { owner, size: () => this.#size };
    this.#upgrade = new FormatUpgrade({
      ...upgrading,
      logger,
      converted: () => this.#spaceMeasurements.onRowsRemoved(),
    });
    for (const task of [this.#compactions, this.#blockPrefetch, this.#upgrade]) this.#scheduler.add(task);
    if (size.unusedPages === undefined && finished !== undefined) this.#spaceMeasurements.onRowsRemoved();
  }

  get owner(): FileOwner {
    return this.#parts.owner;
  }

  get prefixes(): PrefixLedger {
    return this.#prefixes;
  }

  get files(): Runtime["files"] {
    return this.#parts.runtime.files;
  }

  temporaryPath(): string {
    return this.#parts.backups.temporaryPath();
  }

  get revision(): Revision {
    return this.#revision;
  }

  get compactedRevision(): Revision | undefined {
    return this.#compacted;
  }

  get applied(): EntryId {
    return this.#applied;
  }

  get flushed(): EntryId {
    return this.#flusher.flushed;
  }

  get durable(): EntryId {
    return this.#flusher.durable;
  }

  get format(): DataFormat {
    return this.#size.format;
  }

  get isConverted(): boolean {
    return this.#size.isConverted;
  }

  get bounds(): ReadBounds {
    return { current: this.#revision, compacted: this.#compacted };
  }

  get lastRowId(): number {
    return this.#lastRowId;
  }

  begin(entry: EntryId, link?: SpanContext): BufferedTransaction {
    this.#checkNext(entry);
    if (link !== undefined) {
      this.writeBuffer.active.link(link);
      this.#transactionSpan = this.#telemetry.requests?.transaction(entry, link);
    }
    this.#transaction = new BufferedTransaction(this, entry);
    return this.#transaction;
  }

  *write(entry: EntryId, writes: readonly Write[], options: WriteOptions = {}): WaitingSteps<Written> {
    let deletions: Deletions | undefined;
    if (writes.some(deletesMany)) {
      deletions = yield* this.#findDeletions(entry, writes);
      if (deletions === undefined) return yield* this.#largeWrites.write(entry, writes, options);
    }
    const transaction = this.begin(entry, options.link);
    let counts: number[] | undefined;
    try {
      counts = transaction.tryWrites(writes, this.#parts.settings.transactionBytes, deletions);
    } finally {
      if (counts === undefined) transaction.abort();
    }
    if (counts !== undefined) return { committed: transaction.commit(), counts };
    return yield* this.#largeWrites.write(entry, writes, options);
  }

  *#findDeletions(entry: EntryId, writes: readonly Write[]): Steps<Deletions | undefined> {
    this.#checkNext(entry);
    this.#isFindingDeletions = true;
    try {
      return yield* findDeletions(this.view, writes, this.#parts.settings.transactionBytes, () => {
        if (this.#isClosed) throw this.#failure ?? new MvccError({ code: "mvcc/closed" });
      });
    } finally {
      this.#isFindingDeletions = false;
    }
  }

  finishLargeTransaction(outcome: TransactionOutcome, edits: readonly PartitionEdits[]): void {
    const { entry, revision, lastRowId } = outcome;
    for (const part of edits) this.#applyPartitionEdits(part, lastRowId);
    this.#changeFeed.forgetFlushes();
    this.recent.clear(lastRowId);
    this.writeBuffer.counts.restart(revision);
    this.view.backend.revision = this.#revision = revision;
    this.view.backend.lastRowId = this.#lastRowId = lastRowId;
    for (const change of outcome.bucketChanges) this.#buckets.apply(change, entry.index);
    this.#flusher.onWrittenDirectly(entry, lastRowId);
    this.#setApplied(entry);
    this.#prefixes.commitStaged();
  }

  prefetch(keys: Iterable<Uint8Array>): void {
    this.readPool.prefetch(keys);
  }

  markApplied(entry: EntryId): void {
    this.#checkNext(entry);
    this.#setApplied(entry);
  }

  /** Ends the open transaction, and makes its outcome visible. Undefined means that it was aborted. */
  finish(outcome: TransactionOutcome | undefined): void {
    this.#transaction = undefined;
    const parent = this.#transactionSpan?.parent;
    if (this.#transactionSpan !== undefined) {
      this.#transactionSpan.end(outcome);
      this.#transactionSpan = undefined;
    }
    if (outcome === undefined) return;
    const { changes, bucketChanges } = outcome;
    this.#revision = outcome.revision;
    this.#lastRowId = outcome.lastRowId;
    this.#prefixes.add(changes, { isStaged: false });
    if (outcome.compact !== undefined) {
      this.#compacted = outcome.compact;
      this.#prefixes.onCompactionApplied();
      this.writeBuffer.active.compactions.push({ ...this.#compactions.request(outcome.compact), parent });
      this.#flusher.onCompactionApplied(outcome.entry.index);
    }
    for (const change of bucketChanges) {
      this.#buckets.apply(change, outcome.entry.index);
      this.writeBuffer.active.changeBucket(change);
    }
    let puts = 0;
    for (const change of changes) if (change.kind === "put") puts++;
    this.#telemetry.countChanges(puts, changes.length - puts);
    this.#setApplied(outcome.entry);
  }

  range(query: RangeQuery, parent?: SpanContext): RangeResult {
    if (parent !== undefined && this.#telemetry.requests !== undefined) {
      return this.#telemetry.requests.range(this, query, parent);
    }
    if (query.revision !== undefined) checkReadable(query.revision, this.bounds);
    return readRange(this.view, query, this.#readRevision(query.revision), this.#revision);
  }

  openRange(query: RangeQuery, parent?: SpanContext): RangeCursor {
    if (parent !== undefined && this.#telemetry.requests !== undefined) {
      return this.#telemetry.requests.openRange(this, query, parent);
    }
    return new Cursor(this.openSnapshot({ oldest: query.revision }), query.range, () => this.#checkReplaced());
  }

  openSnapshot({ oldest = this.#revision, memory = defaultReadMemory }: SnapshotOptions = {}): Snapshot {
    const { bounds } = this;
    checkReadable(oldest, bounds);
    return new StoreSnapshot(
      this,
      bounds,
      { oldest, release: this.#parts.owner.hold({ kind: "reader", revision: oldest }) },
      memory,
    );
  }

  readAt(revision: Revision): Revision | undefined {
    this.#checkReplaced();
    return this.#readRevision(revision);
  }

  traced(range: TracedRange, query: RangeQuery, parent: SpanContext): Steps<RangeTotals> {
    return this.#telemetry.requests?.steps(range, query, parent) ?? range.read(() => {});
  }

  openRevision(revision: Revision): RevisionReader {
    checkReadable(revision, this.bounds);
    return new PinnedRevision(this.#revisionHost(), revision, revision > (this.#compacted ?? 1));
  }

  openHistory(): HistoryReader {
    return new PinnedHistory(this.#revisionHost(), () => this.#revision);
  }

  #revisionHost(): RevisionHost {
    const { view, writeBuffer } = this;
    const pin = (oldest: Revision) => this.#parts.owner.hold({ kind: "reader", revision: oldest });
    return { view, writeBuffer, reader: this.#parts.reader, source: this, pin, check: () => this.#checkReplaced() };
  }

  leasedKeys(lease: LeaseId, from?: Uint8Array): Iterable<Uint8Array> {
    return this.view.leasedKeys(lease, from === undefined ? "" : latin1FromBytes(from));
  }

  keyVolume(selection: KeyRange | LeaseId): KeyVolume {
    return typeof selection === "bigint" ? this.view.leaseVolume(selection) : this.view.volume(latin1SpanOf(selection));
  }

  count(range: KeyRange, revision?: Revision): number {
    return this.range({ range, revision, countOnly: true }).count;
  }

  history(from: Revision, limits: HistoryLimits): HistoryBatch {
    return readHistory({ ...this.#revisionHost(), bounds: this.bounds }, from, limits);
  }

  searchHistory(range: KeyRange, from: Revision, limits: HistorySearchLimits): HistorySearch {
    const bounds = (): ReadBounds => {
      this.#checkReplaced();
      return this.bounds;
    };
    return new IndexSearch({ ...this.#revisionHost(), bounds }, latin1SpanOf(range), from, limits);
  }

  recordAt(key: Uint8Array, revision: Revision): Uint8Array | undefined {
    if (revision < 1 || (this.#compacted !== undefined && revision < this.#compacted)) return undefined;
    return this.view.recordAt(key, latin1FromBytes(key), revision);
  }

  recordInRow(key: Uint8Array, rowId: number): Uint8Array | undefined {
    if (rowId > this.#lastRowId) return undefined;
    const inMemory = this.recent.supersededRecord(rowId) ?? this.writeBuffer.change(rowId)?.record;
    return inMemory ?? this.#parts.reader.recordOf(key, rowId);
  }

  /**
   * The update for a read replica that has reached the state `seen`. @param file the generation of this database file.
   */
  news(seen: MirrorState, file: number): Uint8Array[] {
    const { averageRecordBytes, lastRowId: flushedRowId } = this.view.backend;
    const [revision, compacted, lastRowId] = [this.#revision, this.#compacted, this.#lastRowId];
    return this.#changeFeed.updateSince(seen, {
      file,
      revision,
      compacted,
      lastRowId,
      flushedRowId,
      averageRecordBytes,
    });
  }

  hashKv(revision: Revision | undefined, parent?: SpanContext): Promise<HashKvResult> {
    return this.#scans.hashKv(revision, parent);
  }

  hash(parent?: SpanContext): Promise<number> {
    return this.#scans.hash(parent);
  }

  async whenCompacted(): Promise<void> {
    const compacted = this.#compacted;
    if (compacted === this.#compactions.finished) return this.#spaceMeasurements.whenIdle();
    await this.flush();
    await this.#compactions.whenFinished(compacted);
  }

  size(): StoreSize {
    return { totalBytes: this.#size.pages * this.#size.pageBytes, inUseBytes: inUseBytesOf(this.#size) };
  }

  uncompressedBytes(): number {
    return this.size().inUseBytes + this.#size.savedBytes;
  }

  chargedBytes(): number {
    const { totalBytes, inUseBytes } = this.size();
    return Math.max(totalBytes, inUseBytes + this.#size.extremeSavedBytes);
  }

  keyCount(): number {
    return this.count({ kind: "span", start: new Uint8Array(0), end: undefined });
  }

  writeBufferBytes(): number {
    return this.writeBuffer.bytes;
  }

  /** The "head" is the write buffer. */
  isHeadFull(): boolean {
    return this.#flusher.isHeadFull;
  }

  isDiskFull(): boolean {
    return (
      this.#failingJobs.size > 0 && [...this.#failingJobs.values()].some(({ fault }) => fault.code === "mvcc/no-space")
    );
  }

  onHeadDrained(run: () => void): void {
    this.#flusher.onHeadDrained(run);
  }

  attachments(): Iterable<Attachment> {
    assert(this.applied.index === this.flushed.index, "attachments are read before anything is applied");
    return this.#parts.reader.attachments();
  }

  bucket(name: string): ReadonlyMap<string, Uint8Array> {
    return this.#buckets.get(name);
  }

  bucketUnchangedSince(name: string): LogIndex {
    return this.#buckets.changedAt(name) ?? (this.#parts.backend.opened.state.appliedIndex as LogIndex);
  }

  flush(): Promise<void> {
    return this.#request(() => this.#flusher.whenFlushed(this.#applied.index));
  }

  checkpoint(): Promise<void> {
    return this.#request(() => this.#flusher.whenDurable(this.#applied.index));
  }

  /** Registers a waiter through `begin`, and wakes the scheduler so that the awaited work starts. */
  #request(begin: () => Promise<void>): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    const done = begin();
    this.#scheduler.dispatch();
    return done;
  }

  async backup(signal?: AbortSignal, options?: CopyOptions): Promise<Backup> {
    await this.flush();
    const { mayWait, purpose = mayWait === true ? "client" : "peer", client } = options ?? {};
    return this.#backups.make({
      ...this.#copyOptions(signal, client),
      purpose,
      bytes: this.size().inUseBytes + this.writeBuffer.bytes,
    });
  }

  async liveBackup(): Promise<LiveBackup | undefined> {
    await this.flush();
    if (this.#failure !== undefined) throw this.#failure;
    return this.#liveBackups.open(this.#size);
  }

  /**
   * A live backup, which sends the database file itself, or else a copy. A copy is slower, but it survives any write
   * rate and link speed, and its failure reports a corrupt database.
   * @param options `isVerifiedFirst`: no byte may leave before the verification has ended.
   */
  async backupForPeer(
    signal: AbortSignal,
    { isVerifiedFirst }: { isVerifiedFirst: boolean },
  ): Promise<Backup | LiveBackup> {
    const live = this.#liveBackups.takeLastUnfinished() ? undefined : await this.liveBackup();
    try {
      if (isVerifiedFirst) await live?.verified;
      if (live !== undefined) return live;
    } catch (error) {
      this.#parts.ports.logger.warn("cannot send the database file itself; making a copy", { error: String(error) });
    }
    return this.backup(signal);
  }

  checkSpaceForPeer(): Promise<void> {
    return this.owner.checkSpaceForPeer(this.size().inUseBytes + this.writeBuffer.bytes);
  }

  /** The member is about to stop, and its last checkpoint must not wait for a transfer. */
  releaseFile(): void {
    void this.#liveBackups.close(new MvccError({ code: "mvcc/closed" }));
  }

  async copy(program: CopyProgram, signal?: AbortSignal, client?: string): Promise<StoreCopy> {
    await this.flush();
    return this.#backups.copy(program, this.#copyOptions(signal, client));
  }

  async stream(program: CopyProgram, signal?: AbortSignal, client?: string): Promise<StoreCopy> {
    await this.flush();
    return this.#backups.stream(program, this.#copyOptions(signal, client));
  }

  async scrub(options: ScrubOptions = {}): Promise<ScrubResult> {
    return this.#backups.scrub(options, () => this.#scheduler.afterRunningJob());
  }

  async usage(query: UsageQuery, options: UsageOptions = {}): Promise<UsageReport> {
    await this.flush().catch((error: unknown) => {
      // On a full disk, the report describes what has reached the file.
      if (!isTransient(error)) throw error;
    });
    if (this.#failure !== undefined) throw this.#failure;
    return this.#scans.usage(query, this.view.backend.revision, options);
  }

  upgradeFormat(): Promise<void> {
    return this.#request(() => this.#upgrade.request());
  }

  async defragment(parent?: SpanContext): Promise<void> {
    const compacted = this.#compacted;
    const endWait = this.#telemetry.startWait(parent);
    try {
      await this.flush();
      if (this.#failure !== undefined) throw this.#failure;
      await this.#defragmentations.request(compacted, parent, endWait);
    } finally {
      endWait();
    }
    await this.#oldFileFreed?.finally(this.#telemetry.startWait(parent));
  }

  /** @see MvccOptions.preloadBytes */
  preload(bytesMax: number): void {
    void this.#file.preload({ fileBytes: this.size().totalBytes, bytesMax });
    this.readPool.setPreload(this.#file.preloading);
  }

  evictCaches(): void {
    this.#blocks.clear();
    this.recent.trim(0);
    this.releasePages();
    if (!this.owner.hasSpareThread()) this.readPool.endThreads();
  }

  cacheUse(): ReturnType<Mvcc["cacheUse"]> {
    const blockBytes = this.#blocks.bytes + this.#blocks.largeBytes;
    return { blockBytes, blockIndexBytes: this.#parts.blockFile?.indexBytes ?? 0, recentBytes: this.recent.bytes };
  }

  releasePages(): void {
    if (this.#failure !== undefined) return;
    this.writeBuffer.releaseMemory();
    this.recent.shrink();
    this.#parts.reader.releasePages();
    this.#scheduler.add({ nextJob: () => ({ kind: "release-pages" }), handleResult: () => true, fail: () => {} });
  }

  /** Stops all writing after a fatal error, and rejects all waiting operations. */
  fail(error: Error): void {
    this.#failure = error;
    this.#scheduler.fail(error);
    void this.#stopWork(error);
    this.owner.attach(undefined);
  }

  /**
   * Stops all writing and rejects waiting operations with `error`. Reads work until `release`. Resolves when no job
   * uses the file.
   */
  async retire(error: MvccError): Promise<void> {
    assert(this.#transaction === undefined, "no transaction is open when the store is replaced");
    if (this.#failure !== undefined) throw this.#failure;
    this.#failure = error;
    await this.#stopWork(error);
    await this.#parts.backend.close();
  }

  #stopWork(error: Error): Promise<unknown> {
    this.#largeWrites.fail(error);
    this.#flusher.fail(error);
    this.#scheduler.failTasks(error);
    const isIdle = this.#scheduler.stop();
    return Promise.all([
      isIdle,
      this.#parts.backups.stop(error),
      this.readPool.close(),
      this.#liveBackups.close(error),
    ]);
  }

  /** Closes the file after `retire`. @returns the callbacks that still wait for the write buffer to drain. */
  release(): (() => void)[] {
    this.#isClosed = true;
    this.#blocks.close();
    this.#parts.reader.close();
    void this.#file.close();
    return this.#flusher.takeDrainWaiters();
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    const closed = new MvccError({ code: "mvcc/closed" });
    this.#largeWrites.fail(closed);
    // The read transactions of backups would block the last checkpoint.
    const isReleased = Promise.all([this.#liveBackups.close(closed), this.#parts.backups.stop(closed)]);
    try {
      if (this.#failure === undefined) await this.checkpoint();
    } catch (error) {
      // Changes that cannot be written now are in the caller's log, which is replayed at the next start.
      if (!isTransient(error) && (error as MvccError).fault?.code !== "mvcc/closed") throw error;
    }
    this.#failure ??= closed;
    this.#flusher.stop();
    const isIdle = this.#scheduler.stop();
    this.#scheduler.failTasks(this.#failure);
    await Promise.all([isIdle, isReleased, this.readPool.close()]);
    this.#parts.owner.attach(undefined);
    this.#blocks.close();
    // A writer that closes last checkpoints and removes SQLite's log. After a failed sync, only that log has the
    // pages that an incomplete checkpoint has copied, and a second sync would report success.
    if (this.#failure === closed) this.#parts.reader.close();
    await this.#parts.backend.close();
    this.#parts.reader.close();
    await this.#file.close();
  }

  /** @throws once the store has begun to stop. */
  get #backups(): Backups {
    if (this.#failure !== undefined || this.#isClosed) throw this.#failure ?? new MvccError({ code: "mvcc/closed" });
    return this.#parts.backups;
  }

  /** The size estimate assumes a format like etcd's, which is not compressed and leaves part of each page empty. */
  #copyOptions(signal: AbortSignal | undefined, client: string | undefined): CopyJobOptions {
    const bytes = 1.25 * (this.uncompressedBytes() + this.writeBuffer.bytes);
    return { purpose: "client", client, bytes, signal, afterRunningJob: () => this.#scheduler.afterRunningJob() };
  }

  /** Prefetches only for a store that exceeds the block cache. Ordinary reads soon cache a smaller one. */
  #requestBlockPrefetch(at: number): void {
    if (this.uncompressedBytes() > this.#parts.settings.blockBytesMax) this.#blockPrefetch.request(at);
  }

  /**
   * Undefined selects the faster read of the newest state. During a transaction that state is uncommitted, so readers
   * get the store's revision.
   */
  #readRevision(requested: Revision | undefined): Revision | undefined {
    if (this.#transaction === undefined) return requested === this.#revision ? undefined : requested;
    return requested ?? this.#revision;
  }

  #checkReplaced(): void {
    if (this.#isClosed && this.#failure !== undefined) throw this.#failure;
  }

  /** Asserts that `entry` may be applied now. */
  #checkNext(entry: EntryId): void {
    assert(
      this.#transaction === undefined && !this.#largeWrites.isBusy && !this.#isFindingDeletions,
      "one transaction at a time",
    );
    assert(entry.index > this.#applied.index, "entries are applied in order, each once");
  }

  #setApplied(entry: EntryId): void {
    this.#applied = entry;
    this.writeBuffer.active.state = this.#memtableState();
    if (this.#flusher.onApplied()) this.#scheduler.dispatch();
  }

  #memtableState(): MemtableState {
    return { applied: this.#applied, revision: this.#revision, compacted: this.#compacted, lastRowId: this.#lastRowId };
  }

  #onFlushed(memtables: readonly Memtable[], result: BackendResult): void {
    assert(result.partitionEdits !== undefined, "a flush says what it did to the fences");
    const { lastRowId, revision } = (memtables[memtables.length - 1] as Memtable).state;
    this.#changeFeed.recordFlush({
      fromRowId: this.view.backend.lastRowId,
      lastRowId,
      revision,
      partitionEdits: result.partitionEdits,
    });
    this.#applyPartitionEdits(result.partitionEdits, lastRowId);
    for (const memtable of memtables) {
      this.view.backend.revision = memtable.state.revision;
      this.view.backend.lastRowId = memtable.state.lastRowId;
      this.#compactions.start(memtable.compactions);
    }
    this.recent.trim();
  }

  #applyPartitionEdits(edits: PartitionEdits, lastRowId: number): void {
    this.#blocks.apply(edits, lastRowId);
    this.#partitions.apply(edits);
    if (edits.splices.length > 0) this.#blockPrefetch.clearRequests();
  }

  /**
   * Handles a failed job. A temporary failure is logged once per outage, and rejects the callers that wait for a flush.
   */
  #onJobFailed(kind: BackendJob["kind"], policy: FailurePolicy, cause: Error): MvccError {
    const { path, ports } = this.#parts;
    const error = new MvccError(faultOfFailure(path, cause), { cause });
    this.#reportIfCorrupt(error, kind);
    if (policy !== "again") return error;
    if (this.#failingJobs.size === 0) {
      ports.logger.warn("the database cannot be written; trying again", { path, job: kind, error: cause.message });
    }
    this.#failingJobs.set(kind, error);
    void this.#liveBackups.stop(error);
    if (kind === "compact" && error.fault.code === "mvcc/no-space") this.#flusher.onLogFull();
    if (error.fault.code === "mvcc/no-space") this.#defragmentations.onDiskFull();
    this.#flusher.rejectWaiters(error);
    return error;
  }

  #reportIfCorrupt(error: MvccError, job: BackendJob["kind"] | "copy"): void {
    if (error.fault.code !== "mvcc/corrupt") return;
    const { path, ports } = this.#parts;
    if (ports.damaged !== undefined) ports.damaged(error);
    else ports.logger.error("the database is corrupt", { path, job, error: error.fault.reason });
  }

  /**
   * Handles a finished job. The reader moves to a new SQLite snapshot each time, so that it never blocks a checkpoint.
   */
  #onJobDone(result: BackendResult, kind: BackendJob["kind"]): void {
    if (this.#failingJobs.delete(kind) && this.#failingJobs.size === 0) {
      this.#parts.ports.logger.info("the database is written again", { path: this.#parts.path });
    }
    this.#setSize(result.size);
    this.#telemetry.countJob(result, kind);
    this.#liveBackups.onSizeChanged(result.size);
    this.#flusher.onSizeChanged(result.size, kind);
    if (result.isShortOfSpace === true) this.#flusher.onLogFull();
    if (result.rewrite?.kind === "copied") this.#file.hold();
    if (result.rewrite?.kind === "complete") this.#reconnect();
    else this.#parts.reader.refresh();
    if (result.rewrite?.kind === "failed") this.#reportIfCorrupt(new MvccError(result.rewrite.fault), kind);
  }

  #reconnect(): void {
    this.readPool.endThreads();
    try {
      this.#parts.reader.reconnect(this.#parts.connect());
    } catch (error) {
      this.#parts.fatal(error as Error);
    }
    this.#oldFileFreed = this.#file.close(this.#parts.ports);
    this.#file = new DatabaseFile(this.#parts.path, this.#parts.runtime.files);
  }

  #setSize(size: BackendSize): void {
    this.#size = size;
    this.readPool.storeBytes = this.uncompressedBytes();
    this.view.backend.averageRecordBytes = this.uncompressedBytes() / Math.max(size.historyRows, 1);
  }
}
