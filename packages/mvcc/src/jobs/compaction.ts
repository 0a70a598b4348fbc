import type { Revision } from "@quorate/common";
import { formatGoBytes, formatGoDuration, type Span } from "@quorate/common/internal";
import {
  type BackendJob,
  type BackendResult,
  type BackendSize,
  inUseBytesOf,
  type RemovalEstimate,
} from "../backend/jobs.js";
import type { HashLock } from "./hash-lock.js";
import type { CompactionRequest } from "../write-buffer/memtable.js";
import type { MvccPorts } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import type { FileUse } from "../owner/file-owner.js";
import { FileRewrite, type RewriteParts } from "./file-rewrite.js";
import { type BackgroundTask, Pause } from "./scheduler.js";
import type { UnusedSpaceMeasurements } from "./unused-space-measurements.js";
import type { MvccTelemetry } from "./telemetry.js";

/** Hashes of past compactions that are remembered, as etcd does. */
const hashesKept = 10;
/**
 * A rewrite copies the remaining rows into a new file. It frees nothing before its end, so the old file may grow
 * meanwhile by this share of the removed bytes at most.
 */
const growthShareMax = 0.25;
/** From this share of the quota on, rows are removed in place: new writes then reuse their pages at once. */
const rewriteQuotaShareMax = 0.8;

/** The hash that a compaction computed, which HashKV returns for its revision. */
export type CompactionHash = Readonly<{ hash: number; previous: Revision | undefined; revision: Revision }>;

/** A caller that waits for a compaction to finish. */
type Waiter = Readonly<{ revision: Revision; resolve: () => void; reject: (error: Error) => void }>;

export type CompactionSettings = Readonly<{
  compactionBatchLimit: number;
  compactionSleepMs: number;
  compactionRewriteBytes: number;
  compactionBacklogBytes: number;
}>;

type Parts = RewriteParts &
  Readonly<{
    settings: CompactionSettings;
    spaceMeasurements: UnusedSpaceMeasurements;
    telemetry: MvccTelemetry;
    lock: HashLock;
    ports: Pick<MvccPorts, "clock" | "logger">;
    onFinished: () => void;
    /** The size that counts towards the quota. */
    chargedBytes: () => number;
    /** Whether a caller or a defragmentation waits for any compaction. */
    isAnyAwaited: () => boolean;
  }>;

type Stage =
  | { kind: "hash" }
  | { kind: "rows"; afterRowId: number }
  // The rewrite is cancelled if the old file grows beyond `pagesMax`.
  | { kind: "rewrite"; afterRowId: number; rewrite: FileRewrite; pagesMax: number }
  | { kind: "finish" };

/**
 * Whether writing a new file costs less than removing the rows in place. `bench/compaction.bench.ts` measures this cost
 * model. @see contributing/decisions/0058-writes-on-rationed-disks.md
 */
export function isRewriteCheaper({ bytes, leafBytes, runs }: RemovalEstimate, size: BackendSize): boolean {
  const keptBytes = inUseBytesOf(size) - bytes;
  // In place, each run of adjacent rows costs two pages and one I/O operation. A volume with limited IOPS writes 40 kB
  // in the time of one operation.
  const runBytes = runs >= 9000 ? 40_000 : 2 * size.pageBytes;
  // Removing half of the file in place would be followed by a defragmentation anyway.
  return keptBytes <= 5 * leafBytes && (keptBytes <= bytes || keptBytes <= runs * runBytes + bytes / 5);
}

/**
 * Physical compaction. Applying a compaction only rejects older reads; this task removes the rows later. It computes
 * the hash, removes the rows in slices, either in place or by rewriting the file, and then records that it has
 * finished. Compactions run one after the other, and one that a restart interrupted starts again.
 */
export class Compactions implements BackgroundTask {
  readonly #parts: Parts;
  readonly #sleep: Pause;
  /** Rows that the running compaction has removed. */
  #removed = 0;
  /** True if the compaction was resumed at startup, so an earlier process may have removed some of its rows. */
  #isResumed = false;
  #startedMs = 0;
  /** The size in use after the last compaction, or at the start. */
  #compactedBytes: number;
  readonly #queue: (CompactionRequest & FileUse)[] = [];
  readonly #hashes: CompactionHash[] = [];
  #finished: Revision | undefined;
  /** The revision of the last compaction that was applied, whether or not it has finished. */
  #requested: Revision | undefined;
  #stage: Stage | undefined;
  /** The revision of the last compaction that considered a rewrite. Each gets only one attempt. */
  #attemptedTo: number | undefined;
  #span: Span | undefined;
  #waiters: Waiter[] = [];

  constructor(parts: Parts, state: { finished: Revision | undefined; requested: Revision | undefined }) {
    this.#parts = parts;
    this.#sleep = new Pause(parts.scheduler);
    this.#compactedBytes = inUseBytesOf(parts.size());
    this.#finished = state.finished;
    this.#requested = state.requested;
    if (state.requested !== undefined && state.requested !== state.finished) {
      this.start([{ to: state.requested, previous: state.finished }]);
      this.#isResumed = true;
    }
  }

  /** The last compaction whose rows are gone. */
  get finished(): Revision | undefined {
    return this.#finished;
  }

  /** Registers a compaction when it is applied. Its rows may be removed only after it has been flushed: see `start`. */
  request(to: Revision): CompactionRequest {
    const request = { to, previous: this.#requested };
    this.#requested = to;
    return request;
  }

  /** Queues compactions that have been flushed. */
  start(requests: readonly CompactionRequest[]): void {
    // The file's lock manager bounds how long clients may delay a compaction, counted from this moment.
    const since = this.#parts.owner.delayed;
    for (const request of requests) this.#queue.push({ ...request, kind: "compaction", revision: request.to, since });
    // Without hashes to take, the latest compaction does the work of all those that have not begun.
    const begun = this.#stage === undefined ? 0 : 1;
    if (this.#isBacklogMode) this.#queue.splice(begun, this.#queue.length - begun - 1);
  }

  /** The hash taken by the compaction to `revision`, if it is remembered. */
  hashAt(revision: Revision): CompactionHash | undefined {
    return this.#hashes.find((stored) => stored.revision === revision);
  }

  isAwaited(revision: number): boolean {
    return this.#waiters.some((waiter) => waiter.revision >= revision);
  }

  whenFinished(revision: Revision | undefined): Promise<void> {
    if (revision === undefined || (this.#finished !== undefined && this.#finished >= revision))
      return Promise.resolve();
    const finished = new Promise<void>((resolve, reject) => this.#waiters.push({ revision, resolve, reject }));
    if (this.#isBacklogMode) this.#parts.scheduler.dispatch();
    return finished;
  }

  nextJob(): BackendJob | undefined {
    const [request] = this.#queue;
    const isEnding = this.#stage?.kind === "rewrite" && this.#stage.rewrite.isEnding;
    if (request === undefined || (this.#sleep.isActive && !isEnding)) return undefined;
    if (this.#stage === undefined) {
      if (this.#isPostponed()) return undefined;
      this.#startedMs = this.#parts.ports.clock.monotonicMs();
      this.#removed = 0;
      this.#span = this.#parts.telemetry.start("mvcc.compact", { "mvcc.revision": request.to }, request);
      this.#stage = this.#needsHash() ? { kind: "hash" } : { kind: "rows", afterRowId: 0 };
    }
    const [stage, { to }, { owner, settings, spaceMeasurements, size }] = [this.#stage, request, this.#parts];
    if (stage.kind === "hash") {
      const hashed = { upTo: to, compacted: request.previous, finished: this.#finished, isCompaction: true };
      return this.#parts.lock.nextJob(this, () => hashed);
    }
    if (stage.kind === "rewrite") {
      if (this.#mustWorkInPlace() || size().pages > stage.pagesMax) stage.rewrite.cancel();
      return stage.rewrite.nextJob();
    }
    if (!owner.mayRun(request)) return undefined;
    // Wait for the size estimate, so that callers who wait for the compaction see the new size in use.
    if (stage.kind === "finish") return spaceMeasurements.isRunning ? undefined : { kind: "finish-compaction", to };
    const { compactionBatchLimit: rows, compactionRewriteBytes: rewriteBytesMin } = settings;
    return { kind: "compact", from: this.#finished ?? 0, to, afterRowId: stage.afterRowId, rows, rewriteBytesMin };
  }

  handleResult(result: BackendResult): boolean {
    const [request] = this.#queue;
    if (request === undefined || this.#stage === undefined) return false;
    if (this.#stage.kind === "hash") {
      if (result.hash === undefined) return false;
      this.#parts.lock.release(this);
      this.#remember({ hash: result.hash, previous: request.previous, revision: request.to });
      this.#stage = { kind: "rows", afterRowId: 0 };
    } else if (this.#stage.kind !== "finish") {
      this.#parts.telemetry.countCompactionSlice(result);
      this.#removed += result.removed ?? 0;
      const stage =
        this.#stage.kind === "rows" ? this.#afterRows(request, result) : this.#afterRewrite(this.#stage, result);
      this.#stage = stage;
      if (stage.kind !== "finish" && result.rewrite?.kind !== "complete")
        this.#sleep.begin(this.#parts.settings.compactionSleepMs);
    } else this.#finish(request, result);
    return false;
  }

  /**
   * Skips a failed stage. Without its hash, a compaction can still remove the corrupt record that failed it. Without
   * its rewrite, it works in place.
   */
  skip(): boolean {
    const stage = this.#stage;
    if (stage?.kind !== "hash" && stage?.kind !== "rewrite") return false;
    this.#stage = { kind: "rows", afterRowId: 0 };
    if (stage.kind === "hash") this.#parts.lock.release(this);
    else stage.rewrite.abandon();
    return true;
  }

  fail(error: Error): void {
    this.#parts.telemetry.fail(this.#span, error);
    for (const waiter of this.#waiters) waiter.reject(error);
    this.#waiters = [];
  }

  /**
   * Members must remember the same hashes however far each one lags, so a compaction takes its hash even if it had to wait for others.
   * A resumed one cannot, because some of its rows may be gone. In a long queue, the later hashes would displace this one.
   */
  #needsHash(): boolean {
    return !this.#isBacklogMode && !this.#isResumed && this.#queue.length <= hashesKept;
  }

  /** True in the mode for replaying a long log, in which compactions take no hash and remove their rows together. */
  get #isBacklogMode(): boolean {
    return this.#parts.settings.compactionBacklogBytes > 0;
  }

  /** A resumed compaction works in place, which is slow for a large backlog, so it starts at once. */
  #isPostponed(): boolean {
    const { settings, size, isAnyAwaited } = this.#parts;
    if (!this.#isBacklogMode || this.#isResumed || isAnyAwaited()) return false;
    return inUseBytesOf(size()) - this.#compactedBytes < settings.compactionBacklogBytes;
  }

  #afterRows(request: FileUse, { afterRowId, removal, size }: BackendResult): Stage {
    const { owner, settings, spaceMeasurements } = this.#parts;
    if (afterRowId === undefined) {
      spaceMeasurements.onRowsRemoved(this.#isResumed ? undefined : this.#removed);
      return { kind: "finish" };
    }
    const inPlace = { kind: "rows", afterRowId } as const;
    if (removal === undefined || this.#attemptedTo === request.revision || this.#mustWorkInPlace()) return inPlace;
    this.#attemptedTo = request.revision;
    const isForced = settings.compactionRewriteBytes === 0;
    const fileUse: FileUse = { kind: "compaction-rewrite" };
    const mayRewrite = (isForced || isRewriteCheaper(removal, size)) && owner.mayRun(fileUse);
    owner.release(fileUse);
    if (!mayRewrite) return inPlace;
    const pagesMax = isForced ? Infinity : size.pages + (growthShareMax * removal.bytes) / size.pageBytes;
    return { kind: "rewrite", afterRowId, pagesMax, rewrite: new FileRewrite(this.#parts, request) };
  }

  #afterRewrite(stage: Stage & { kind: "rewrite" }, result: BackendResult): Stage {
    const outcome = stage.rewrite.handleResult(result);
    if (outcome === undefined) return stage;
    if (outcome.kind === "failed") {
      const error = new MvccError(outcome.fault).message;
      this.#parts.ports.logger.warn("the compaction could not rewrite the database; continuing in place", { error });
    }
    return outcome.kind === "complete" ? { kind: "finish" } : { kind: "rows", afterRowId: stage.afterRowId };
  }

  /** A resumed compaction works in place, because its rewrite may have crashed the previous process. */
  #mustWorkInPlace(): boolean {
    const isNearQuota = this.#parts.chargedBytes() >= rewriteQuotaShareMax * this.#parts.owner.limits.quotaBytes;
    return this.#isResumed || isNearQuota || !this.#parts.size().isConverted;
  }

  #remember(stored: CompactionHash): void {
    this.#hashes.push(stored);
    if (this.#hashes.length > hashesKept) this.#hashes.shift();
  }

  #finish(request: CompactionRequest & FileUse, result: BackendResult): void {
    this.#parts.telemetry.end(this.#span, result);
    this.#span = undefined;
    this.#stage = undefined;
    this.#isResumed = false;
    this.#finished = request.to;
    this.#compactedBytes = inUseBytesOf(result.size);
    const { clock } = this.#parts.ports;
    this.#parts.telemetry.countCompaction({ tookMs: clock.monotonicMs() - this.#startedMs, wallMs: clock.wallMs() });
    this.#log(request.to, result.size);
    this.#queue.shift();
    const left: Waiter[] = [];
    for (const waiter of this.#waiters) {
      if (waiter.revision <= request.to) waiter.resolve();
      else left.push(waiter);
    }
    this.#waiters = left;
    this.#parts.owner.release(request);
    this.#parts.onFinished();
  }

  /** The log fields have etcd's names. */
  #log(revision: Revision, size: BackendSize): void {
    const { pages, pageBytes } = size;
    this.#parts.ports.logger.info("finished scheduled compaction", {
      "compact-revision": revision,
      took: formatGoDuration(this.#parts.ports.clock.monotonicMs() - this.#startedMs),
      "number-of-keys-compacted": this.#removed,
      hash: this.hashAt(revision)?.hash,
      "current-db-size-bytes": pages * pageBytes,
      "current-db-size": formatGoBytes(pages * pageBytes),
      "current-db-size-in-use-bytes": inUseBytesOf(size),
      "current-db-size-in-use": formatGoBytes(inUseBytesOf(size)),
    });
  }
}
