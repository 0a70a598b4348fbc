import type { LogIndex, MemberId, Term } from "@quorate/common";
import { jointCommitted, type VoterHalves } from "./quorum.js";

/** A ReadIndex request. `from` is the requester, and `requestTerm` its term at the time of the request, if known. */
export type ReadRequest = Readonly<{ from: MemberId; context: Uint8Array; requestTerm?: Term | undefined }>;

/** A request whose index is fixed, and which waits for a quorum to confirm the leadership. */
export type UnconfirmedRead = Readonly<{ number: number; index: LogIndex; request: ReadRequest }>;

/**
 * The pending ReadIndex requests of one leader term, numbered from 1. A heartbeat carries the newest number, and its
 * response confirms that read and all earlier ones, so one heartbeat round serves every pending read.
 *
 * A quorum-only read is one whose heartbeat went only to the fastest followers (`readConfirmations: "few"`).
 * @see thesis, section 6.4.
 */
export class ReadQueue {
  /** Requests that came before the leader had committed anything in its term. */
  #waiting: ReadRequest[] = [];
  #unconfirmed: UnconfirmedRead[] = [];
  /** For each member, the number of the newest read that it has confirmed. */
  readonly #acknowledged = new Map<MemberId, number>();
  /** The number of the newest read. */
  #newest = 0;
  /** The members whose last response arrived after a quorum had already confirmed the read. */
  readonly #late = new Set<MemberId>();
  /** The number of the newest read whose heartbeat went to all members. */
  #newestSentToAll = 0;
  /** The number of the newest read at the previous call of `isStuck`. */
  #newestAtLastCheck = 0;

  get length(): number {
    return this.#waiting.length + this.#unconfirmed.length;
  }

  /** The number of the newest unconfirmed read, which heartbeats carry. */
  get newestUnconfirmed(): number | undefined {
    return this.#unconfirmed.length === 0 ? undefined : this.#newest;
  }

  isLate(member: MemberId): boolean {
    return this.#late.has(member);
  }

  /** Records that a heartbeat for all reads so far is being sent to every member. */
  markSentToAll(): void {
    this.#newestSentToAll = this.#newest;
  }

  /** True while quorum-only reads are pending. */
  get hasQuorumOnlyReads(): boolean {
    return this.#unconfirmed.length > 0 && this.#newest > this.#newestSentToAll;
  }

  /** Whether a quorum-only read has been pending since the previous call. If so, resets the set of late members. */
  isStuck(): boolean {
    const first = Math.max(this.#unconfirmed[0]?.number ?? 0, this.#newestSentToAll + 1);
    const isStuck = this.hasQuorumOnlyReads && first <= this.#newestAtLastCheck;
    this.#newestAtLastCheck = this.#newest;
    if (isStuck) this.#late.clear();
    return isStuck;
  }

  /** Holds a request back until the leader has committed an entry in its term. */
  wait(request: ReadRequest): void {
    this.#waiting.push(request);
  }

  /** Takes out the requests that waited for the first commit of the term. */
  takeWaiting(): readonly ReadRequest[] {
    if (this.#waiting.length === 0) return [];
    const waiting = this.#waiting;
    this.#waiting = [];
    return waiting;
  }

  /** Assigns the next number to a request, and records the leader's own confirmation. */
  add(request: ReadRequest, index: LogIndex, self: MemberId): void {
    this.#newest++;
    this.#unconfirmed.push({ number: this.#newest, index, request });
    this.#acknowledged.set(self, this.#newest);
  }

  /** Records that `member` confirms all reads up to `number`. @returns the reads that now have a quorum, in order. */
  acknowledge(member: MemberId, number: number, voters: VoterHalves): readonly UnconfirmedRead[] {
    const acknowledged = this.#acknowledged;
    const oldest = this.#unconfirmed[0]?.number ?? Number.POSITIVE_INFINITY;
    if (number < oldest) this.#late.add(member);
    else this.#late.delete(member);
    if (number > (acknowledged.get(member) ?? 0)) acknowledged.set(member, Math.min(number, this.#newest));
    const confirmed = jointCommitted(voters, (voter) => (acknowledged.get(voter) ?? 0) as LogIndex);
    let count = 0;
    for (const read of this.#unconfirmed) {
      if (read.number > confirmed) break;
      count++;
    }
    return count === 0 ? [] : this.#unconfirmed.splice(0, count);
  }
}
