import {
  checkInteger,
  checkType,
  type Clock,
  type LeaseId,
  type LogIndex,
  type Term,
  type Timer,
} from "@quorate/common";
import { checkNumber } from "@quorate/common/internal";
import type { LeaseLog } from "./lease-log.js";
import type { LeaseWork, Lessor } from "./lessor.js";
import { ProposalsInFlight } from "./proposals-in-flight.js";

/** The time between two scans for expired leases and due checkpoints, as in etcd. */
const scanIntervalMs = 500;
/**
 * The least lateness of a scan that counts as a pause of the process, during which leases do not age. A coarse timer
 * may be about 100 ms late, and if that counted, leases would never age.
 */
const pauseMinMs = 200;
/** A request that has waited this long for apply is rejected, because a stalled leader is about to be replaced. */
const applyWaitMs = 1000;
/** Limits the checkpoints before a leadership transfer, because the transfer and the next leader must wait for them. */
const transferCheckpointsMax = 50_000;
/**
 * The most checkpoints that one entry clears. A renewal must clear its lease's checkpoint, the remaining TTL in the
 * log.
 */
const clearedPerEntryMax = 1000;

/** The settings of a `LeaseExpiry`. */
export type LeaseExpiryOptions = Readonly<{
  /** A new leader extends every lease by this time, in which its holder could not renew it. */
  electionTimeoutMs: number;
  /** A renewal that has waited this long for its entry is rejected. Default 7000. */
  requestTimeoutMs?: number | undefined;
}>;

/** The injected dependencies of a `LeaseExpiry`. */
export type LeaseExpiryPorts = Readonly<{
  log: LeaseLog;
  clock: Pick<Clock, "monotonicMs" | "after">;
  /** Runs a function after the present batch of requests, so that their renewals share one entry. Default: at once. */
  defer?: ((run: () => void) => void) | undefined;
}>;

/** Receives the TTL in seconds, 0 for a lease that is unknown or has expired, or undefined if the caller must retry at the leader. */
export type RenewalCallback = (ttlSeconds: number | undefined) => void;

/** The renewals of one lease that wait for an entry: its expiry if it is overdue, or else the one that clears its checkpoint. */
type WaitingRenewals = { readonly sinceMs: number; requests: Readonly<{ sinceMs: number; done: RenewalCallback }>[] };
type ApplyWait = Readonly<{ index: LogIndex; sinceMs: number; done: (isApplied: boolean) => void }>;

/**
 * The leader's side of replicated leases. It proposes expiries and checkpoints, and decides when a renewal may be
 * acknowledged. The replicated part of the `Lessor` changes only when the caller applies those entries.
 *
 * After `renew` has returned a TTL, the lease does not expire under any leader until that time has passed since the call.
 */
export class LeaseExpiry {
  readonly #lessor: Lessor;
  readonly #log: LeaseLog;
  readonly #clock: LeaseExpiryPorts["clock"];
  readonly #defer: (run: () => void) => void;
  readonly #electionTimeoutMs: number;
  readonly #requestTimeoutMs: number;
  /** The expiries and checkpoints that this leader has proposed and not yet applied. */
  readonly #inFlight = new ProposalsInFlight();
  readonly #waiting = new Map<LeaseId, WaitingRenewals>();
  /** The term in which this member leads. */
  #term: Term | undefined;
  #timer: Timer | undefined;
  #isStalled = false;
  #applyWaits: ApplyWait[] = [];
  /** The leases whose checkpoints the next entry clears. */
  #toClear: LeaseId[] = [];
  /**
   * Once `index` is applied, every earlier proposal for these leases has been applied or dropped, so the entry that
   * clears their checkpoints can be proposed again.
   */
  #barrier: Readonly<{ index: LogIndex; leases: Set<LeaseId> }> | undefined;

  constructor(lessor: Lessor, options: LeaseExpiryOptions, ports: LeaseExpiryPorts) {
    const { electionTimeoutMs, requestTimeoutMs = 7000 } = options;
    checkNumber(electionTimeoutMs, "options.electionTimeoutMs");
    checkNumber(requestTimeoutMs, "options.requestTimeoutMs");
    checkType(ports.clock, "ports.clock", "object");
    for (const name of ["applied", "commitIndex", "lastIndex", "confirmLeadership", "propose"] as const)
      checkType(ports.log?.[name], `ports.log.${name}`, "function");
    this.#lessor = lessor;
    this.#log = ports.log;
    this.#clock = ports.clock;
    this.#defer = ports.defer ?? ((run) => run());
    this.#electionTimeoutMs = electionTimeoutMs;
    this.#requestTimeoutMs = requestTimeoutMs;
    // Every scan passes the time to the lessor, so a much longer gap means that the process was paused.
    lessor.limitGaps(scanIntervalMs + Math.max(electionTimeoutMs, pauseMinMs));
  }

  /** True while this member leads and has applied what earlier leaders committed. */
  get isLeading(): boolean {
    return this.#term !== undefined;
  }

  /** True while this member leads, unless it is stalled and another can take over. */
  get canServe(): boolean {
    return this.isLeading && (!this.#isStalled || this.#log.isOnlyVoter?.() === true);
  }

  /** False if `committed` would ignore every entry, so that the caller need not decode any. */
  get hasUncommitted(): boolean {
    return this.#inFlight.hasUncommitted;
  }

  /** This member leads in `term`. The call has no effect until an entry of that term is applied, and can be repeated. */
  lead(term: Term): void {
    checkInteger(term, "term");
    if (term === this.#term) return;
    this.follow();
    if (this.#log.applied().term !== term) return;
    this.#term = term;
    this.#lessor.promote(this.#clock.monotonicMs(), this.#electionTimeoutMs);
    this.#scheduleScan();
  }

  /** Call this when the member is not the leader. It stops expiring leases and rejects waiting requests. */
  follow(): void {
    if (!this.isLeading) return;
    this.#term = undefined;
    this.#timer?.cancel();
    this.#toClear = [];
    this.#barrier = undefined;
    this.#inFlight.clear();
    this.#lessor.demote();
    for (const id of [...this.#waiting.keys()]) this.#finish(id, undefined);
    for (const { done } of this.#applyWaits.splice(0)) done(false);
  }

  /** Cancels the timer and rejects waiting requests. */
  stop(): void {
    this.follow();
  }

  /** This member can no longer persist or apply entries, or it can again. Leases do not age during a stall. */
  stallChanged({ isStalled }: Readonly<{ isStalled: boolean }>): void {
    checkType(isStalled, "isStalled", "boolean");
    if (isStalled) this.#lessor.suspend(this.#clock.monotonicMs());
    else this.#lessor.resume(this.#clock.monotonicMs());
    this.#isStalled = isStalled;
    for (const id of this.#waiting.keys()) this.#respondDuringStall(id);
  }

  /** Optional: the proposal with this ID was committed in this leader's term. Renewals that wait for it need not wait for its apply. */
  committed(proposalId: number, index: LogIndex): void {
    if (this.#inFlight.committed(proposalId, index)) this.#retryWaiting();
  }

  /** Entries have been applied. Call it after each batch, on every member. */
  applied(): void {
    if (this.#term === undefined) return;
    const { index, term } = this.#log.applied();
    if (term !== this.#term) return this.follow();
    this.#retryWaiting();
    this.#passBarrier();
    if (this.#applyWaits.length > 0) this.#endApplyWaits((wait) => wait.index <= index, true);
  }

  /** Proposes the remaining TTL of every lease, or of `leasesMax` of them. Call it before a shutdown, so that a restart extends no lease. */
  checkpointAll(leasesMax?: number): void {
    if (!this.isLeading || this.#log.acceptsCheckpoints?.() === false) return;
    for (const checkpoints of this.#lessor.checkpointAll(this.#clock.monotonicMs(), leasesMax))
      this.#propose({ expired: [], checkpoints });
  }

  /** Call it before a leadership transfer. The successor is elected only with the whole log, so nothing has to wait for the checkpoints. */
  transferring(): void {
    this.checkpointAll(transferCheckpointsMax);
  }

  /**
   * Renews a lease if that needs no waiting. This works only if the log implements `hasLeaderLease` and
   * `mayGrantOrRevoke`.
   * @returns the TTL in seconds, or undefined if the caller must use `renew`.
   */
  renewNow(id: LeaseId): number | undefined {
    if (!this.canServe || this.#log.hasLeaderLease?.() !== true) return undefined;
    if (this.#mayGrantOrRevoke(id) || this.#waiting.has(id)) return undefined;
    const renewal = this.#lessor.renew(id, this.#clock.monotonicMs());
    return renewal.kind === "renewed" && !renewal.clearsCheckpoint ? renewal.ttlSeconds : undefined;
  }

  /** Gives a lease its whole TTL again. `done` is called once, possibly before this returns. */
  renew(id: LeaseId, done: RenewalCallback): void {
    checkType(id, "a lease ID", "bigint");
    checkType(done, "done", "function");
    this.#confirm((isConfirmed) => {
      if (!isConfirmed) return done(undefined);
      if (!this.#mayGrantOrRevoke(id) || this.#isCaughtUp()) return this.#renewConfirmed(id, done);
      // The lease must not expire while its renewal waits for apply.
      this.#lessor.renew(id, this.#clock.monotonicMs());
      this.#waitForApply((isApplied) => (isApplied ? this.#renewConfirmed(id, done) : done(undefined)));
    });
  }

  /**
   * Waits until the lessor can be read linearizably, for example with `timeToLive`.
   * @param done is called once, with false if the caller must retry at the leader.
   */
  whenReadable(done: (isReadable: boolean) => void): void {
    checkType(done, "done", "function");
    this.#confirm((isConfirmed) => (isConfirmed ? this.#waitForApply(done) : done(false)));
  }

  /** Confirms that this member still leads in the same term, and can serve. */
  #confirm(done: (isConfirmed: boolean) => void): void {
    if (!this.canServe) return done(false);
    const term = this.#term;
    this.#log.confirmLeadership((isConfirmed) => done(isConfirmed && this.#term === term && this.canServe));
  }

  #mayGrantOrRevoke(id: LeaseId): boolean {
    return this.#log.mayGrantOrRevoke?.(id) ?? true;
  }

  #isCaughtUp(): boolean {
    return this.#log.applied().index >= this.#log.commitIndex();
  }

  /** Waits until everything is applied that any member may have acknowledged. */
  #waitForApply(done: (isApplied: boolean) => void): void {
    if (this.#isCaughtUp()) return done(true);
    this.#applyWaits.push({ index: this.#log.commitIndex(), sinceMs: this.#clock.monotonicMs(), done });
  }

  #endApplyWaits(shouldEnd: (wait: ApplyWait) => boolean, isApplied: boolean): void {
    const ended = this.#applyWaits.filter(shouldEnd);
    this.#applyWaits = this.#applyWaits.filter((wait) => !shouldEnd(wait));
    for (const { done } of ended) done(isApplied && this.canServe);
  }

  #renewConfirmed(id: LeaseId, done: RenewalCallback): void {
    const outcome = this.#tryRenewal(id);
    if (typeof outcome === "number") return done(outcome);
    const sinceMs = this.#clock.monotonicMs();
    const waiting = this.#waiting.get(id);
    if (waiting !== undefined) waiting.requests.push({ sinceMs, done });
    else {
      this.#waiting.set(id, { sinceMs, requests: [{ sinceMs, done }] });
      // A new leader would count from the checkpoint, so the renewal is safe only once that is cleared.
      if (outcome === "clearing") this.#clearCheckpoint(id);
    }
    this.#respondDuringStall(id);
  }

  /** @returns the TTL that may be acknowledged now, 0 for a lease that is gone, or what the renewal has to wait for. */
  #tryRenewal(id: LeaseId): number | "expiry" | "clearing" {
    const renewal = this.#lessor.renew(id, this.#clock.monotonicMs());
    if (renewal.kind === "not-found") return 0;
    const effect = this.#inFlight.effectOn(id, this.#log.applied().index);
    if (renewal.kind === "pending") return effect === "expired" ? 0 : "expiry";
    return renewal.clearsCheckpoint && effect !== "cleared" ? "clearing" : renewal.ttlSeconds;
  }

  #retryWaiting(): void {
    if (this.#waiting.size === 0) return;
    for (const id of [...this.#waiting.keys()]) {
      // A callback may have ended this leadership.
      const outcome = this.#waiting.has(id) ? this.#tryRenewal(id) : undefined;
      if (typeof outcome === "number") this.#finish(id, outcome);
    }
  }

  #finish(id: LeaseId, ttlSeconds: number | undefined): void {
    const waiting = this.#waiting.get(id);
    this.#waiting.delete(id);
    for (const { done } of waiting?.requests ?? []) done(ttlSeconds);
  }

  /**
   * The only voter cannot clear a checkpoint while its disk stalls, and no other member can take over. It
   * acknowledges the shorter TTL that the lease would have after a restart.
   */
  #respondDuringStall(id: LeaseId): void {
    if (!this.#isStalled || !this.canServe || this.#lessor.isOverdue(id, this.#clock.monotonicMs())) return;
    for (const { done } of this.#waiting.get(id)?.requests.splice(0) ?? []) done(this.#lessor.durableTtlSeconds(id));
  }

  #scheduleScan(): void {
    // A "coarse" timer may fire late, which is harmless for a scan.
    this.#timer = this.#clock.after(scanIntervalMs, () => this.#scan(), "coarse");
  }

  #scan(): void {
    this.#scheduleScan();
    this.#inFlight.prune(this.#log.applied().index);
    this.#rejectTimedOut();
    this.#recoverDroppedProposals();
    if (!this.#lessor.hasWork(this.#clock.monotonicMs())) return;
    // A leader that cannot confirm its leadership rejects renewals, so it must not expire leases either.
    this.#confirm((isConfirmed) => {
      if (isConfirmed) this.#proposeDue();
    });
  }

  #rejectTimedOut(): void {
    const nowMs = this.#clock.monotonicMs();
    this.#endApplyWaits(({ sinceMs }) => nowMs - sinceMs >= applyWaitMs, false);
    for (const { requests } of [...this.#waiting.values()]) {
      const { length } = requests.filter(({ sinceMs }) => nowMs - sinceMs >= this.#requestTimeoutMs);
      for (const { done } of requests.splice(0, length)) done(undefined);
    }
  }

  /**
   * Proposes again to clear the checkpoints that renewals have been waiting for. The log may drop such an entry, for
   * example when it has too much uncommitted data, and the renewals would then wait until the next election.
   */
  #recoverDroppedProposals(): void {
    if (this.#waiting.size === 0 || this.#barrier !== undefined) return;
    const index = this.#log.lastIndex();
    if (index === undefined) return;
    const nowMs = this.#clock.monotonicMs();
    const leases = new Set<LeaseId>();
    for (const [id, { sinceMs }] of this.#waiting) {
      if (nowMs - sinceMs >= scanIntervalMs && !this.#lessor.isOverdue(id, nowMs)) leases.add(id);
    }
    if (leases.size === 0) return;
    this.#barrier = { index, leases };
    this.#passBarrier();
  }

  /** Once the barrier's index is applied, proposes again to clear the checkpoints that renewals still wait for. */
  #passBarrier(): void {
    const barrier = this.#barrier;
    if (barrier === undefined || this.#log.applied().index < barrier.index) return;
    this.#barrier = undefined;
    for (const id of barrier.leases) {
      if (!this.#waiting.has(id)) continue;
      this.#lessor.settleCheckpoints(id);
      this.#clearCheckpoint(id);
    }
  }

  #clearCheckpoint(id: LeaseId): void {
    const count = this.#toClear.push(id);
    if (count === 1) this.#defer(() => this.#proposeClearing());
    else if (count === clearedPerEntryMax) this.#proposeClearing();
  }

  #proposeClearing(): void {
    this.#propose({ expired: [], checkpoints: this.#toClear.splice(0).map((id) => ({ id, remainingTtlSeconds: 0 })) });
  }

  #proposeDue(): void {
    const { expired: overdue, checkpoints } = this.#lessor.takeWork(this.#clock.monotonicMs());
    const expired = overdue.length === 0 ? overdue : (this.#log.revocable?.(overdue) ?? overdue);
    if (this.#log.acceptsCheckpoints?.() === false) {
      // Count only these checkpoints as lost. One that was proposed earlier may still be applied.
      for (const { id } of checkpoints) this.#lessor.settleCheckpoints(id, 1);
      this.#propose({ expired, checkpoints: [] });
    } else this.#propose({ expired, checkpoints });
    if (expired.length === overdue.length) return;
    const proposed = new Set(expired);
    for (const id of overdue) if (!proposed.has(id)) this.#finish(id, undefined);
  }

  #propose(work: LeaseWork): void {
    const term = this.#term;
    if (term === undefined || work.expired.length + work.checkpoints.length === 0) return;
    for (const { id } of work.checkpoints) this.#barrier?.leases.delete(id);
    const proposalId = this.#log.propose({ ...work, term, appliedIndex: this.#log.applied().index });
    if (term === this.#term) this.#inFlight.proposed(proposalId, work);
  }
}
