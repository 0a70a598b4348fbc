import { assert } from "@quorate/common";
import { assertNever, withCode } from "@quorate/common/internal";
import type { UsageQuery } from "../record/usage-tally.js";
import { fitSlice } from "./write/compaction-space.js";
import { Compactor } from "./write/compactor.js";
import { Converter } from "./write/converter.js";
import { failurePolicies, failureKindOf, withSystemCause } from "./failures.js";
import { FileGuard } from "./file/file-guard.js";
import { checkIdentities, type FileIdentities, identifyDatabase } from "./file/file-identity.js";
import { freeBytesBeside, realPathOf } from "./file/files.js";
import { BlockPrefetcher } from "./query/block-prefetcher.js";
import { HashSummary } from "./query/hash-summary.js";
import { Hasher } from "./query/hasher.js";
import type { BackendJob, BackendContents, BackendResult, BackendSize, HashRequest, RewriteState } from "./jobs.js";
import { packHistory } from "./write/pack.js";
import { rewriteLog } from "./rewrite/rewrite-log.js";
import { FreshFile } from "./rewrite/fresh-file.js";
import { Rewriter } from "./rewrite/rewriter.js";
import { type Connection, openForWriting, type WriterSettings } from "./format/schema.js";
import { type ContentCounters, SizeEstimate } from "./rewrite/size-estimate.js";
import { SizeMeasurement } from "./rewrite/size-measurement.js";
import { upgradeFormat } from "./write/upgrade.js";
import { PrefixScan } from "./query/prefix-scan.js";
import type { PrefixQuery } from "../record/space-sums.js";
import { UsageScan } from "./query/usage-scan.js";
import { WriteBack } from "./file/write-back.js";
import { BackendWriter } from "./write/writer.js";
import { WritableFile } from "./file/writable-file.js";

/** Where the index of SQLite's log counts the checkpointed frames. @see https://sqlite.org/walformat.html, `nBackfill`. */
const checkpointedFramesAt = 96;
const mebibyte = 1024 * 1024;

/** A job's result, before its size and duration are added. */
type Outcome = Omit<BackendResult, "size" | "workMs">;

/**
 * Carries out the jobs of the store thread, the only writer of the SQLite file, one at a time. A job is one request
 * from the main thread, such as a flush of buffered changes or a slice of a compaction: see `BackendJob`.
 */
export class BackendExecutor {
  /** The inodes of the open files, by which each job detects that one was removed or replaced. */
  files: FileIdentities;
  readonly #settings: WriterSettings;
  readonly #path: string;
  readonly #freeBytes: (path: string) => number;
  readonly #rewriter: Rewriter;
  // Knows whether a compaction has just rewritten the file, which makes a defragmentation unnecessary.
  readonly #fresh = new FreshFile();
  readonly #usageScans = new Map<number, UsageScan | PrefixScan>();
  #db: Connection;
  #writeBack: WriteBack | undefined;
  #logIndex: WritableFile | undefined;
  #writer: BackendWriter;
  #compactor: Compactor;
  #converter: Converter | undefined;
  #hasher: Hasher | undefined;
  /**
   * The partial CRCs of the last compaction's hash, which the next one reuses. Absent before the first and while one
   * runs.
   */
  #summary: HashSummary | undefined;
  #prefetcher: BlockPrefetcher | undefined;
  // The running measurement of unused space, and the extrapolation of the last finished one.
  #measurement: Readonly<{ scan: SizeMeasurement; size: BackendSize; content: ContentCounters }> | undefined;
  #estimate: SizeEstimate | undefined;
  /** The stored size of the records that compactions have removed in place. */
  #removedBytes = 0;

  /** @throws MvccError when the file can not be opened. */
  constructor(settings: WriterSettings, freeBytes: (path: string) => number = freeBytesBeside) {
    this.#settings = settings;
    this.#freeBytes = freeBytes;
    this.#rewriter = new Rewriter(settings.path, freeBytes);
    this.#path = settings.path;
    this.#db = openForWriting(settings);
    try {
      this.#writer = new BackendWriter(this.#db);
      this.#compactor = new Compactor(this.#db);
      this.files = identifyDatabase(settings.path);
    } catch (error) {
      this.#db.close();
      throw error;
    }
  }

  /** Loads the file's state. Call it before the first job of a process. */
  readContents(): BackendContents {
    rewriteLog(this.#db, realPathOf(this.#path));
    return this.#writer.readContents();
  }

  /** @throws SQLite's error. Nothing of the job is in the file then, and another one may run. */
  run(job: BackendJob): BackendResult {
    const start = performance.now();
    checkIdentities(this.files);
    if (job.kind !== "gather" || job.spans.length === 0) this.#endPrefetch();
    this.#fresh.beforeJob(job);
    try {
      const outcome = this.#execute(job);
      return { ...outcome, size: this.#writer.size(), workMs: performance.now() - start };
    } catch (error) {
      if (!this.#db.open) throw error;
      const cause = withSystemCause(this.#path, error);
      if (failurePolicies[job.kind][failureKindOf(cause)] === "stop") this.#resetCheckpointedFrames();
      this.#rollBack();
      // The compactor's state may be ahead of the file, which has been rolled back.
      this.#compactor = new Compactor(this.#db);
      if (job.kind === "hash") this.#hasher = undefined;
      // Free the space of a running rewrite, because the store's own writes have priority.
      if (failureKindOf(cause) === "no-space") this.#rewriter.end();
      throw cause;
    }
  }

  close(): void {
    this.#endPrefetch();
    this.#rewriter.end();
    this.#closeFile();
  }

  #closeFile(): void {
    this.#db.close();
    this.#writeBack?.close();
    this.#logIndex?.close();
    this.#writeBack = this.#logIndex = undefined;
  }

  /**
   * An incomplete checkpoint counts pages as copied without a sync, and a failed sync may have lost them. The next
   * start would keep that count if another program has the database open.
   */
  #resetCheckpointedFrames(): void {
    try {
      this.#logIndex ??= new WritableFile(`${realPathOf(this.#path)}-shm`);
      this.#logIndex.clearUint32(checkpointedFramesAt);
    } catch {
      // The caller reports the failure that came first.
    }
  }

  #execute(job: BackendJob): Outcome {
    switch (job.kind) {
      case "flush":
        return {
          partitionEdits: this.#writer.flush(job, job.writesBack ? this.#openWriteBack().logStepper() : undefined),
          batches: job.batches,
        };
      case "roll-back":
        if (this.#db.inTransaction) this.#rollBack();
        return {};
      case "checkpoint":
        return { isComplete: this.#checkpoint() };
      case "write-back":
        return this.#runWriteBack(job);
      case "compact":
        return this.#compactInPlace(job);
      case "upgrade":
        upgradeFormat(this.#db);
        this.#estimate = undefined;
        this.#writer = new BackendWriter(this.#db);
        this.#compactor = new Compactor(this.#db);
        return {};
      case "convert":
        this.#writer.inTransaction(() => this.#convert(job.rows));
        return {};
      case "finish-compaction":
        this.#writer.inTransaction(() => this.#writer.writeState({ finishedPlusOne: job.to + 1 }));
        return {};
      case "vacuum":
        // Each step of the statement frees one page.
        this.#writer.inTransaction(() => this.#db.pragma(`incremental_vacuum(${job.pages})`));
        return {};
      case "pack":
        return { afterRowId: this.#writer.inTransaction(() => this.#pack(job.afterRowId, job.lastRowId)) };
      case "trim":
        return { isComplete: this.#trim() };
      case "survey":
        return { isComplete: this.#advanceMeasurement(job.begins) };
      case "rewrite":
        return { rewrite: this.#rewrite(job) };
      case "replace":
        return this.#replace(new FileGuard(job.guard));
      case "end-rewrite":
        this.#rewriter.end();
        return {};
      case "release-pages":
        this.#db.pragma("shrink_memory");
        return {};
      case "hash":
        return { hash: this.#hash(job.request, job.rows) };
      case "usage":
        return { usage: this.#advanceUsage(job.id, job.query) };
      case "end-usage":
        this.#usageScans.delete(job.id);
        return {};
      case "gather":
        if (job.spans.length === 0) return {};
        this.#prefetcher ??= new BlockPrefetcher(this.#path);
        return { blocks: this.#prefetcher.prefetch(job.spans) };
      default:
        return assertNever(job, "store job");
    }
  }

  /** Rolls back to the last commit, both in the file and in the writer's cached state. */
  #rollBack(): void {
    if (this.#db.inTransaction) this.#db.exec("ROLLBACK");
    this.#writer = new BackendWriter(this.#db);
    this.#estimate = undefined;
  }

  #openWriteBack(): WriteBack {
    this.#writeBack ??= new WriteBack(this.#db, realPathOf(this.#path));
    return this.#writeBack;
  }

  #runWriteBack({ isBeforeCheckpoint }: BackendJob & { kind: "write-back" }): Outcome {
    this.#openWriteBack().writeLog();
    if (!isBeforeCheckpoint) return {};
    this.#writer.commitDummyWrite(); // `writeDatabase` needs this commit.
    this.#openWriteBack().writeDatabase();
    return {};
  }

  #rewrite({ begins }: BackendJob & { kind: "rewrite" }): RewriteState {
    const size = this.#writer.size();
    if (begins === undefined) return this.#rewriter.advance(size);
    if (begins.compactedTo === undefined)
      return this.#fresh.takeIsCompact(size) ? { kind: "unneeded" } : this.#rewriter.begin(this.#db, size, undefined);
    const omitted = this.#compactor.rowsToRemove(begins.compactedTo);
    if (omitted !== undefined) return this.#rewriter.begin(this.#db, size, omitted);
    return { kind: "failed", fault: { code: "mvcc/io", path: this.#path, reason: "a failed job has interrupted it" } };
  }

  #compactInPlace(slice: BackendJob & { kind: "compact" }): Outcome {
    const wanted = { path: this.#path, rows: slice.rows, pageBytes: this.#writer.size().pageBytes };
    const { rows, isShortOfSpace } = fitSlice(wanted, this.#freeBytes);
    return this.#writer.inTransaction(() => {
      // Called for rows that the compaction removes, whose checksums in the hash summary become stale.
      const found = (rowId: number): void => this.#summary?.onRowsRemoved(rowId, slice.to);
      const file = { rewriteBytesMin: slice.rewriteBytesMin, found };
      const { savings, bytes, ...outcome } = this.#compactor.advance({ ...slice, rows }, this.#writer.end(), file);
      this.#removedBytes += bytes;
      if (this.#summary?.isTooLarge) this.#summary = undefined;
      this.#writer.count(-outcome.removed, savings);
      return { ...outcome, isShortOfSpace };
    });
  }

  /** Converts the next rows of an upgraded file from data format 1 to format 2, which has checksums and compression. */
  #convert(rows: number): void {
    this.#estimate = undefined;
    this.#converter ??= new Converter(this.#db);
    const { unconvertedRowId, savings } = this.#converter.advance(this.#writer.state.unconvertedRowId, rows);
    this.#writer.writeState({ unconvertedRowId });
    this.#writer.count(0, savings);
  }

  /** Reinserts the next history rows so that they fill fewer pages. @returns the row ID to resume after, if any. */
  #pack(afterRowId: number, lastRowId: number): number | undefined {
    const before = this.#writer.size();
    const next = packHistory(this.#db, afterRowId, lastRowId);
    const after = this.#writer.size();
    const freedPages = before.pages - before.freePages - (after.pages - after.freePages);
    this.#writer.writeUnusedPages(Math.max(0, (before.unusedPages ?? 0) - freedPages));
    return next;
  }

  /** Continues the scan of space by key prefix that `id` names. @returns its report, or else its progress. */
  #advanceUsage(id: number, query: UsageQuery | PrefixQuery | undefined): NonNullable<BackendResult["usage"]> {
    const begun = query && ("prefixes" in query ? new PrefixScan(this.#db, query) : new UsageScan(this.#db, query));
    const scan = begun ?? this.#usageScans.get(id);
    assert(scan !== undefined, "a usage scan begins with its query");
    this.#usageScans.delete(id); // A failure ends it too.
    const usage = scan.advance(this.#db, this.#writer.state.lastRowId);
    if (typeof usage === "number") this.#usageScans.set(id, scan);
    return usage;
  }

  /**
   * Measures unused space. The result describes the file when the measurement began; rows added meanwhile count in the
   * next one.
   */
  #advanceMeasurement(begins: boolean): boolean {
    const size = this.#writer.size();
    if (
      begins ||
      this.#measurement === undefined ||
      this.#measurement.scan.afterRowId !== this.#estimate?.measuredRowId
    ) {
      const content = this.#content();
      if (this.#estimate?.unusedPages(size, content) === undefined) this.#estimate = undefined;
      this.#measurement = { scan: new SizeMeasurement(this.#db, size, this.#estimate?.measuredRowId), size, content };
    }
    const { scan, ...start } = this.#measurement;
    let unusedPages = scan.advance(size);
    if (unusedPages === undefined) return false;
    this.#measurement = undefined;
    if (this.#estimate === undefined) {
      this.#estimate = new SizeEstimate({ ...start.size, unusedPages }, start.content, scan.rows);
    } else {
      this.#estimate.add(scan.rows);
      unusedPages = this.#estimate.unusedPages(start.size, start.content);
      if (unusedPages === undefined) {
        this.#estimate = undefined;
        return false;
      }
    }
    this.#writer.inTransaction(() => this.#writer.writeUnusedPages(unusedPages));
    return true;
  }

  #content(): ContentCounters {
    const { historyRows, bucketRows, lastRowId } = this.#writer.state;
    const recordBytes = this.#writer.addedBytes - this.#removedBytes;
    return { recordBytes, historyRows, bucketRows, lastRowId, keys: this.#writer.end().keyCount };
  }

  /** The old file's log is removed before the rename, so the file has to be complete by itself in case of a crash. */
  #replace(guard: FileGuard): Outcome {
    const size = this.#writer.size();
    const rewrite = this.#rewriter.catchUp(size, this.#checkpoint());
    if (rewrite.kind !== "complete") return { rewrite };
    checkIdentities(this.files);
    guard.hold();
    try {
      this.#db.close();
      const rows = this.#rewriter.replace(size);
      this.#closeFile();
      this.#db = openForWriting(this.#settings);
      this.#writer = new BackendWriter(this.#db);
      this.#compactor = new Compactor(this.#db);
      this.#hasher?.reconnect(this.#db);
      this.#converter = this.#measurement = undefined;
      this.#estimate = new SizeEstimate(this.#writer.size(), this.#content(), rows);
      this.files = identifyDatabase(this.#path);
      guard.markReplaced();
      const removed = size.historyRows - this.#writer.state.historyRows;
      if (removed > 0) this.#fresh.rewritten(this.#writer.size());
      return { rewrite, removed };
    } catch (cause) {
      this.#db.close();
      // This error stops the store, which cannot go back to the old file. Both files are complete.
      throw withCode(
        "mvcc/defragment-failed",
        new Error(`the defragmented file could not be put to use: ${(cause as Error).message}`, { cause }),
      );
    } finally {
      guard.release();
    }
  }

  /**
   * Checkpoints, and truncates SQLite's log unless a reader is using it. @returns whether the checkpoint was complete.
   */
  #trim(): boolean {
    if (!this.#checkpoint()) return false;
    const timeoutMs = this.#db.pragma("busy_timeout", { simple: true });
    this.#db.pragma("busy_timeout = 0");
    try {
      this.#db.pragma("wal_checkpoint(TRUNCATE)");
    } finally {
      this.#db.pragma(`busy_timeout = ${timeoutMs}`);
    }
    return true;
  }

  #endPrefetch(): void {
    this.#prefetcher?.close();
    this.#prefetcher = undefined;
  }

  #hash(request: HashRequest | undefined, rows: number): number | undefined {
    if (request !== undefined) this.#hasher = this.#beginHash(request);
    assert(this.#hasher !== undefined, "a hash begins with its request");
    const hash = this.#hasher.advance(rows);
    if (hash === undefined) return undefined;
    this.#summary ??= this.#hasher.summary;
    this.#hasher = undefined;
    return hash;
  }

  /**
   * Only a compaction's hash uses the summary, and not in format 1, where comparing hashes is the only way to find
   * corruption.
   */
  #beginHash(request: HashRequest): Hasher {
    const { pages, freePages, pageBytes, savedBytes, isConverted } = this.#writer.size();
    if (!request.isCompaction || !isConverted) return new Hasher(this.#db, request, this.#writer.end());
    const { compactionHashBytes = 32 * mebibyte, compactionVerifyBytes = 16 * mebibyte } = this.#settings;
    const summary =
      this.#summary ?? new HashSummary({ bytesMax: compactionHashBytes, verifyBytes: compactionVerifyBytes });
    this.#summary = undefined;
    const storeBytes = (pages - freePages) * pageBytes + savedBytes;
    return new Hasher(this.#db, request, this.#writer.end(), { summary, storeBytes });
  }

  /** Writes the log file into the database file as far as readers allow, and syncs both. True when nothing is left. */
  #checkpoint(): boolean {
    const [row] = this.#db.pragma("wal_checkpoint(PASSIVE)") as { busy: number; log: number; checkpointed: number }[];
    return row !== undefined && row.busy === 0 && row.log === row.checkpointed;
  }
}
