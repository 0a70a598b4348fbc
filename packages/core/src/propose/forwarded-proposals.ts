import { type Clock, IdMap, type LogIndex, type MemberId, type Term, type Timer } from "@quorate/common";
import {
  decodeConfChange,
  type EntryId,
  type ProposedEntry,
  type RaftInput,
  type RaftMessage,
  type RaftNode,
} from "@quorate/raft";
import { type EtcdCompatibility, viewEntry } from "@quorate/state-machine";
import { type CoreOptions, electionTimeoutMs } from "../contract/core-options.js";
import { readConfChange } from "../wire/conf-change-id.js";

/** Further requests are not tracked, and end with their timeout. */
const trackedMax = 262_144;

export type ClientProposal = Readonly<{ kind: "propose"; data: Uint8Array; proposalId: number }> & {
  /**
   * The last applied entry at the time of the permission check. It is set only while no ReadIndex has confirmed that
   * check.
   */
  checkedAt?: EntryId | undefined;
};

/** The conditions under which a forwarded proposal may enter the log. */
export type TermBinding = Readonly<{
  /** Only the leader of this term may append the entries, and no member forwards them again. */
  onlyInTerm: Term;
  /** The leader returns the entries to their sender if permissions have changed after this index. */
  checkedAt?: LogIndex;
  /** The leader has not appended the entries, and never will. */
  isReturned?: true;
}>;

export type ProposeMessage = Extract<RaftMessage, { kind: "propose" }> & Partial<TermBinding>;

/** A batch of Raft messages as it was sent to a peer. The receiver deduplicates batches, so it is safe to resend. */
type SentBatch = Readonly<{ to: MemberId; parts: readonly Uint8Array[] }>;

type Tracked = {
  /** Absent if it is never proposed again: a membership change, this member's own entry, or one whose client has left. */
  proposal: ClientProposal | undefined;
  /** The term in which it was sent or appended. Undefined while it waits at this member. */
  term: Term | undefined;
  /** It can enter the log only in that term, and this member would see it there. */
  isBound: boolean;
  /** The batch in which a bound proposal was sent, kept for a resend. */
  batch: SentBatch | undefined;
  /** The previous sweep for timed-out requests has already seen it, so the next one abandons it. */
  wasSeenBySweep: boolean;
};

type Dependencies = Readonly<{
  raft: Pick<RaftNode, "id" | "term" | "isLeader">;
  /** `isMigrating`: the cluster is being migrated from etcd, so the leader may be an etcd member. */
  policy: Pick<EtcdCompatibility, "isMigrating">;
  /** The request may or may not be committed. */
  lost(serial: number): void;
  /** The proposal is certainly not in the log, and never will be. */
  proposeAgain(proposal: ClientProposal): void;
  /** Like `proposeAgain`, for a proposal that the leader returned because its permission check may be outdated. */
  checkAgain(proposal: ClientProposal): void;
}>;

/**
 * Tracks the proposals that this member has given to a leader, so that those lost in a leader change can be retried
 * without being applied twice.
 *
 * A proposal is *bound* to a term if only that term's leader may append it. Once an entry of a later term is applied,
 * so is everything that earlier terms will ever commit. A bound proposal that is still missing then is proposed again.
 * An unbound one fails, because a delayed message or the old leader can still deliver it to the new leader.
 * @see contributing/decisions/0067-fault-masking.md
 */
export class ForwardedProposals {
  readonly #dependencies: Dependencies;
  readonly #clock: Clock;
  readonly #options: Pick<CoreOptions, "raft" | "limits">;
  readonly #tracked = new IdMap<Tracked>();
  #appliedTerm = 0;
  /** The last term that began with a leadership transfer. */
  #transferTerm = 0;
  #sweptAtMs = 0;
  #timer: Timer | undefined;

  constructor(dependencies: Dependencies, options: Pick<CoreOptions, "raft" | "limits">, ports: { clock: Clock }) {
    this.#dependencies = dependencies;
    this.#options = options;
    this.#clock = ports.clock;
  }

  /**
   * A client's request is about to be proposed for the first time. Without the feature gate `FaultMasking`, it is never
   * proposed again.
   */
  register(proposal: ClientProposal): void {
    if (this.#options.raft.masksFaults === false || this.#dependencies.policy.isMigrating) return;
    this.#track(proposal.proposalId, proposal);
  }

  /** Raft has accepted an input. A proposal is now in this leader's log, or on its way to the leader. */
  stepped(input: RaftInput): void {
    if (input.kind === "propose" || input.kind === "propose-conf-change") {
      if (input.proposalId !== undefined) this.markSent(input.proposalId);
    } else if (input.kind === "message") {
      const { message } = input;
      if (message.kind === "propose") for (const serial of this.#ownSerials(input)) this.markSent(serial);
      else if (message.kind === "timeout-now") this.#transferTerm = message.term + 1;
      else if (message.kind === "vote" && message.isTransfer) this.#transferTerm = message.term;
    }
  }

  /**
   * Whether a forwarded proposal is bound to a term that this member does not lead. Its sender will detect the loss.
   */
  isOutdated(input: RaftInput): boolean {
    if (input.kind !== "message" || input.message.kind !== "propose") return false;
    const { onlyInTerm } = input.message as ProposeMessage;
    const { raft } = this.#dependencies;
    return onlyInTerm !== undefined && !(raft.isLeader && raft.term === onlyInTerm);
  }

  /**
   * An entry of this member is about to leave in `batch`, for a leader that honors `onlyInTerm`.
   * @returns true if it must be sent for the current term only.
   */
  bind(entry: ProposedEntry, batch: SentBatch): boolean {
    const tracked = this.#tracked.get(serialOf(entry) ?? -1);
    if (tracked?.proposal?.data !== entry.data || tracked.term !== this.#dependencies.raft.term) return false;
    tracked.isBound = true;
    tracked.batch = batch;
    return true;
  }

  /** Like `bind`, for a request that leaves without passing through Raft. @returns false if it must not be sent. */
  bindChecked(proposal: ClientProposal, batch: SentBatch): boolean {
    if (this.#tracked.get(proposal.proposalId)?.proposal !== proposal) return false;
    this.markSent(proposal.proposalId);
    return this.bind({ kind: "normal", data: proposal.data }, batch);
  }

  /** The leader has returned requests. One that has been proposed again meanwhile has no `checkedAt`, and is left alone. */
  returned({ entries }: ProposeMessage): void {
    for (const entry of entries) {
      const proposal = this.#tracked.get(serialOf(entry) ?? -1)?.proposal;
      if (proposal?.checkedAt === undefined) continue;
      this.markUnsent(proposal);
      this.#dependencies.checkAgain(proposal);
    }
  }

  /** The batches sent to a member that contain requests which are still pending. */
  batchesTo(member: MemberId): Set<SentBatch["parts"]> {
    const batches = new Set<SentBatch["parts"]>();
    for (const { batch } of this.#tracked.values()) if (batch?.to === member) batches.add(batch.parts);
    return batches;
  }

  /** A proposal could not be sent and waits here, so it is safe to send to the next leader. */
  markUnsent(input: RaftInput | ClientProposal): void {
    for (const serial of "checkedAt" in input ? [input.proposalId] : this.#ownSerials(input)) {
      const proposal = this.#tracked.get(serial)?.proposal;
      this.#tracked.delete(serial);
      if (proposal !== undefined) this.#track(serial, proposal);
    }
  }

  markSent(serial: number): void {
    const { term, isLeader } = this.#dependencies.raft;
    const tracked = this.#tracked.get(serial) ?? (isLeader ? undefined : this.#track(serial, undefined));
    if (tracked === undefined) return;
    tracked.term = term;
    tracked.isBound = isLeader;
  }

  has(serial: number): boolean {
    return this.#tracked.get(serial) !== undefined;
  }

  /** @returns false when it was not tracked. */
  delete(serial: number): boolean {
    return this.#tracked.size > 0 && this.#tracked.delete(serial);
  }

  /** The client has gone and would not expect the write to take effect much later, so it is not proposed again. */
  abandon(serial: number): void {
    const tracked = this.#tracked.get(serial);
    if (tracked === undefined) return;
    tracked.proposal = undefined;
    tracked.batch = undefined;
    if (tracked.term === undefined) this.#tracked.delete(serial);
  }

  /** Releases the requests that have outlasted their timeout. */
  ticked(): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#sweptAtMs < this.#options.limits.requestTimeoutMs) return;
    this.#sweptAtMs = nowMs;
    for (const [serial, tracked] of this.#tracked.entries()) {
      if (tracked.wasSeenBySweep) this.abandon(serial);
      tracked.wasSeenBySweep = true;
    }
  }

  /** A snapshot may contain any request that has been sent, so none of them is safe to propose again. */
  snapshotInstalled(): void {
    for (const tracked of this.#tracked.values()) tracked.isBound = false;
  }

  /** Called with the term of the last applied entry. Retries or fails the proposals of earlier terms. */
  applied(term: Term): void {
    if (term <= this.#appliedTerm) return;
    this.#appliedTerm = term;
    this.stop();
    for (const [serial, { proposal, isBound }] of this.#sentBefore(term)) {
      if (!isBound || proposal === undefined) continue;
      this.#tracked.delete(serial);
      this.#track(serial, proposal);
      this.#dependencies.proposeAgain(proposal);
    }
    if (this.#tracked.size === 0) return;
    // After a transfer the old leader forwards the unbound ones, so those still succeed.
    if (term === this.#transferTerm)
      this.#timer = this.#clock.after(electionTimeoutMs(this.#options.raft), () => this.#failBefore(term));
    else this.#failBefore(term);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #track(serial: number, proposal: ClientProposal | undefined): Tracked | undefined {
    if (this.#tracked.size >= trackedMax) return undefined;
    const tracked = { proposal, term: undefined, isBound: false, batch: undefined, wasSeenBySweep: false };
    this.#tracked.set(serial, tracked);
    return tracked;
  }

  /** The proposals that were sent in earlier terms, in the order of their arrival. */
  #sentBefore(term: Term): (readonly [number, Tracked])[] {
    return [...this.#tracked.entries()].filter(([, sent]) => (sent.term ?? term) < term);
  }

  #failBefore(term: Term): void {
    for (const [serial] of this.#sentBefore(term)) {
      this.#tracked.delete(serial);
      this.#dependencies.lost(serial);
    }
  }

  /** The requests in a message of this member that could not be sent, or that came back. */
  #ownSerials(input: RaftInput): number[] {
    if (input.kind !== "message" || input.message.kind !== "propose" || input.from !== this.#dependencies.raft.id)
      return [];
    return input.message.entries.flatMap((entry) => serialOf(entry) ?? []);
  }
}

export function serialOf({ kind, data }: ProposedEntry): number | undefined {
  return kind === "normal" ? viewEntry(data).serial : readConfChange(decodeConfChange(kind, data)).id?.serial;
}
