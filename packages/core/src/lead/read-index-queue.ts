// ReadIndex makes a read linearizable without writing it to the log (Ongaro, Consensus: Bridging Theory and Practice,
// section 6.4). This member's state may be stale, and a leader may have been replaced without knowing it.
//
// 1. The reads of one event loop iteration form a batch, which sends one request. The request must leave after its
//    reads have arrived, so a read never joins a batch that is already on its way.
// 2. The leader notes its commit index, including early commits. It can do that only after it has committed an entry
//    of its own term, because it may not know the true commit index before.
// 3. The leader returns that index once a quorum has confirmed its leadership. The index then covers every write that
//    was acknowledged before the reads arrived.
// 4. The reads are served when this member has applied the index.
//
// A response is also valid for all earlier batches, so only the newest request is ever repeated. Each request carries
// a random ID of this process, because a late response to an earlier process says nothing about the reads of this one.
// A member that is a quorum by itself needs no confirmation, and serves at once if it has applied its commits.
import type { Clock, Logger, LogIndex, Random, Timer } from "@quorate/common";
import type { RaftNode, ReadState } from "@quorate/raft";
import type { Fault } from "@quorate/state-machine";
import type { Turn } from "../contract/process-ports.js";
import type { CoreObserver } from "../contract/core-options.js";
import type { InputQueue } from "../contract/input-queue.js";
import type { ApplyProgress } from "../contract/apply-progress.js";
import type { ReadSpans } from "../tracing/read-spans.js";
import { readFixed, writeFixed } from "../wire/fixed-number.js";
import { readContextBytes } from "../wire/read-index-context.js";

const retryMs = 500;
const incarnationBytes = 8;

/** A read that must see everything that was committed when it arrived. Either `serve` or `reject` is called, once. */
export interface WaitingRead {
  /** The serial of the client's request, by which `find` looks it up. */
  readonly serial?: number;
  /** No request depends on it, so its failure is not counted. */
  readonly isBackground?: boolean;
  /** Everything that was committed when the read arrived has been applied. */
  serve(): void;
  reject(fault: Fault): void;
}

/** A time on both clocks, because the monotonic one stands still while a machine is suspended. */
export type Timestamp = Readonly<{ monotonicMs: number; wallMs: number }>;

export const distantPast: Timestamp = { monotonicMs: Number.NEGATIVE_INFINITY, wallMs: Number.NEGATIVE_INFINITY };

/** The reads of one event loop iteration, which share one ReadIndex request. `index` is set by its response. */
type Batch = {
  readonly number: number;
  readonly reads: WaitingRead[];
  readonly requestedAt: Timestamp;
  index: LogIndex | undefined;
  /** Its reads are in the lookup table `#locations`. This is unrelated to `index`. */
  isIndexed: boolean;
};
type ReadLocation = Readonly<{ read: WaitingRead; batch: Batch }>;

function isDelayingClient({ index, reads }: Batch): boolean {
  return index === undefined && reads.some((read) => read.isBackground !== true);
}

/** The reads that wait for a ReadIndex response, or for its index to be applied. */
export class ReadIndexQueue {
  readonly #raft: Pick<RaftNode, "singleVoterReadIndex">;
  readonly #inputQueue: Pick<InputQueue, "stepNow">;
  readonly #progress: Pick<ApplyProgress, "applied">;
  readonly #spans: ReadSpans | undefined;
  readonly #asTask: (run: () => void) => void;
  readonly #clock: Clock;
  readonly #atIterationEnd: Turn;
  readonly #logger: Logger | undefined;
  readonly #observe: Pick<CoreObserver, "readIndexSlow" | "readIndexFailed">;
  /**
   * A random ID of this process, sent in each context. A delayed response to an earlier process is not valid for the
   * reads of this one.
   */
  readonly #incarnationId: Uint8Array;
  #nextBatchReads: WaitingRead[] = [];
  /** Oldest first. */
  #waiting: Batch[] = [];
  /** A lookup table of waiting reads, by serial if they have one. Lookups are rare, so batches are added on demand. */
  readonly #locations = new Map<number | WaitingRead, ReadLocation>();
  #size = 0;
  #lastBatchNumber = 0;
  #hasCaughtUp = false;
  #caughtUpAt = distantPast;
  /** The timer keeps running when all reads are served, because setting one for each read would cost more. */
  #retryTimer: Timer | undefined;

  constructor(
    dependencies: {
      raft: Pick<RaftNode, "singleVoterReadIndex">;
      inputQueue: Pick<InputQueue, "stepNow">;
      progress: Pick<ApplyProgress, "applied">;
      spans?: ReadSpans;
      /** Runs a batch as one scheduler task, so that its single-key reads can run within it. */
      asTask?: (run: () => void) => void;
    },
    ports: {
      clock: Clock;
      random: Random;
      turn: Turn;
      logger?: Logger;
      observe: Pick<CoreObserver, "readIndexSlow" | "readIndexFailed">;
    },
  ) {
    this.#raft = dependencies.raft;
    this.#inputQueue = dependencies.inputQueue;
    this.#progress = dependencies.progress;
    this.#spans = dependencies.spans;
    this.#asTask = dependencies.asTask ?? ((run) => run());
    this.#clock = ports.clock;
    this.#atIterationEnd = ports.turn;
    this.#logger = ports.logger;
    this.#observe = ports.observe;
    this.#incarnationId = ports.random.bytes(incarnationBytes);
  }

  /** The number of waiting reads. */
  get size(): number {
    return this.#size;
  }

  /** Whether this member has applied everything that was committed when it started. The first served read proves it. */
  get hasCaughtUp(): boolean {
    return this.#hasCaughtUp;
  }

  /** When the ReadIndex of the last served batch was requested. Everything that was committed by then is applied. */
  get caughtUpAt(): Timestamp {
    return this.#caughtUpAt;
  }

  /**
   * Serves a read once it is linearizable: immediately if this member is a quorum by itself and has applied its
   * commits.
   */
  wait(read: WaitingRead): void {
    const index = this.#raft.singleVoterReadIndex;
    if (index !== undefined && index <= this.#progress.applied.index) {
      this.#hasCaughtUp = true;
      this.#spans?.singleVoterRead(index);
      return read.serve();
    }
    this.#size++;
    if (this.#nextBatchReads.push(read) === 1) this.#atIterationEnd(() => this.#requestReadIndex());
  }

  /** Resolves to true once everything committed now has been applied, and to false on a rejection or timeout. */
  caughtUp(timeoutMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (isCaughtUp: boolean): void => {
        timer.cancel();
        resolve(isCaughtUp);
      };
      const read: WaitingRead = { isBackground: true, serve: () => end(true), reject: () => end(false) };
      const timer = this.#clock.after(timeoutMs, () => {
        this.remove(read);
        resolve(false);
      });
      this.wait(read);
    });
  }

  /** Returns the read of a client's request, if it waits here. */
  find(serial: number): WaitingRead | undefined {
    return this.#locate(serial)?.read ?? this.#nextBatchReads.find((read) => read.serial === serial);
  }

  /** Removes a read without calling it. @returns false if it does not wait here. */
  remove(read: WaitingRead): boolean {
    const key = read.serial ?? read;
    const reads = this.#locate(key)?.batch.reads ?? this.#nextBatchReads;
    const position = reads.indexOf(read);
    if (position < 0) return false;
    reads.splice(position, 1);
    this.#locations.delete(key);
    this.#size--;
    return true;
  }

  /** Handles a ReadIndex response. Its batch, and all earlier ones, may be served once `index` is applied. */
  handleReadState({ context, index }: ReadState): void {
    const spans = this.#spans?.isIdle === false ? this.#spans : undefined;
    if (!this.#assignReadIndex(context, index)) this.#observe.readIndexSlow();
    else if (spans === undefined) this.applied();
    else spans.releasing(() => this.applied());
    if (spans !== undefined) this.#traceApplyWaits(spans);
  }

  #traceApplyWaits(spans: ReadSpans): void {
    for (const { reads, index } of this.#waiting) {
      if (index === undefined) return;
      for (const { serial } of reads) if (serial !== undefined) spans.awaitingApply(serial, index);
    }
  }

  /** Entries have been applied: serves the reads that waited for them. */
  applied(): void {
    if (this.#waiting.length === 0) return;
    const { index } = this.#progress.applied;
    while (this.#waiting.length > 0) {
      const batch = this.#waiting[0] as Batch;
      if (batch.index === undefined || batch.index > index) return;
      this.#waiting.shift();
      this.#hasCaughtUp = true;
      this.#caughtUpAt = batch.requestedAt;
      this.#release(batch);
      this.#asTask(() => {
        for (const read of batch.reads) read.serve();
      });
    }
  }

  /**
   * The leader has changed. Either repeats the request to the new leader or, as etcd does, rejects the reads that have
   * no index yet.
   */
  leaderChanged({ retries = false } = {}): void {
    if (retries) {
      const newest = this.#waiting.at(-1);
      if (newest === undefined) return;
      const context = this.#contextOf(newest.number);
      this.#spans?.readIndexRepeated(context);
      return this.#inputQueue.stepNow({ kind: "read-index", context });
    }
    const unconfirmed = this.#removeBatches(({ index }) => index === undefined);
    if (unconfirmed.some((read) => read.isBackground !== true)) this.#observe.readIndexFailed();
    for (const read of unconfirmed) read.reject({ code: "server/leader-changed" });
  }

  /** This member cannot apply. Rejects the reads that only wait for apply, so that clients retry at another member. */
  stalled(): void {
    const awaitingApply = this.#removeBatches(({ index }) => index !== undefined);
    for (const read of awaitingApply) read.reject({ code: "server/timed-out" });
  }

  /** Rejects all waiting reads. */
  stop(): void {
    const reads = this.#removeBatches(() => true).concat(this.#nextBatchReads);
    this.#size = 0;
    this.#nextBatchReads = [];
    this.#retryTimer?.cancel();
    this.#retryTimer = undefined;
    for (const read of reads) read.reject({ code: "server/stopped" });
  }

  /** Removes batches. @returns their reads. */
  #removeBatches(shouldRemove: (batch: Batch) => boolean): WaitingRead[] {
    const removed = this.#waiting.filter(shouldRemove);
    this.#waiting = this.#waiting.filter((batch) => !shouldRemove(batch));
    for (const batch of removed) this.#release(batch);
    return removed.flatMap(({ reads }) => reads);
  }

  /** Removes a batch's reads from the count and from the lookup table. */
  #release({ reads, isIndexed }: Batch): void {
    this.#size -= reads.length;
    if (isIndexed) for (const read of reads) this.#locations.delete(read.serial ?? read);
  }

  #locate(key: number | WaitingRead): ReadLocation | undefined {
    const firstUnindexed = this.#waiting.findLastIndex(({ isIndexed }) => isIndexed) + 1;
    for (const batch of this.#waiting.slice(firstUnindexed)) {
      batch.isIndexed = true;
      for (const read of batch.reads) this.#locations.set(read.serial ?? read, { read, batch });
    }
    return this.#locations.get(key);
  }

  #requestReadIndex(): void {
    if (this.#nextBatchReads.length === 0) return;
    const number = ++this.#lastBatchNumber;
    const requestedAt = { monotonicMs: this.#clock.monotonicMs(), wallMs: this.#clock.wallMs() };
    this.#waiting.push({ number, reads: this.#nextBatchReads, requestedAt, index: undefined, isIndexed: false });
    this.#nextBatchReads = [];
    const context = this.#contextOf(number);
    this.#spans?.readIndexRequested(context);
    this.#inputQueue.stepNow({ kind: "read-index", context });
    // Most requests have their response by then. A timer that needs its own wake-up is set only for the others.
    this.#retryTimer ??= this.#clock.after(retryMs / 2, () => this.#retryReadIndex(), "coarse");
  }

  /**
   * Repeats the newest request, which covers all earlier ones. A request or its response may be lost, and so may the
   * entries up to an index that was returned before they were committed.
   */
  #retryReadIndex(): void {
    this.#retryTimer = undefined;
    this.#waiting = this.#waiting.filter(({ reads }) => reads.length > 0);
    const [oldest, newest] = [this.#waiting[0], this.#waiting.at(-1)];
    if (oldest === undefined || newest === undefined) return;
    const nowMs = this.#clock.monotonicMs();
    const remainingMs = ({ requestedAt }: Batch): number => requestedAt.monotonicMs + retryMs - nowMs;
    const isDue = remainingMs(oldest) < 1;
    if (this.#waiting.some((batch) => remainingMs(batch) < 1 && isDelayingClient(batch))) {
      this.#logger?.warn("waiting for ReadIndex response took too long, retrying", { "retry-timeout": `${retryMs}ms` });
    }
    if (isDue) this.#inputQueue.stepNow({ kind: "read-index", context: this.#contextOf(newest.number) });
    this.#retryTimer = this.#clock.after(isDue ? retryMs : remainingMs(oldest), () => this.#retryReadIndex());
  }

  #contextOf(number: number): Uint8Array {
    const context = new Uint8Array(readContextBytes);
    context.set(this.#incarnationId);
    writeFixed(context, incarnationBytes, readContextBytes, number);
    return context;
  }

  /** Assigns a response's index to its batch and to earlier ones. @returns false if no batch waited for it. */
  #assignReadIndex(context: Uint8Array, index: LogIndex): boolean {
    if (context.length !== readContextBytes) return false;
    for (let i = 0; i < incarnationBytes; i++) if (context[i] !== this.#incarnationId[i]) return false;
    const number = readFixed(context, incarnationBytes, readContextBytes);
    const count = this.#countUpTo(number);
    // The response is also valid for earlier batches, whose reads arrived before its request was sent. So the indexes
    // never decrease from one batch to the next.
    for (let position = count - 1; position >= 0; position--) {
      const batch = this.#waiting[position] as Batch;
      if (batch.index !== undefined && batch.index <= index) break;
      batch.index = index;
    }
    return count > 0;
  }

  /** How many waiting batches have at most this number. */
  #countUpTo(number: number): number {
    let low = 0;
    let high = this.#waiting.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#waiting[middle] as Batch).number <= number) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
