import {
  assert,
  type LeaseId,
  type LogIndex,
  type Revision,
  type SpanContext,
  type WaitingSteps,
} from "@quorate/common";
import { holdFiles } from "./body/file/files.js";
import type { Body } from "./body/jobs.js";
import { inspectDatabase, replaceDatabase } from "./offline/inspect-database.js";
import type { KeyRange } from "./record/key-range.js";
import type { UsageQuery, UsageReport } from "./record/usage-tally.js";
import { FileGuard } from "./body/file/file-guard.js";
import type {
  Attachment,
  Backup,
  LiveBackup,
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
  MirrorPlace,
  MirrorState,
  Mvcc,
  RangeCursor,
  RangeQuery,
  RangeResult,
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
  WriteTransaction,
  Written,
} from "./mvcc.js";
import { MvccError } from "./mvcc-error.js";
import type { Store } from "./store.js";

/** How the file at the store's path is opened and replaced. */
export type StoreOpener = Readonly<{
  /** Opens the file as it is then, or takes the body that `replaceInThread` has opened. */
  open(found: { guard: FileGuard; isSynced: boolean; body?: Body }): Store;
  /** Puts another file in its place without blocking the caller. Absent without a store thread. */
  replaceInThread: ((by: string) => Promise<Body>) | undefined;
}>;

/** The owner of a store's file, and what is needed to write temporary files beside it. They outlive `install`. */
export function internalsOf(store: Mvcc): Store["internals"] {
  return (store as ReplaceableStore).internals;
}

/** A store whose file can be replaced by another while those who hold it go on holding it. */
export class ReplaceableStore implements Mvcc {
  readonly #path: string;
  readonly #opener: StoreOpener;
  readonly #guard = new FileGuard();
  #store: Store;
  #installing: Promise<void> | undefined;

  constructor(path: string, opener: StoreOpener) {
    this.#path = path;
    this.#opener = opener;
    this.#store = opener.open({ guard: this.#guard, isSynced: false });
  }

  get internals(): Store["internals"] {
    return this.#store.internals;
  }

  get revision(): Revision {
    return this.#store.revision;
  }

  get compactedRevision(): Revision | undefined {
    return this.#store.compactedRevision;
  }

  get applied(): EntryId {
    return this.#store.applied;
  }

  get flushed(): EntryId {
    return this.#store.flushed;
  }

  get durable(): EntryId {
    return this.#store.durable;
  }

  get format(): DataFormat {
    return this.#store.format;
  }

  get isConverted(): boolean {
    return this.#store.isConverted;
  }

  begin(entry: EntryId, link?: SpanContext): WriteTransaction {
    return this.#store.begin(entry, link);
  }

  write(entry: EntryId, writes: readonly Write[], options?: WriteOptions): WaitingSteps<Written> {
    return this.#store.write(entry, writes, options);
  }

  prefetch(keys: Iterable<Uint8Array>): void {
    this.#store.prefetch(keys);
  }

  markApplied(entry: EntryId): void {
    this.#store.markApplied(entry);
  }

  range(query: RangeQuery, parent?: SpanContext): RangeResult {
    return this.#store.range(query, parent);
  }

  openRange(query: RangeQuery, parent?: SpanContext): RangeCursor {
    return this.#store.openRange(query, parent);
  }

  openSnapshot(options?: Parameters<Mvcc["openSnapshot"]>[0]): Snapshot {
    return this.#store.openSnapshot(options);
  }

  openRevision(revision: Revision): RevisionReader {
    return this.#store.openRevision(revision);
  }

  openHistory(): HistoryReader {
    return this.#store.openHistory();
  }

  leasedKeys(lease: LeaseId, from?: Uint8Array): Iterable<Uint8Array> {
    return this.#store.leasedKeys(lease, from);
  }

  keyVolume(selection: KeyRange | LeaseId): KeyVolume {
    return this.#store.keyVolume(selection);
  }

  count(range: KeyRange, revision?: Revision): number {
    return this.#store.count(range, revision);
  }

  history(from: Revision, limits: HistoryLimits): HistoryBatch {
    return this.#store.history(from, limits);
  }

  searchHistory(range: KeyRange, from: Revision, limits: HistorySearchLimits): HistorySearch {
    return this.#store.searchHistory(range, from, limits);
  }

  recordAt(key: Uint8Array, revision: Revision): Uint8Array | undefined {
    return this.#store.recordAt(key, revision);
  }

  get mirrorPlace(): MirrorPlace {
    return { path: this.#path, guard: this.#guard.memory };
  }

  news(seen: MirrorState): Uint8Array[] {
    return this.#store.news(seen, this.#guard.fileNumber);
  }

  hashKv(revision: Revision | undefined, parent?: SpanContext): Promise<HashKvResult> {
    return this.#store.hashKv(revision, parent);
  }

  hash(parent?: SpanContext): Promise<number> {
    return this.#store.hash(parent);
  }

  whenCompacted(): Promise<void> {
    return this.#store.whenCompacted();
  }

  size(): StoreSize {
    return this.#store.size();
  }

  uncompressedBytes(): number {
    return this.#store.uncompressedBytes();
  }

  chargedBytes(): number {
    return this.#store.chargedBytes();
  }

  keyCount(): number {
    return this.#store.keyCount();
  }

  headBytes(): number {
    return this.#store.headBytes();
  }

  isHeadFull(): boolean {
    return this.#store.isHeadFull();
  }

  isDiskFull(): boolean {
    return this.#store.isDiskFull();
  }

  onHeadDrained(run: () => void): void {
    this.#store.onHeadDrained(run);
  }

  attachments(): Iterable<Attachment> {
    return this.#store.attachments();
  }

  bucket(name: string): ReadonlyMap<string, Uint8Array> {
    return this.#store.bucket(name);
  }

  bucketUnchangedSince(name: string): LogIndex {
    return this.#store.bucketUnchangedSince(name);
  }

  flush(): Promise<void> {
    return this.#store.flush();
  }

  checkpoint(): Promise<void> {
    return this.#store.checkpoint();
  }

  backup(signal?: AbortSignal, options?: CopyOptions): Promise<Backup> {
    return this.#store.backup(signal, options);
  }

  liveBackup(): Promise<LiveBackup | undefined> {
    return this.#store.liveBackup();
  }

  copy(program: CopyProgram, signal?: AbortSignal, client?: string): Promise<StoreCopy> {
    return this.#store.copy(program, signal, client);
  }

  stream(program: CopyProgram, signal?: AbortSignal, client?: string): Promise<StoreCopy> {
    return this.#store.stream(program, signal, client);
  }

  usage(query: UsageQuery, options?: UsageOptions): Promise<UsageReport> {
    return this.#store.usage(query, options);
  }

  scrub(options?: ScrubOptions): Promise<ScrubResult> {
    return this.#store.scrub(options);
  }

  upgradeFormat(): Promise<void> {
    return this.#store.upgradeFormat();
  }

  defragment(parent?: SpanContext): Promise<void> {
    return this.#store.defragment(parent);
  }

  evictCaches(): void {
    this.#store.evictCaches();
  }

  cacheUse(): ReturnType<Mvcc["cacheUse"]> {
    return this.#store.cacheUse();
  }

  releasePages(): void {
    this.#store.releasePages();
  }

  async close(): Promise<void> {
    await this.#installing?.catch(() => {}); // told to whoever installs
    await this.#store.close();
  }

  async install(path: string): Promise<void> {
    assert(this.#installing === undefined, "one file is installed at a time");
    inspectDatabase(path);
    this.#installing = this.#install(path);
    try {
      await this.#installing;
    } finally {
      this.#installing = undefined;
    }
  }

  /** Reads go on in the old file until it is let go of; then, in one turn, the new one is there. */
  async #install(path: string): Promise<void> {
    const old = this.#store;
    await old.retire(new MvccError({ code: "mvcc/replaced" }));
    const { open, replaceInThread } = this.#opener;
    // Whoever closes a removed file last waits until its space is freed, which takes long for a large one.
    const letGo = replaceInThread && (await holdFiles([this.#path, `${this.#path}-wal`]));
    let waiters: (() => void)[];
    this.#guard.hold();
    try {
      const body = replaceInThread && (await replaceInThread(path));
      waiters = old.release();
      if (body === undefined) replaceDatabase({ path: this.#path, by: path });
      this.#store = open({ guard: this.#guard, isSynced: true, ...(body && { body }) });
      this.#guard.noteReplaced();
    } finally {
      this.#guard.release();
      letGo?.();
    }
    for (const run of waiters) run();
  }
}
