import type { Logger, SpanContext } from "@quorate/common";
import { formatGoBytes, type Span } from "@quorate/common/internal";
import { type BackendJob, type BackendResult, inUseBytesOf, type RewriteState } from "../backend/jobs.js";
import { MvccError } from "../mvcc-error.js";
import { busyRetries, FileRewrite, lockedFault, type RewriteParts } from "./file-rewrite.js";
import { type BackgroundTask, Pause } from "./scheduler.js";
import type { MvccTelemetry } from "./telemetry.js";

/**
 * The pages that one slice, a single job of the store thread, returns to the file system. SQLite's log needs space for
 * about three times as many.
 */
const pagesPerSlice = 128;
/** Rows are repacked in place if unused space within pages amounts to at least this share of the pages. */
const packFromShare = 0.05;

export type DefragmentationParts = RewriteParts & Readonly<{ telemetry: MvccTelemetry; logger: Logger }>;

export interface DefragmentationListener {
  /** The tracing span of a request that waits for the defragmentation. */
  parent(): SpanContext | undefined;
  /** False while a compaction has to come first. */
  mayBegin(): boolean;
  /**
   * Called when copying into the new file begins. That file will lack the rows of all compactions that have finished by
   * now.
   */
  copying(): void;
  ended(error: Error | undefined): void;
}

/**
 * The procedure as a coroutine. It yields a function that returns the next job, or undefined while it must wait, and
 * resumes with that job's result.
 */
type Plan<Result> = Generator<() => BackendJob | undefined, Result, BackendResult>;

/** The result of a rewrite. `hasBegun` means that the space ran out after copying had begun. */
type Outcome = Readonly<{ kind: "replaced" }> | Obstacle;
type Obstacle = Readonly<{ kind: "mount-point" } | { kind: "no-space"; neededBytes: number; hasBegun: boolean }>;

/**
 * One defragmentation: it rewrites the database into a new file, which then takes its place. Without
 * space for that, it shrinks the file in place until there is enough, or nothing more can be freed.
 * A file that is a mount point is only shrunk in place, and one that a compaction has just rewritten stays.
 * @see contributing/decisions/0051-defragmentation.md
 */
export class Defragmentation implements BackgroundTask {
  readonly #parts: DefragmentationParts;
  readonly #listener: DefragmentationListener;
  readonly #plan: Plan<void>;
  #next: () => BackendJob | undefined;
  #span: Span | undefined;
  readonly #fileUse = { kind: "defragmentation" } as const;
  #fileRewrite: FileRewrite | undefined;
  #isOver = false;

  constructor(parts: DefragmentationParts, listener: DefragmentationListener) {
    this.#parts = parts;
    this.#listener = listener;
    this.#plan = this.#defragment();
    this.#next = this.#plan.next().value as () => BackendJob | undefined;
  }

  nextJob(): BackendJob | undefined {
    if (!this.#listener.mayBegin()) return undefined;
    this.#span ??= this.#parts.telemetry.start("mvcc.defragment", {}, { parent: this.#listener.parent() });
    return this.#next();
  }

  handleResult(result: BackendResult): boolean {
    try {
      const step = this.#plan.next(result);
      if (step.done !== true) {
        this.#next = step.value;
        return false;
      }
      this.#parts.telemetry.end(this.#span, result);
      this.#end(undefined);
    } catch (error) {
      if (!(error instanceof MvccError)) throw error;
      this.fail(error);
    }
    return true;
  }

  fail(error: Error): void {
    if (this.#isOver) return;
    this.#parts.telemetry.fail(this.#span, error);
    this.#fileRewrite?.abandon();
    this.#end(error);
  }

  #end(error: Error | undefined): void {
    this.#isOver = true;
    this.#parts.owner.release(this.#fileUse);
    this.#listener.ended(error);
  }

  *#defragment(): Plan<void> {
    let outcome = yield* this.#rewrite();
    const pagesBefore = this.#parts.size().pages;
    // A rewrite is retried after each shrinking job, but only as long as it fails cheaply, before it has copied
    // anything.
    let mayRetryRewrite = true;
    for (const { job, handleResult } of this.#shrinkingJobs()) {
      if (outcome.kind === "replaced") return;
      mayRetryRewrite &&= outcome.kind === "no-space" && !outcome.hasBegun;
      const result = yield () => (this.#hasExclusiveAccess() ? job : undefined);
      handleResult?.(result);
      yield* this.#trim();
      if (mayRetryRewrite) outcome = yield* this.#rewrite();
    }
    if (!mayRetryRewrite) outcome = yield* this.#rewrite();
    if (outcome.kind !== "replaced") throw this.#incomplete(pagesBefore, outcome);
  }

  *#rewrite(): Plan<Outcome> {
    const nextJob = (): BackendJob | undefined => {
      if (this.#fileRewrite === undefined && this.#hasExclusiveAccess()) {
        this.#listener.copying();
        this.#fileRewrite = new FileRewrite(this.#parts, this.#fileUse);
      }
      return this.#fileRewrite?.nextJob();
    };
    let state: RewriteState | undefined;
    while (state === undefined) {
      const result = yield nextJob;
      state = this.#fileRewrite?.handleResult(result);
    }
    const hasBegun = this.#fileRewrite?.hasBegun === true;
    this.#fileRewrite = undefined;
    if (state.kind === "failed") throw new MvccError(state.fault);
    if (state.kind === "no-space") return { ...state, hasBegun };
    return state.kind === "mount-point" ? state : { kind: "replaced" };
  }

  /**
   * The jobs that free space in place: SQLite's log, the free pages, and then the unused space in the history's pages.
   */
  *#shrinkingJobs(): Generator<Readonly<{ job: BackendJob; handleResult?: (result: BackendResult) => void }>> {
    const { size } = this.#parts;
    yield { job: { kind: "trim" } };
    yield* this.#vacuumJobs();
    const { pages, unusedPages = 0, lastRowId } = size();
    if (unusedPages < pages * packFromShare) return;
    let afterRowId: number | undefined = 0;
    const handleResult = (result: BackendResult): void => {
      afterRowId = result.afterRowId;
    };
    while (afterRowId !== undefined) {
      yield { job: { kind: "pack", afterRowId, lastRowId }, handleResult };
      if (afterRowId === undefined || size().freePages >= pagesPerSlice) yield* this.#vacuumJobs();
    }
  }

  *#vacuumJobs(): Generator<Readonly<{ job: BackendJob }>> {
    const { size } = this.#parts;
    for (let left = size().freePages; left > 0 && size().freePages > 0; left -= pagesPerSlice) {
      yield { job: { kind: "vacuum", pages: pagesPerSlice } };
    }
  }

  /**
   * The file shrinks only at a checkpoint. A second one empties SQLite's log, which the store's reader no longer uses
   * by then.
   */
  *#trim(): Plan<void> {
    const pause = new Pause(this.#parts.scheduler);
    const nextJob = (): BackendJob | undefined =>
      !pause.isActive && this.#hasExclusiveAccess() ? { kind: "trim" } : undefined;
    for (let retries = 0; (yield nextJob).isComplete !== true; pause.begin(busyRetries.ms)) {
      if (++retries > busyRetries.max) throw new MvccError(lockedFault(this.#parts.path));
    }
    yield () => ({ kind: "trim" });
  }

  #hasExclusiveAccess(): boolean {
    return this.#parts.owner.mayRun(this.#fileUse);
  }

  #incomplete(pagesBefore: number, obstacle: Obstacle): MvccError {
    const size = this.#parts.size();
    const freedBytes = Math.max(0, pagesBefore - size.pages) * size.pageBytes;
    const leftBytes = size.pages * size.pageBytes - inUseBytesOf(size);
    if (obstacle.kind === "mount-point") {
      const reason =
        `the defragmentation freed ${formatGoBytes(freedBytes)}, but cannot replace the database file, which is a mount point; ` +
        `mount its directory instead to free ${formatGoBytes(leftBytes)} more and to erase compacted values`;
      return new MvccError({ code: "mvcc/io", path: this.#parts.path, reason, isIncomplete: true });
    }
    const reason =
      `the defragmentation freed ${formatGoBytes(freedBytes)}, but needs ${formatGoBytes(obstacle.neededBytes)} of free disk space ` +
      `to free ${formatGoBytes(leftBytes)} more and to erase compacted values`;
    return new MvccError({ code: "mvcc/no-space", path: this.#parts.path, reason, isIncomplete: true });
  }
}
