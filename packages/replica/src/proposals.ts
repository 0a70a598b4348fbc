import type { MemberId, SpanContext } from "@quorate/common";
import type { RaftInput } from "@quorate/raft";
import { electionTicks, mebibyte } from "./options.js";
import { encodeProposal } from "./proposal-codec.js";
import { ReplicaError } from "./replica-error.js";
import type { Request, Requests } from "./requests.js";

/** What the user has asked to put into the log. */
export type Submission = Readonly<{
  payload: Uint8Array;
  isRosterChange: boolean;
  isAdoption?: boolean | undefined;
  trace: SpanContext | undefined;
}>;

type Pending = Submission & Readonly<{ sequence: number; request: Request }>;

/** Proposals on their way to the log; further ones wait here. One may always go. */
const windowBytes = 4 * mebibyte;
const firstRetryTicks = electionTicks / 2;
const lastRetryTicks = 4 * electionTicks;

/**
 * This member's unfinished proposals. They are numbered, and each names its unfinished predecessor. The applier takes
 * them only in that order and only once, so after any doubt all of them can be sent again.
 */
export class Proposals {
  readonly #requests: Requests;
  readonly #author: Readonly<{ id: MemberId; epoch: number }>;
  readonly #pending = new Map<number, Pending>();
  #unsent = new Set<Pending>();
  #lastSequence = 0;
  #lastSent = 0;
  #sentBytes = 0;
  #idleTicks = 0;
  #retryTicks = firstRetryTicks;

  constructor(requests: Requests, author: Readonly<{ id: MemberId; epoch: number }>) {
    this.#requests = requests;
    this.#author = author;
  }

  add(request: Request, { payload, isRosterChange, isAdoption, trace }: Submission): void {
    const pending = { payload, isRosterChange, isAdoption, trace, request, sequence: ++this.#lastSequence };
    this.#pending.set(pending.sequence, pending);
    this.#unsent.add(pending);
    request.onEnd = () => {
      this.#pending.delete(pending.sequence);
      if (!this.#unsent.delete(pending)) this.#sentBytes -= request.bytes;
      if (this.#pending.size === 0) this.resend();
    };
  }

  /** Hands waiting proposals to Raft. @param proposer this member's position in the roster. */
  send(proposer: number, step: (input: RaftInput) => void): void {
    const { id, epoch } = this.#author;
    let proposals: { data: Uint8Array }[] = [];
    for (const pending of this.#unsent) {
      if (this.#sentBytes >= windowBytes) break;
      const { isAdoption, sequence, trace, payload, request } = pending;
      const data = encodeProposal({ isAdoption, proposer, epoch, sequence, previous: this.#lastSent, trace, payload });
      this.#unsent.delete(pending);
      this.#lastSent = sequence;
      this.#sentBytes += request.bytes;
      request.isSent = true;
      if (!pending.isRosterChange) {
        proposals.push({ data });
        continue;
      }
      step({ kind: "propose-batch", proposals });
      proposals = [];
      // Raft only has to admit one change at a time. What changes is decided when the entry is applied.
      step({
        kind: "propose-conf-change",
        change: { version: 1, change: { kind: "update", member: id }, context: data },
      });
    }
    if (proposals.length > 0) step({ kind: "propose-batch", proposals });
  }

  /** Everything that was sent may be lost. */
  resend(): void {
    this.#unsent = new Set(this.#pending.values());
    this.#lastSent = 0;
    this.#sentBytes = 0;
    this.#resetTimer();
  }

  /** Resends when nothing has been applied for a while, with growing pauses. */
  tick(): void {
    if (this.#sentBytes === 0 || ++this.#idleTicks < this.#retryTicks) return;
    const retryTicks = Math.min(2 * this.#retryTicks, lastRetryTicks);
    this.resend();
    this.#retryTicks = retryTicks;
  }

  /** A proposal of this run has been applied. */
  applied(sequence: number, result: unknown, error: ReplicaError | undefined): void {
    this.#resetTimer();
    const request = this.#pending.get(sequence)?.request;
    if (request === undefined) return;
    if (error === undefined) this.#requests.resolve(request, result);
    else this.#requests.reject(request, error);
  }

  /** A snapshot includes this run's proposals up to `last`. None that is unfinished can have been skipped. */
  covered(last: number): void {
    for (const { sequence, request, isRosterChange, isAdoption } of this.#pending.values()) {
      if (sequence > last) return;
      const message = "the command was applied, but this member caught up from a snapshot and never saw its result";
      // The caller of a membership change finds its result in the roster.
      if (isRosterChange || isAdoption) this.#requests.resolve(request, undefined);
      else this.#requests.reject(request, new ReplicaError("replica/result-lost", message, { outcome: "applied" }));
    }
  }

  #resetTimer(): void {
    this.#idleTicks = 0;
    this.#retryTicks = firstRetryTicks;
  }
}
