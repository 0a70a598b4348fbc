import type { Clock, LeaseId, Logger, Span, Timer } from "@quorate/common";
import type { LeaseCheckpoint } from "@quorate/lease";
import { LeaseWork } from "@quorate/proto";
import type { Entry, RaftNode } from "@quorate/raft";
import { EntryField, type MemberState, MessageBuilder } from "@quorate/state-machine";
import type { Turn } from "../../ports/turn.js";
import type { CoreObserver } from "../contract/core-options.js";
import type { Progress } from "../contract/progress.js";
import type { LeaderLease } from "../lead/leader-lease.js";
import type { Proposals } from "../propose/proposals.js";
import type { ProposalSpans } from "../tracing/proposal-spans.js";
import { LeaseWorkInFlight } from "./lease-work-in-flight.js";
import { singleLeaseEntries } from "./single-lease-entries.js";

const lookMs = 500;

/** A longer silence of a leader's lease table means that the process was paused: looks come more often. */
export function pauseMs(electionMs: number): number {
  return lookMs + electionMs;
}

/** The shortest time that a lease ages between checkpoints. A crash of the leader gives it back. */
export const checkpointIntervalMinSeconds = 5;

/** A transfer must not wait for more checkpoints than this, nor the next leader for their apply. */
const transferCheckpointsMax = 50_000;
/** Checkpoints that one entry removes. */
const clearedPerEntryMax = 1000;

type DiskSpace = Readonly<{ leasesThatFit(leases: readonly LeaseId[]): readonly LeaseId[] }>;

/** Renewals of one lease that wait for an entry, and since when. */
type Waiting = { readonly sinceMs: number; readonly answers: ((ttlSeconds: number | undefined) => void)[] };

/**
 * Looks after the leases while this member leads: ends those that are overdue, and writes down how
 * much time the others have left. Both go through the log; nothing changes here before the entry is
 * applied.
 */
export class LeaseExpiry {
  readonly #state: MemberState;
  readonly #raft: RaftNode;
  readonly #progress: Progress;
  readonly #proposals: Proposals;
  readonly #leaderLease: LeaderLease;
  readonly #deletions: DiskSpace;
  readonly #timeoutMs: number;
  readonly #spans: ProposalSpans;
  readonly #observe: Pick<CoreObserver, "leasesExpired">;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #turn: Turn;
  #timer: Timer | undefined;
  #isLeading = false;
  #isStalled = false;
  /**
   * Renewals that wait for an entry to be committed: of an overdue lease for its end, of others for
   * the removal of their checkpoint.
   */
  readonly #waiting = new Map<LeaseId, Waiting>();
  readonly #inFlight = new LeaseWorkInFlight();
  /** Leases renewed in this turn whose checkpoints are to be removed. They share an entry. */
  #toClear: LeaseId[] = [];
  /** Waiting leases whose earlier proposals are all applied or lost once the present end of the log is applied. */
  #settling: Set<LeaseId> | undefined;

  constructor(
    parts: {
      state: MemberState;
      raft: RaftNode;
      progress: Progress;
      proposals: Proposals;
      spans: ProposalSpans;
      leaderLease: LeaderLease;
      deletions: DiskSpace;
    },
    options: { requestTimeoutMs: number },
    ports: { clock: Clock; turn: Turn; logger: Logger; observe: Pick<CoreObserver, "leasesExpired"> },
  ) {
    this.#state = parts.state;
    this.#raft = parts.raft;
    this.#progress = parts.progress;
    this.#proposals = parts.proposals;
    this.#spans = parts.spans;
    this.#leaderLease = parts.leaderLease;
    this.#deletions = parts.deletions;
    this.#timeoutMs = options.requestTimeoutMs;
    this.#observe = ports.observe;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#turn = ports.turn;
  }

  get isLeading(): boolean {
    return this.#isLeading;
  }

  /**
   * This member leads and has applied the first entry of its term.
   * @param extendMs how much time each lease gets on top, for the time without a leader.
   */
  lead(extendMs: number): void {
    if (this.#isLeading) return;
    this.#isLeading = true;
    this.#state.lessor.promote(this.#clock.monotonicMs(), extendMs);
    this.#timer = this.#clock.after(lookMs, () => this.#look(), "coarse");
  }

  /**
   * Another member leads: no lease ends by this one's clock, and renewals that wait have to go to
   * the new leader.
   */
  follow(): void {
    if (!this.#isLeading) return;
    this.stop();
    this.#state.lessor.demote();
    for (const { answers } of this.#waiting.values()) for (const tell of answers) tell(undefined);
    this.#waiting.clear();
  }

  /** Leases do not age under a stalled leader, which serves renewals only if it is the only voter. */
  stallChanged({ isStalled }: { isStalled: boolean }): void {
    if (isStalled) this.#state.lessor.suspend(this.#clock.monotonicMs());
    else this.#state.lessor.resume(this.#clock.monotonicMs());
    this.#isStalled = isStalled;
    for (const id of this.#waiting.keys()) this.#answerDuringStall(id);
  }

  /**
   * The only voter cannot remove a checkpoint while its disk stalls, and no other member can take over. It
   * acknowledges the shorter TTL that the lease would have after a restart.
   */
  #answerDuringStall(id: LeaseId): void {
    const { lessor } = this.#state;
    if (!this.#isStalled || this.#raft.loneReadIndex === undefined) return;
    if (lessor.isOverdue(id, this.#clock.monotonicMs())) return;
    for (const tell of this.#waiting.get(id)?.answers.splice(0) ?? []) tell(lessor.durableTtlSeconds(id));
  }

  stop(): void {
    this.#isLeading = false;
    this.#toClear = [];
    this.#inFlight.clear();
    this.#settling = undefined;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /**
   * Puts the remaining time of every lease into the log, before this member stops: a restart then
   * gives no lease its whole time again.
   */
  checkpointAll(leasesMax?: number): void {
    if (!this.#isLeading || !this.#state.compatibility.mayBatchLeaseWork) return;
    for (const checkpoints of this.#state.lessor.checkpointAll(this.#clock.monotonicMs(), leasesMax))
      this.#propose([], checkpoints);
  }

  /**
   * Puts the remaining times into the log ahead of a leadership transfer. The successor is elected
   * only when it has the whole log, so nothing has to wait for them.
   */
  transferring(): void {
    this.checkpointAll(transferCheckpointsMax);
  }

  committed(entries: readonly Entry[]): void {
    if (this.#inFlight.committed(entries, this.#raft.term)) this.applied();
  }

  /** Entries have been applied, which may have ended leases or removed checkpoints. */
  applied(): void {
    if (this.#waiting.size === 0) return;
    for (const [id, { answers }] of [...this.#waiting]) {
      const outcome = this.#tryRenewal(id);
      if (typeof outcome !== "number") continue;
      this.#waiting.delete(id);
      for (const tell of answers) tell(outcome);
    }
  }

  /** @returns the TTL that may be acknowledged now, 0 for a lease that is over, or what the renewal has to wait for. */
  #tryRenewal(id: LeaseId): number | "end" | "clearing" {
    const renewed = this.#state.lessor.renew(id, this.#clock.monotonicMs());
    if (renewed.kind === "not-found") return 0;
    const effect = this.#inFlight.effectOn(id, this.#progress.applied.index);
    if (renewed.kind === "pending") return effect === "ended" ? 0 : "end";
    return renewed.clearsCheckpoint && effect !== "cleared" ? "clearing" : renewed.ttlSeconds;
  }

  /**
   * Gives a lease its whole time again, if nothing has to wait for that.
   * @returns the TTL that is granted; undefined when only `renew` can tell.
   */
  renewNow(id: LeaseId): number | undefined {
    if (!this.#isLeading || !this.#state.lessor.has(id) || this.#waiting.has(id)) return undefined;
    const renewed = this.#state.lessor.renew(id, this.#clock.monotonicMs());
    if (renewed.kind !== "renewed" || renewed.clearsCheckpoint) return undefined;
    return renewed.ttlSeconds;
  }

  /**
   * Gives a lease its whole time again.
   * @param answer gets the TTL that is granted, 0 for a lease that is unknown or over, undefined
   *   when this member does not lead.
   */
  renew(id: LeaseId, answer: (ttlSeconds: number | undefined) => void): void {
    if (!this.#isLeading) return answer(undefined);
    const outcome = this.#tryRenewal(id);
    if (typeof outcome === "number") return answer(outcome);
    const waiting = this.#waiting.get(id);
    if (waiting !== undefined) {
      waiting.answers.push(answer);
      return this.#answerDuringStall(id);
    }
    this.#waiting.set(id, { sinceMs: this.#clock.monotonicMs(), answers: [answer] });
    // A new leader would count from the checkpoint, so the renewal is only safe once the checkpoint
    // is removed.
    if (outcome === "clearing") this.#clearCheckpoint(id);
    this.#answerDuringStall(id);
  }

  /**
   * The encoded `LeaseTimeToLiveResponse` without its header and keys. A lease that is unknown has a TTL of -1.
   */
  timeToLive(id: LeaseId): Uint8Array {
    const message = new MessageBuilder().wide(2, id);
    const found = this.#state.lessor.timeToLive(id, this.#clock.monotonicMs());
    if (found === undefined) return message.wide(3, -1n).take();
    return message.number(3, found.remainingSeconds).number(4, found.grantedSeconds).take();
  }

  #look(): void {
    this.#timer = this.#clock.after(lookMs, () => this.#look(), "coarse");
    this.#inFlight.prune(this.#progress.applied.index);
    this.#recoverLostProposals();
    // A leader that cannot confirm its leadership refuses renewals, so it must not end leases either.
    if (this.#state.lessor.hasWork(this.#clock.monotonicMs())) {
      this.#leaderLease.confirm((isConfirmed) => {
        if (isConfirmed && this.#isLeading) this.#proposeDue();
      });
    }
  }

  /**
   * A checkpoint or its removal is dropped when the log has too much uncommitted data. Renewals that
   * wait for it would wait until the next election.
   */
  #recoverLostProposals(): void {
    if (this.#waiting.size === 0 || this.#settling !== undefined) return;
    this.#proposals.flush();
    if (!this.#isLeading || this.#proposals.isHolding) return;
    const { lessor } = this.#state;
    const nowMs = this.#clock.monotonicMs();
    const settling = new Set<LeaseId>();
    for (const [id, { sinceMs }] of this.#waiting) {
      if (nowMs - sinceMs >= lookMs && !lessor.isOverdue(id, nowMs)) settling.add(id);
    }
    if (settling.size === 0) return;
    this.#settling = settling;
    this.#progress.whenApplied(this.#raft.status().lastIndex, this.#timeoutMs, (isApplied) => {
      if (this.#settling !== settling) return;
      this.#settling = undefined;
      for (const id of isApplied ? settling : []) {
        if (!this.#waiting.has(id)) continue;
        lessor.settleCheckpoints(id);
        this.#clearCheckpoint(id);
      }
    });
  }

  #clearCheckpoint(id: LeaseId): void {
    const count = this.#toClear.push(id);
    if (count === 1) this.#turn(() => this.#proposeClearing());
    else if (count === clearedPerEntryMax) this.#proposeClearing();
  }

  #proposeClearing(): void {
    const cleared = this.#toClear.splice(0).map((id) => ({ id, remainingTtlSeconds: 0 }));
    if (cleared.length > 0) this.#propose([], cleared);
  }

  #proposeDue(): void {
    const { expired: overdue, checkpoints } = this.#state.lessor.tick(this.#clock.monotonicMs());
    const expired = overdue.length === 0 ? overdue : this.#deletions.leasesThatFit(overdue);
    if (expired.length < overdue.length) this.#postpone(overdue, new Set(expired));
    let span: Span | undefined;
    if (expired.length > 0) {
      if (this.#state.compatibility.mayBatchLeaseWork)
        span = this.#spans.start("core.lease-expiry", { "lease.count": expired.length });
      this.#logger.debug("leases expired", { "lease.count": expired.length });
      this.#observe.leasesExpired(expired.length);
    }
    if (expired.length > 0 || checkpoints.length > 0) this.#propose(expired, checkpoints, span);
  }

  /** Their end would block the member until disk space is added. The lessor names them again after a few seconds. */
  #postpone(overdue: readonly LeaseId[], expired: ReadonlySet<LeaseId>): void {
    const postponed = overdue.filter((id) => !expired.has(id));
    this.#logger.warn("not enough free disk space to expire a lease; delete its keys in parts, or add disk space", {
      "lease.id": BigInt.asUintN(64, postponed[0] as LeaseId).toString(16),
      "lease.count": postponed.length,
    });
    for (const id of postponed) {
      for (const tell of this.#waiting.get(id)?.answers ?? []) tell(undefined);
      this.#waiting.delete(id);
    }
  }

  #propose(expired: readonly LeaseId[], checkpoints: readonly LeaseCheckpoint[], span?: Span): void {
    if (!this.#state.compatibility.mayBatchLeaseWork) return this.#proposeSingly(expired, checkpoints);
    for (const { id } of checkpoints) this.#settling?.delete(id);
    const work = {
      expired: [...expired],
      checkpoints: checkpoints.map(({ id, remainingTtlSeconds }) => ({
        ID: id,
        remainingTTL: BigInt(remainingTtlSeconds),
      })),
      term: BigInt(this.#raft.term),
      seenIndex: BigInt(this.#progress.applied.index),
    };
    const { serial } = this.#proposals.proposeOwn(EntryField.leaseWork, LeaseWork.encode(work), span);
    this.#inFlight.proposed(serial, expired, checkpoints);
  }

  /** Writes no remaining times, since an etcd leader may never clear them. It clears those of etcd. */
  #proposeSingly(expired: readonly LeaseId[], checkpoints: readonly LeaseCheckpoint[]): void {
    const cleared = checkpoints.filter(({ remainingTtlSeconds }) => remainingTtlSeconds === 0);
    for (const { id } of checkpoints) this.#state.lessor.settleCheckpoints(id);
    this.#proposals.appendAsLeader(this.#raft, (ids) => singleLeaseEntries({ expired, cleared }, ids));
  }
}
