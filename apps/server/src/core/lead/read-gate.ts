import type { Clock, Logger, LogIndex, Random, Timer } from "@quorate/common";
import type { RaftNode, ReadState } from "@quorate/raft";
import type { ErrorDetail } from "@quorate/state-machine";
import type { Turn } from "../../ports/turn.js";
import type { CoreObserver } from "../contract/core-options.js";
import type { Inbox } from "../contract/inbox.js";
import type { Progress } from "../contract/progress.js";
import type { ReadSpans } from "../tracing/read-spans.js";
import { readFixed, writeFixed } from "../wire/fixed-number.js";
import { readContextBytes } from "../wire/read-question.js";

const retryMs = 500;
const lifeBytes = 8;

/** A read that must see everything that was committed when it arrived. Either `serve` or `refuse` is called, once. */
export interface WaitingRead {
  /** The serial of the client's request, by which `find` looks it up. */
  readonly serial?: number;
  /** No request depends on it, so its failure is not counted. */
  readonly isBackground?: boolean;
  /** Everything that was committed when the read arrived has been applied. */
  serve(): void;
  refuse(fault: ErrorDetail): void;
}

/** The reads of one event loop iteration, which share one ReadIndex request. `index` is set by its response. */
type Batch = { readonly number: number; readonly reads: WaitingRead[]; index: LogIndex | undefined; isListed: boolean };
type Place = Readonly<{ read: WaitingRead; batch: Batch }>;

function isDelayingClient({ index, reads }: Batch): boolean {
  return index === undefined && reads.some((read) => read.isBackground !== true);
}

/**
 * Makes reads linearizable without writing them to the log. This member's state may be stale, so it asks the leader
 * for its commit index, which the leader returns once a quorum has confirmed its leadership. A read is served when
 * that index has been applied here. All reads of one event loop iteration share one ReadIndex request, which is always
 * sent after they have arrived.
 * @see Ongaro, Consensus: Bridging Theory and Practice, section 6.4.
 */
export class ReadGate {
  readonly #raft: Pick<RaftNode, "singleVoterReadIndex">;
  readonly #inbox: Pick<Inbox, "stepNow">;
  readonly #progress: Pick<Progress, "applied">;
  readonly #spans: ReadSpans | undefined;
  readonly #asTask: (run: () => void) => void;
  readonly #clock: Clock;
  readonly #turn: Turn;
  readonly #logger: Logger | undefined;
  readonly #observe: Pick<CoreObserver, "readIndexSlow" | "readIndexFailed">;
  /**
   * A random ID of this process, sent in each context. A delayed response to an earlier process is not valid for the
   * reads of this one.
   */
  readonly #life: Uint8Array;
  #gathering: WaitingRead[] = [];
  /** Oldest first. */
  #waiting: Batch[] = [];
  /** A lookup table of waiting reads, by serial if they have one. Lookups are rare, so batches are added on demand. */
  readonly #places = new Map<number | WaitingRead, Place>();
  #size = 0;
  #number = 0;
  #hasCaughtUp = false;
  /** The timer keeps running when all reads are served, because setting one for each read would cost more. */
  #retry: Timer | undefined;
  #retryAtMs = 0;

  constructor(
    parts: {
      raft: Pick<RaftNode, "singleVoterReadIndex">;
      inbox: Pick<Inbox, "stepNow">;
      progress: Pick<Progress, "applied">;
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
    this.#raft = parts.raft;
    this.#inbox = parts.inbox;
    this.#progress = parts.progress;
    this.#spans = parts.spans;
    this.#asTask = parts.asTask ?? ((run) => run());
    this.#clock = ports.clock;
    this.#turn = ports.turn;
    this.#logger = ports.logger;
    this.#observe = ports.observe;
    this.#life = ports.random.bytes(lifeBytes);
  }

  /** The number of waiting reads. */
  get size(): number {
    return this.#size;
  }

  /** Whether this member has applied everything that was committed when it started. The first served read proves it. */
  get hasCaughtUp(): boolean {
    return this.#hasCaughtUp;
  }

  /**
   * Serves a read once it is linearizable: immediately if this member is a quorum by itself and has applied its
   * commits.
   */
  wait(read: WaitingRead): void {
    const index = this.#raft.singleVoterReadIndex;
    if (index !== undefined && index <= this.#progress.applied.index) {
      this.#hasCaughtUp = true;
      this.#spans?.allowedAlone(index);
      return read.serve();
    }
    this.#size++;
    if (this.#gathering.push(read) === 1) this.#turn(() => this.#askForGathered());
  }

  /** Resolves to true once everything committed now has been applied, and to false on a rejection or timeout. */
  caughtUp(timeoutMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (isCaughtUp: boolean): void => {
        timer.cancel();
        resolve(isCaughtUp);
      };
      const read: WaitingRead = { isBackground: true, serve: () => end(true), refuse: () => end(false) };
      const timer = this.#clock.after(timeoutMs, () => {
        this.forget(read);
        resolve(false);
      });
      this.wait(read);
    });
  }

  /** Returns the read of a client's request, if it waits here. */
  find(serial: number): WaitingRead | undefined {
    return this.#placeOf(serial)?.read ?? this.#gathering.find((read) => read.serial === serial);
  }

  /** Removes a read without calling it. @returns false if it does not wait here. */
  forget(read: WaitingRead): boolean {
    const key = read.serial ?? read;
    const reads = this.#placeOf(key)?.batch.reads ?? this.#gathering;
    const at = reads.indexOf(read);
    if (at < 0) return false;
    reads.splice(at, 1);
    this.#places.delete(key);
    this.#size--;
    return true;
  }

  /** Handles a ReadIndex response. Its batch, and all earlier ones, may be served once `index` is applied. */
  allowed({ context, index }: ReadState): void {
    if (this.#note(context, index)) this.applied();
    else this.#observe.readIndexSlow();
    if (this.#spans?.isQuiet === false) this.#traceBehind(this.#spans);
  }

  #traceBehind(spans: ReadSpans): void {
    for (const { reads, index } of this.#waiting) {
      if (index === undefined) return;
      for (const { serial } of reads) if (serial !== undefined) spans.behind(serial, index);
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
  leaderChanged({ asksAgain = false } = {}): void {
    if (asksAgain) {
      const newest = this.#waiting.at(-1);
      if (newest !== undefined) this.#inbox.stepNow({ kind: "read-index", context: this.#contextOf(newest.number) });
      return;
    }
    const unanswered = this.#take(({ index }) => index === undefined);
    if (unanswered.some((read) => read.isBackground !== true)) this.#observe.readIndexFailed();
    for (const read of unanswered) read.refuse({ code: "server/leader-changed" });
  }

  /** This member cannot apply. Rejects the reads that only wait for apply, so that clients retry at another member. */
  stalled(): void {
    const behind = this.#take(({ index }) => index !== undefined);
    for (const read of behind) read.refuse({ code: "server/timed-out" });
  }

  /** Rejects all waiting reads. */
  stop(): void {
    const reads = this.#take(() => true).concat(this.#gathering);
    this.#size = 0;
    this.#gathering = [];
    this.#retry?.cancel();
    this.#retry = undefined;
    for (const read of reads) read.refuse({ code: "server/stopped" });
  }

  /** Removes batches. @returns their reads. */
  #take(isTaken: (batch: Batch) => boolean): WaitingRead[] {
    const taken = this.#waiting.filter(isTaken);
    this.#waiting = this.#waiting.filter((batch) => !isTaken(batch));
    for (const batch of taken) this.#release(batch);
    return taken.flatMap(({ reads }) => reads);
  }

  #release({ reads, isListed }: Batch): void {
    this.#size -= reads.length;
    if (isListed) for (const read of reads) this.#places.delete(read.serial ?? read);
  }

  #placeOf(key: number | WaitingRead): Place | undefined {
    const firstUnlisted = this.#waiting.findLastIndex(({ isListed }) => isListed) + 1;
    for (const batch of this.#waiting.slice(firstUnlisted)) {
      batch.isListed = true;
      for (const read of batch.reads) this.#places.set(read.serial ?? read, { read, batch });
    }
    return this.#places.get(key);
  }

  #askForGathered(): void {
    if (this.#gathering.length === 0) return;
    const number = ++this.#number;
    if (this.#waiting.length === 0) this.#retryAtMs = this.#clock.monotonicMs() + retryMs;
    this.#waiting.push({ number, reads: this.#gathering, index: undefined, isListed: false });
    this.#gathering = [];
    const context = this.#contextOf(number);
    this.#spans?.asking(context);
    this.#inbox.stepNow({ kind: "read-index", context });
    this.#retry ??= this.#clock.after(retryMs, () => this.#askAgain());
  }

  /**
   * Repeats the newest request, which covers all earlier ones. A request or its response may be lost, and so may the
   * entries up to an index that was returned before they were committed.
   */
  #askAgain(): void {
    this.#retry = undefined;
    this.#waiting = this.#waiting.filter(({ reads }) => reads.length > 0);
    const newest = this.#waiting.at(-1);
    if (newest === undefined) return;
    const restMs = this.#retryAtMs - this.#clock.monotonicMs();
    const isDue = restMs < 1;
    if (isDue && this.#waiting.some(isDelayingClient)) {
      this.#logger?.warn("waiting for ReadIndex response took too long, retrying", { "retry-timeout": `${retryMs}ms` });
    }
    if (isDue) this.#inbox.stepNow({ kind: "read-index", context: this.#contextOf(newest.number) });
    this.#retry = this.#clock.after(isDue ? retryMs : restMs, () => this.#askAgain());
  }

  #contextOf(number: number): Uint8Array {
    const context = new Uint8Array(readContextBytes);
    context.set(this.#life);
    writeFixed(context, lifeBytes, readContextBytes, number);
    return context;
  }

  /** Assigns a response's index to its batch and to earlier ones. @returns false if no batch waited for it. */
  #note(context: Uint8Array, index: LogIndex): boolean {
    if (context.length !== readContextBytes) return false;
    for (let i = 0; i < lifeBytes; i++) if (context[i] !== this.#life[i]) return false;
    const number = readFixed(context, lifeBytes, readContextBytes);
    const count = this.#countUpTo(number);
    // The response is also valid for earlier batches, whose reads arrived before its request was sent. So the indexes
    // never decrease from one batch to the next.
    for (let at = count - 1; at >= 0; at--) {
      const batch = this.#waiting[at] as Batch;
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
