import type { MemberId, SpanContext } from "@quorate/common";
import type { RaftInput } from "@quorate/raft";
import { electionTicks, mebibyte } from "./options.js";
import { encodeProposal } from "./proposal-codec.js";
import { ReplicaError } from "./replica-error.js";
import type { Request, Requests } from "./requests.js";

/** A command, a membership change or the start of an `adoptState` (an adoption) that the user wants to commit. */
export type Submission = Readonly<{
  payload: Uint8Array;
  isMembershipChange: boolean;
  isAdoption?: boolean | undefined;
  trace: SpanContext | undefined;
}>;

type Pending = Submission & Readonly<{ sequence: number; request: Request }>;

/** Further proposals are held back once this many bytes are in flight. One proposal of any size can always be sent. */
const windowBytes = 4 * mebibyte;
const firstRetryTicks = electionTicks / 2;
const lastRetryTicks = 4 * electionTicks;

/**
 * This member's unfinished proposals. Each has a sequence number and names its unfinished predecessor. The applier
 * accepts them only in that order and only once, so it is safe to resend all of them whenever some may have been lost.
 */
export class Proposals {
  readonly #requests: Requests;
  readonly #proposer: Readonly<{ id: MemberId; epoch: number }>;
  readonly #pending = new Map<number, Pending>();
  #unsent = new Set<Pending>();
  #lastSequence = 0;
  /** The sequence number of the last proposal that was sent, which the next one names as its predecessor. */
  #lastSent = 0;
  #sentBytes = 0;
  /** Ticks for which sent proposals have waited without any of them being applied. */
  #idleTicks = 0;
  #retryTicks = firstRetryTicks;

  constructor(requests: Requests, proposer: Readonly<{ id: MemberId; epoch: number }>) {
    this.#requests = requests;
    this.#proposer = proposer;
  }

  add(request: Request, { payload, isMembershipChange, isAdoption, trace }: Submission): void {
    const pending = { payload, isMembershipChange, isAdoption, trace, request, sequence: ++this.#lastSequence };
    this.#pending.set(pending.sequence, pending);
    this.#unsent.add(pending);
    request.onEnd = () => {
      this.#pending.delete(pending.sequence);
      if (!this.#unsent.delete(pending)) this.#sentBytes -= request.bytes;
      if (this.#pending.size === 0) this.resend();
    };
  }

  /** Passes unsent proposals to Raft. @param proposer this member's position in the member list. */
  send(proposer: number, step: (input: RaftInput) => void): void {
    const { id, epoch } = this.#proposer;
    let proposals: { data: Uint8Array }[] = [];
    for (const pending of this.#unsent) {
      if (this.#sentBytes >= windowBytes) break;
      const { isAdoption, sequence, trace, payload, request } = pending;
      const data = encodeProposal({ isAdoption, proposer, epoch, sequence, previous: this.#lastSent, trace, payload });
      this.#unsent.delete(pending);
      this.#lastSent = sequence;
      this.#sentBytes += request.bytes;
      request.isSent = true;
      if (!pending.isMembershipChange) {
        proposals.push({ data });
        continue;
      }
      step({ kind: "propose-batch", proposals });
      proposals = [];
      // An "update" suffices for Raft to admit one change at a time. The actual change is determined at apply.
      step({
        kind: "propose-conf-change",
        change: { version: 1, change: { kind: "update", member: id }, context: data },
      });
    }
    if (proposals.length > 0) step({ kind: "propose-batch", proposals });
  }

  /** Marks all unfinished proposals as unsent, because they may have been lost. */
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

  /** Completes the request of a proposal that this run of the process has made, and that has now been applied. */
  applied(sequence: number, result: unknown, error: ReplicaError | undefined): void {
    this.#resetTimer();
    const request = this.#pending.get(sequence)?.request;
    if (request === undefined) return;
    if (error === undefined) this.#requests.resolve(request, result);
    else this.#requests.reject(request, error);
  }

  /**
   * Completes the proposals up to `last`, which a restored snapshot includes. They apply in order, so none was skipped.
   */
  coveredBySnapshot(last: number): void {
    for (const { sequence, request, isMembershipChange, isAdoption } of this.#pending.values()) {
      if (sequence > last) return;
      const message = "the command was applied, but this member caught up from a snapshot and never saw its result";
      // The caller of a membership change finds its result in the member list.
      if (isMembershipChange || isAdoption) this.#requests.resolve(request, undefined);
      else this.#requests.reject(request, new ReplicaError("replica/result-lost", message, { outcome: "applied" }));
    }
  }

  #resetTimer(): void {
    this.#idleTicks = 0;
    this.#retryTicks = firstRetryTicks;
  }
}
