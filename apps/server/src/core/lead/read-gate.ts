import type { Clock, Logger, LogIndex, Random, Timer } from "@quorate/common";
import type { RaftNode, ReadState } from "@quorate/raft";
import type { Fault } from "@quorate/state-machine";
import type { Turn } from "../../ports/turn.js";
import type { CoreObserver } from "../contract/core-options.js";
import type { Inbox } from "../contract/inbox.js";
import type { Progress } from "../contract/progress.js";
import type { ReadSpans } from "../tracing/read-spans.js";
import { readFixed, writeFixed } from "../wire/fixed-number.js";
import { readContextBytes } from "../wire/read-question.js";

const retryMs = 500;
const lifeBytes = 8;

/**
 * A read that has to see everything that was committed when it came. One of the two is called,
 * once.
 */
export interface WaitingRead {
  /** Of the client's request, by which `find` knows it. */
  readonly serial?: number;
  /** No request depends on it, so its failure is not counted. */
  readonly isBackground?: boolean;
  /** All that was committed when the read came is applied. */
  serve(): void;
  refuse(fault: Fault): void;
}

/** The reads of one turn, which share one question to the leader. */
type Batch = { readonly number: number; readonly reads: WaitingRead[]; index: LogIndex | undefined; isListed: boolean };
type Place = Readonly<{ read: WaitingRead; batch: Batch }>;

function isDelayingClient({ index, reads }: Batch): boolean {
  return index === undefined && reads.some((read) => read.isBackground !== true);
}

/**
 * Lets linearizable reads through. All reads that come in one turn share one question to the
 * leader; each is served once the entries that were committed when it was asked have been applied.
 * @see Ongaro, Consensus: Bridging Theory and Practice, section 6.4.
 */
export class ReadGate {
  readonly #raft: Pick<RaftNode, "loneReadIndex">;
  readonly #inbox: Pick<Inbox, "stepNow">;
  readonly #progress: Pick<Progress, "applied">;
  readonly #spans: ReadSpans | undefined;
  readonly #asTask: (run: () => void) => void;
  readonly #clock: Clock;
  readonly #turn: Turn;
  readonly #logger: Logger | undefined;
  readonly #observe: Pick<CoreObserver, "readIndexSlow" | "readIndexFailed">;
  /**
   * Tells answers for this run of the process from those for an earlier one, which say nothing
   * about its reads.
   */
  readonly #life: Uint8Array;
  #gathering: WaitingRead[] = [];
  /** Oldest first. */
  #waiting: Batch[] = [];
  /** The reads of the listed batches, by serial if they have one. Few reads are ever looked up, so batches are listed on demand. */
  readonly #places = new Map<number | WaitingRead, Place>();
  #size = 0;
  #number = 0;
  #hasCaughtUp = false;
  /** It is left running when all reads are served: to set one for each read would cost more. */
  #retry: Timer | undefined;
  #retryAtMs = 0;

  constructor(
    parts: {
      raft: Pick<RaftNode, "loneReadIndex">;
      inbox: Pick<Inbox, "stepNow">;
      progress: Pick<Progress, "applied">;
      spans?: ReadSpans;
      /** Serves a batch as one task of the scheduler, which its gets can join. */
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

  /** Reads that wait. */
  get size(): number {
    return this.#size;
  }

  /** Whether this member has applied all that its cluster had committed when it started. The first read that passes proves it. */
  get hasCaughtUp(): boolean {
    return this.#hasCaughtUp;
  }

  /** Serves a read as soon as it may be: at once where there is no other member to be asked. */
  wait(read: WaitingRead): void {
    const index = this.#raft.loneReadIndex;
    if (index !== undefined && index <= this.#progress.applied.index) {
      this.#hasCaughtUp = true;
      this.#spans?.allowedAlone(index);
      return read.serve();
    }
    this.#size++;
    if (this.#gathering.push(read) === 1) this.#turn(() => this.#askForGathered());
  }

  /** True when all that is committed now has been applied. False when this member cannot get there, or after the timeout. */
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

  /** The read of a client's request, if it waits here. */
  find(serial: number): WaitingRead | undefined {
    return this.#placeOf(serial)?.read ?? this.#gathering.find((read) => read.serial === serial);
  }

  /** Takes a read back. @returns false when it does not wait here. */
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

  /**
   * The leader has answered a question: its reads, and earlier ones, may be served once `index` is
   * applied.
   */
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

  /** Another member leads. It is asked what the old leader has not answered, or else those reads are refused, as in etcd. */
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

  /** This member cannot apply: reads that only wait for that are refused, so that clients retry at another member. */
  stalled(): void {
    const behind = this.#take(({ index }) => index !== undefined);
    for (const read of behind) read.refuse({ code: "server/timed-out" });
  }

  /** Refuses all reads that wait. */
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
   * A question or its answer may be lost, and so may entries that an answer counted as good as committed. The newest question stands for all
   * before it.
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

  /** @returns false when nobody waited for this answer. */
  #note(context: Uint8Array, index: LogIndex): boolean {
    if (context.length !== readContextBytes) return false;
    for (let i = 0; i < lifeBytes; i++) if (context[i] !== this.#life[i]) return false;
    const number = readFixed(context, lifeBytes, readContextBytes);
    const count = this.#countUpTo(number);
    // A later question confirms earlier ones too: they were asked before it, and this index is at
    // least theirs. So the indexes never fall from one batch to the next.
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
