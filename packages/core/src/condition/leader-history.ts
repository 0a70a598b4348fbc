import type { Clock, MemberId } from "@quorate/common";
import { LeaderChange } from "@quorate/proto/internal";
import type { RaftEvent } from "@quorate/raft";

/**
 * A member's status report, which carries these changes, should fit into one packet, so that it passes a link that
 * drops large ones.
 */
const changesMax = 8;
/**
 * A leader change is attributed to a decision up to this long before it, or to a process exit up to this long after it.
 */
const attributionWindowMs = 5000;

/** The last leader changes, with what this member knows of their reasons. */
export class LeaderHistory {
  /** Newest first. */
  changes: readonly LeaderChange[] = [];
  /** The last term in which this member campaigned at the leader's request. */
  #transferTerm = 0;
  /** The last term in which this member became a quorum by itself. @see claimed */
  #claimTerm = 0;
  readonly #self: MemberId;
  readonly #clock: Clock;
  /** The last known leader, and the first and the latest tick at which it led. */
  #last: { leader: MemberId; term: number; sinceMs: number; seenAtMs: number } | undefined;
  #resignation: Readonly<{ reason: string; atMs: number }> | undefined;
  /** The times of the transfers that clients have requested, by their target. */
  readonly #requests = new Map<MemberId, number>();

  constructor(self: MemberId, ports: { clock: Clock }) {
    this.#self = self;
    this.#clock = ports.clock;
  }

  handleRaftEvent(event: RaftEvent): void {
    if (event.kind === "became-candidate" && event.isTransfer) this.#transferTerm = event.term;
    if (event.kind === "quorum-lost") this.resigning("no-quorum");
  }

  /**
   * This member has become a quorum by itself, through a claim at the witness. That is recorded even if it already led
   * this term.
   */
  claimed(term: number): void {
    if (this.#last?.term === term) this.#record(this.#self, term, this.#last, "witness-claim");
    else this.#claimTerm = term;
  }

  /** This member is about to give up the leadership. */
  resigning(reason: string): void {
    this.#resignation = { reason, atMs: this.#clock.monotonicMs() };
  }

  /**
   * A client requests a transfer, which explains only a change to that member. @returns a function to call if it fails.
   */
  requested(to: MemberId): () => void {
    if (to !== this.#self) this.#requests.set(to, this.#clock.monotonicMs());
    return () => void this.#requests.delete(to);
  }

  /** The reason for which this member has just transferred its leadership to `to`, if it has. */
  transferReason(to: MemberId): string | undefined {
    if (this.#last?.leader !== this.#self) return undefined;
    const { seenAtMs } = this.#last;
    const isRecent = (atMs = Number.NEGATIVE_INFINITY): boolean => seenAtMs - atMs < attributionWindowMs;
    if (isRecent(this.#requests.get(to))) return "requested";
    return isRecent(this.#resignation?.atMs) ? this.#resignation?.reason : undefined;
  }

  /** Whether the previous leader has asked this member to campaign in that term. */
  wasTransferred(term: number): boolean {
    return term === this.#transferTerm;
  }

  ticked({ leader, term }: { leader: MemberId | undefined; term: number }, isDown: (id: MemberId) => boolean): void {
    if (leader === undefined) return;
    const nowMs = this.#clock.monotonicMs();
    if (this.#last?.term !== term) {
      if (this.#last !== undefined) this.#record(leader, term, this.#last);
      this.#last = { leader, term, sinceMs: nowMs, seenAtMs: nowMs };
    }
    this.#last.seenAtMs = nowMs;
    const [newest] = this.changes;
    if (
      newest !== undefined &&
      nowMs - this.#last.sinceMs < attributionWindowMs &&
      isDown(newest.previousId as MemberId)
    )
      if (newest.reason !== "witness-claim") newest.reason = "stopped";
  }

  #record(leader: MemberId, term: number, previous: { leader: MemberId }, knownReason?: string): void {
    let reason = knownReason ?? (term === this.#claimTerm ? "witness-claim" : (this.transferReason(leader) ?? ""));
    if (reason === "" && leader === this.#self) reason = term === this.#transferTerm ? "transfer" : "timeout";
    this.#resignation = undefined;
    this.#requests.clear();
    const timeUs = BigInt(Math.round(this.#clock.wallMs() * 1000));
    const change = { term: BigInt(term), leaderId: leader, previousId: previous.leader, timeUs, reason };
    this.changes = [LeaderChange.create(change), ...this.changes.slice(0, changesMax - 1)];
  }
}
