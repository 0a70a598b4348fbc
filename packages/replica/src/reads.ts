import type { LogIndex, SpanContext } from "@quorate/common";
import type { ReadState } from "@quorate/raft";
import type { Request, Requests } from "./requests.js";

type Read = {
  readonly request: Request;
  readonly query: () => unknown;
  readonly trace: SpanContext | undefined;
  /**
   * The number of the first ReadIndex request after the read began. That request or any later one can serve the read.
   */
  readonly round: number;
  /** The read index, once Raft has returned it. */
  index: LogIndex | undefined;
};

const retryTicks = 3;

/** Linearizable reads. All reads of one event loop iteration share a ReadIndex request. */
export class Reads {
  readonly #requests: Requests;
  readonly #epoch: number;
  readonly #awaitingIndex = new Set<Read>();
  /** These have an index, and wait until it is applied. */
  readonly #awaitingApply = new Set<Read>();
  /** The number of the latest ReadIndex request. Each request is called a round. */
  #round = 0;
  #idleTicks = 0;
  #isRoundDue = false;

  constructor(requests: Requests, epoch: number) {
    this.#requests = requests;
    this.#epoch = epoch;
  }

  add(request: Request, query: () => unknown, trace: SpanContext | undefined): void {
    const read: Read = { request, query, trace, round: this.#round + 1, index: undefined };
    this.#awaitingIndex.add(read);
    this.#isRoundDue = true;
    request.onEnd = () => this.#awaitingIndex.delete(read) || this.#awaitingApply.delete(read);
  }

  /** The next ReadIndex request, if one is due, with the spans of the reads that are new in it. */
  takeRound(): { context: Uint8Array; traces: readonly SpanContext[] } | undefined {
    if (!this.#isRoundDue || this.#awaitingIndex.size === 0) return undefined;
    this.#isRoundDue = false;
    this.#idleTicks = 0;
    const round = ++this.#round;
    const traces: SpanContext[] = [];
    for (const read of this.#awaitingIndex)
      if (read.trace !== undefined && read.round === round) traces.push(read.trace);
    // The epoch differs with each start, so a late response to a request from before a restart is not accepted.
    return { context: Buffer.from(`${this.#epoch} ${round}`), traces };
  }

  /** Schedules a new ReadIndex request for the waiting reads, because the last one may have been lost. */
  retry(): void {
    this.#isRoundDue = true;
  }

  tick(): void {
    if (++this.#idleTicks >= retryTicks) this.retry();
  }

  handleReadState({ context, index }: ReadState): void {
    const [epoch, round = 0] = Buffer.from(context).toString().split(" ").map(Number);
    if (epoch !== this.#epoch) return;
    for (const read of this.#awaitingIndex) {
      if (read.round > round) return;
      read.index = index;
      this.#awaitingIndex.delete(read);
      this.#awaitingApply.add(read);
    }
  }

  /** Runs the reads that the state as of `applied` satisfies. */
  serve(applied: LogIndex): void {
    for (const { request, query, index } of this.#awaitingApply) {
      if ((index as LogIndex) > applied) return;
      try {
        this.#requests.resolve(request, query());
      } catch (error) {
        this.#requests.reject(request, error);
      }
    }
  }
}
