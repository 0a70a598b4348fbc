import type { SpanContext } from "@quorate/common";
import type { MvccError } from "../mvcc-error.js";
import type { Compactions } from "./compaction.js";
import { Defragmentation, type DefragmentationParts } from "./defragmentation.js";
import type { UnusedSpaceMeasurements } from "./unused-space-measurements.js";

/**
 * A compaction that leaves this share of the file free triggers a defragmentation, which then writes less than it
 * frees.
 */
const automaticFromShare = 0.5;
const automaticPagesMin = 1024;
/**
 * After this many writes have failed on a full disk, a defragmentation frees what it can instead of waiting for a
 * compaction.
 */
const failedWritesMax = 3;

/** `compacted` is the compaction whose rows have to be gone; -1 for none. */
type Request = Readonly<{
  compacted: number;
  /** Ends the span of its wait for the start of its job. */
  endWait(): void;
  parent: SpanContext | undefined;
  resolve: () => void;
  reject: (error: Error) => void;
}>;

type Parts = DefragmentationParts & Readonly<{ compactions: Compactions; spaceMeasurements: UnusedSpaceMeasurements }>;

/** Runs one defragmentation at a time, after the compactions that were applied before it. Requests share one where they can. */
export class Defragmentations {
  readonly #parts: Parts;
  #requests: Request[] = [];
  #isRunning = false;
  /** Counted since the running defragmentation started. */
  #failedWrites = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /**
   * @param compacted the store's compaction revision, which has been flushed.
   * @param endWait is called when a job begins whose span is a child of `parent`.
   */
  request(compacted: number | undefined, parent?: SpanContext, endWait = (): void => {}): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#requests.push({ compacted: compacted ?? -1, parent, endWait, resolve, reject });
      this.#start();
    });
  }

  /** Whether a request needs the compaction to this revision to finish. */
  awaits(revision: number): boolean {
    return this.#requests.some(({ compacted }) => compacted >= revision);
  }

  /** Called when the last compaction has finished. Starts a defragmentation if enough of the file is free. */
  afterCompaction(): void {
    const { freePages, pages } = this.#parts.size();
    if (freePages >= automaticPagesMin && freePages >= pages * automaticFromShare) this.#start();
  }

  /** A write has failed for lack of space, and will be retried. */
  onDiskFull(): void {
    this.#failedWrites++;
  }

  #start(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#failedWrites = 0;
    const { compactions, spaceMeasurements, scheduler } = this.#parts;
    const finished = (): number => compactions.finished ?? -1;
    const awaited = this.#requests[0]?.compacted ?? -1;
    // The last compaction whose rows the new file lacks. It is set when copying begins.
    let covered: number | undefined;
    const task = new Defragmentation(this.#parts, {
      parent: () => {
        const request = this.#requests.find(({ parent }) => parent !== undefined);
        request?.endWait();
        return request?.parent;
      },
      mayBegin: () =>
        covered !== undefined ||
        this.#failedWrites >= failedWritesMax ||
        (finished() >= awaited && !spaceMeasurements.isRunning),
      copying: () => {
        covered = finished();
      },
      ended: (error) => this.#end(covered ?? -1, error),
    });
    scheduler.add(task);
  }

  #end(covered: number, error: Error | undefined): void {
    this.#isRunning = false;
    const requests = this.#requests.splice(0);
    if (error !== undefined) {
      for (const { reject } of requests) reject(error);
      const isStopped = ["mvcc/closed", "mvcc/replaced"].includes((error as MvccError).fault?.code);
      if (requests.length === 0 && !isStopped) {
        this.#parts.logger.warn("the automatic defragmentation did not finish", { error: error.message });
      }
      return;
    }
    for (const request of requests) {
      if (request.compacted <= covered) request.resolve();
      else this.#requests.push(request);
    }
    if (this.#requests.length > 0) this.#start();
  }
}
