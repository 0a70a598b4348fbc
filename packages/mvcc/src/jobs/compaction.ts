import { formatGoBytes, formatGoDuration, type Revision, type Span } from "@quorate/common";
import type { FileGuard } from "../body/file/file-guard.js";
import { type BodyJob, type BodyResult, type BodySize, inUseBytesOf } from "../body/jobs.js";
import type { HashLock } from "./hash-lock.js";
import type { CompactionRequest } from "../head/head-layer.js";
import type { MvccPorts } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import type { Pins } from "./pins.js";
import type { RewriteTurns } from "./rewrite-turns.js";
import type { BackgroundTask, Scheduler } from "./scheduler.js";
import type { SizeSurveys } from "./size-surveys.js";
import type { MvccTelemetry } from "./telemetry.js";

/** Rows hashed in one slice: a few milliseconds. */
export const hashRowsPerSlice = 4000;
/** Hashes of past compactions that are remembered, as etcd does. */
const hashesKept = 10;
/** The pause after a reader of an older state has kept a new file from replacing the old one. */
const busyRetryMs = 50;
/** From this share of the quota on, rows are removed in place: new writes then reuse their pages at once. */
const rewriteQuotaShareMax = 0.8;

/** A hash taken by a compaction: HashKV at its revision answers it. */
export type CompactionHash = Readonly<{ hash: number; previous: Revision | undefined; revision: Revision }>;

/** Who waits for a compaction. */
type Waiter = Readonly<{ revision: Revision; resolve: () => void; reject: (error: Error) => void }>;

type Settings = Readonly<{
  compactionBatchLimit: number;
  compactionSleepMs: number;
  compactionRewriteBytes: number;
  quotaBytes: number;
}>;

/**
 * The physical side of compaction: takes the hash, then removes rows in slices, in place or by a rewrite of the file, then notes
 * that it is finished. One request after the other; what a restart interrupts begins again.
 */
export class Compactions implements BackgroundTask {
  readonly #settings: Settings;
  readonly #scheduler: Scheduler;
  readonly #pins: Pins;
  readonly #turns: RewriteTurns;
  readonly #surveys: SizeSurveys;
  readonly #telemetry: MvccTelemetry;
  readonly #finishedOne: () => void;
  readonly #chargedBytes: () => number;
  readonly #lock: HashLock;
  readonly #guard: FileGuard;
  readonly #ports: Pick<MvccPorts, "clock" | "logger">;
  /** Rows that the running compaction has removed. */
  #removed = 0;
  /** An earlier process may have removed some of them. */
  #isResumed = false;
  #startedMs = 0;
  readonly #queue: CompactionRequest[] = [];
  readonly #hashes: CompactionHash[] = [];
  #finished: Revision | undefined;
  #requested: Revision | undefined;
  #stage: { kind: "hash"; isStarted: boolean } | { kind: "rows"; afterSeq: number } | { kind: "finish" } | undefined;
  #isSleeping = false;
  /** The second file of a rewrite: the unfinished one, or the replaced one. */
  #secondFile: "none" | "held" | "being-freed" = "none";
  #span: Span | undefined;
  #waiters: Waiter[] = [];

  constructor(
    parts: {
      settings: Settings;
      scheduler: Scheduler;
      pins: Pins;
      turns: RewriteTurns;
      surveys: SizeSurveys;
      telemetry: MvccTelemetry;
      lock: HashLock;
      guard: FileGuard;
      ports: Pick<MvccPorts, "clock" | "logger">;
      finishedOne: () => void;
      chargedBytes: () => number;
    },
    state: { finished: Revision | undefined; requested: Revision | undefined },
  ) {
    this.#settings = parts.settings;
    this.#scheduler = parts.scheduler;
    this.#pins = parts.pins;
    this.#turns = parts.turns;
    this.#surveys = parts.surveys;
    this.#telemetry = parts.telemetry;
    this.#finishedOne = parts.finishedOne;
    this.#chargedBytes = parts.chargedBytes;
    this.#lock = parts.lock;
    this.#guard = parts.guard;
    this.#ports = parts.ports;
    this.#finished = state.finished;
    this.#requested = state.requested;
    if (state.requested !== undefined && state.requested !== state.finished) {
      this.#queue.push({ to: state.requested, previous: state.finished, takesHash: false });
      this.#isResumed = true;
    }
  }

  /** The last compaction whose rows are gone. */
  get finished(): Revision | undefined {
    return this.#finished;
  }

  /** True when the next slice, or the running one, may replace the file. */
  get isRewriting(): boolean {
    return this.#secondFile !== "none";
  }

  /** Takes note of a compaction when it is applied. Its rows may go once it is in the body: see `start`. */
  request(to: Revision): CompactionRequest {
    const request = { to, previous: this.#requested, takesHash: this.#requested === this.#finished };
    this.#requested = to;
    return request;
  }

  /** Queues compactions that have reached the body. */
  start(requests: readonly CompactionRequest[]): void {
    this.#queue.push(...requests);
  }

  /** The hash taken by the compaction to `revision`, if it is remembered. */
  hashAt(revision: Revision): CompactionHash | undefined {
    return this.#hashes.find((stored) => stored.revision === revision);
  }

  whenFinished(revision: Revision | undefined): Promise<void> {
    if (revision === undefined || (this.#finished !== undefined && this.#finished >= revision))
      return Promise.resolve();
    return new Promise((resolve, reject) => this.#waiters.push({ revision, resolve, reject }));
  }

  nextJob(): BodyJob | undefined {
    const [request] = this.#queue;
    if (request === undefined || this.#isSleeping || !this.#pins.allow(request.to)) return undefined;
    if (this.#stage === undefined) {
      this.#startedMs = this.#ports.clock.monotonicMs();
      this.#removed = 0;
      this.#span = this.#telemetry.startBelow(request.parent, "mvcc.compact", { "mvcc.revision": request.to });
      this.#stage = request.takesHash ? { kind: "hash", isStarted: false } : { kind: "rows", afterSeq: 0 };
    }
    const isBlocked = this.#stage.kind !== "hash" && !this.#pins.mayRewrite();
    this.#turns.noteBlocked(isBlocked);
    if (isBlocked) return this.#freeSecondFile();
    switch (this.#stage.kind) {
      case "hash":
        return this.#hashJob(request, this.#stage);
      case "rows": {
        const { afterSeq } = this.#stage;
        return {
          kind: "compact",
          from: this.#finished ?? 0,
          to: request.to,
          afterSeq,
          rows: this.#settings.compactionBatchLimit,
          rewrite: this.#mustWorkInPlace()
            ? undefined
            : { guard: this.#guard.memory, bytesMin: this.#settings.compactionRewriteBytes },
        };
      }
      case "finish":
        // Whoever is told that it has finished finds the new size in use.
        return this.#surveys.isRunning ? undefined : { kind: "finish-compaction", to: request.to };
    }
  }

  take(result: BodyResult): boolean {
    const [request] = this.#queue;
    if (request === undefined || this.#stage === undefined) return false;
    const wasFreeing = this.#secondFile === "being-freed";
    this.#secondFile = result.rewrite === undefined ? "none" : "held";
    if (wasFreeing) return false;
    if (this.#stage.kind === "hash") {
      if (result.hash === undefined) return false;
      this.#lock.release(this);
      this.#remember({ hash: result.hash, previous: request.previous, revision: request.to });
      this.#stage = { kind: "rows", afterSeq: 0 };
    } else if (this.#stage.kind === "rows") {
      this.#telemetry.countCompactionSlice(result);
      this.#removed += result.removed ?? 0;
      this.#stage = result.afterSeq === undefined ? { kind: "finish" } : { kind: "rows", afterSeq: result.afterSeq };
      const { rewrite } = result;
      if (rewrite?.kind === "failed") {
        const error = new MvccError(rewrite.fault).message;
        this.#ports.logger.warn("the compaction could not rewrite the database; continuing in place", { error });
      }
      if (result.afterSeq !== undefined)
        this.#sleep(rewrite?.kind === "busy" ? busyRetryMs : this.#settings.compactionSleepMs);
      else if (rewrite === undefined) this.#surveys.noteRemoved(this.#isResumed ? undefined : this.#removed);
    } else this.#finish(request, result);
    return false;
  }

  /** Without its hash, a compaction can still remove the corrupt record that the hash has met. */
  skip(): boolean {
    if (this.#secondFile === "being-freed") {
      this.#secondFile = "none";
      return true;
    }
    if (this.#stage?.kind !== "hash") return false;
    this.#lock.release(this);
    this.#stage = { kind: "rows", afterSeq: 0 };
    return true;
  }

  fail(error: Error): void {
    this.#telemetry.fail(this.#span, error);
    for (const waiter of this.#waiters) waiter.reject(error);
    this.#waiters = [];
  }

  /** A resumed compaction does, because its rewrite may be what has ended the previous process. */
  #mustWorkInPlace(): boolean {
    const isNearQuota = this.#chargedBytes() >= rewriteQuotaShareMax * this.#settings.quotaBytes;
    return this.#isResumed || isNearQuota || this.#pins.isFileOpen();
  }

  /** A copy may take long, and may need the space. A defragmentation has freed the file by itself. */
  #freeSecondFile(): BodyJob | undefined {
    if (this.#secondFile === "none" || this.#pins.isRewriting) return undefined;
    this.#secondFile = "being-freed";
    return { kind: "end-rewrite" };
  }

  #hashJob(request: CompactionRequest, stage: { isStarted: boolean }): BodyJob | undefined {
    if (!this.#lock.take(this)) return undefined;
    const isFirst = !stage.isStarted;
    stage.isStarted = true;
    const { to: upTo, previous } = request;
    const hashed = { upTo, compacted: previous, finished: this.#finished, isCompaction: true };
    return { kind: "hash", request: isFirst ? hashed : undefined, rows: hashRowsPerSlice };
  }

  #remember(stored: CompactionHash): void {
    this.#hashes.push(stored);
    if (this.#hashes.length > hashesKept) this.#hashes.shift();
  }

  #sleep(delayMs: number): void {
    if (delayMs <= 0) return;
    this.#isSleeping = true;
    this.#scheduler.after(delayMs, () => {
      this.#isSleeping = false;
    });
  }

  #finish(request: CompactionRequest, result: BodyResult): void {
    this.#telemetry.end(this.#span, result);
    this.#span = undefined;
    this.#stage = undefined;
    this.#isResumed = false;
    this.#finished = request.to;
    const { clock } = this.#ports;
    this.#telemetry.countCompaction({ tookMs: clock.monotonicMs() - this.#startedMs, wallMs: clock.wallMs() });
    this.#log(request.to, result.size);
    this.#queue.shift();
    const left: Waiter[] = [];
    for (const waiter of this.#waiters) {
      if (waiter.revision <= request.to) waiter.resolve();
      else left.push(waiter);
    }
    this.#waiters = left;
    this.#turns.finished();
    this.#finishedOne();
  }

  /** Fields as etcd names them. */
  #log(revision: Revision, size: BodySize): void {
    const { pages, pageBytes } = size;
    this.#ports.logger.info("finished scheduled compaction", {
      "compact-revision": revision,
      took: formatGoDuration(this.#ports.clock.monotonicMs() - this.#startedMs),
      "number-of-keys-compacted": this.#removed,
      hash: this.hashAt(revision)?.hash,
      "current-db-size-bytes": pages * pageBytes,
      "current-db-size": formatGoBytes(pages * pageBytes),
      "current-db-size-in-use-bytes": inUseBytesOf(size),
      "current-db-size-in-use": formatGoBytes(inUseBytesOf(size)),
    });
  }
}
