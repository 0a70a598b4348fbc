import {
  assert,
  checkBytes,
  checkInteger,
  checkType,
  type LeaseId,
  type LogIndex,
  runSteps,
  type Steps,
  type Term,
} from "@quorate/common";
import { checkArray, checkNumber } from "@quorate/common/internal";
import { countOfKeys, sortedKeys, withKey, withoutKey } from "./attached-keys.js";
import { checkpointIntervalMs } from "./checkpoint-interval.js";
import { byId, deadlineOf, durableSeconds, Lease, recordOf, secondsLeft } from "./lease.js";
import { listInOrder } from "./list-order.js";
import { LeaseError } from "./lease-error.js";
import type { LeaseEvent } from "./lease-event.js";
import type { LeaseCheckpoint, LeaseRecord } from "./lease-record.js";
import { PausableClock } from "./pausable-clock.js";
import { defaultLessorOptions, type LessorOptions } from "./lessor-options.js";
import { DeadlineHeap } from "./deadline-heap.js";
import { spreadDeadlines } from "./spread-deadlines.js";

/** The result of a keep-alive. */
export type Renewal =
  /**
   * The lease lives for another `ttlSeconds`. If `clearsCheckpoint` is true, a checkpoint is recorded or in flight. The
   * caller must then propose `checkpoint(id, undefined)` and respond only after that is applied, because a new leader
   * would otherwise count from the checkpoint.
   */
  | { kind: "renewed"; ttlSeconds: number; clearsCheckpoint: boolean }
  /**
   * The lease is overdue. Respond "not found" once it is revoked, or retry at the new leader if leadership is lost
   * first.
   */
  | { kind: "pending" }
  | { kind: "not-found" };

/** The revocations and checkpoints that the caller of `tick` must propose, in ascending order of ID. */
export type LeaseWork = Readonly<{ expired: readonly LeaseId[]; checkpoints: readonly LeaseCheckpoint[] }>;

/** What a leader proposes, with its term and the last index that it had applied. A checkpoint of 0 seconds clears the lease's checkpoint. */
export type LeaseEntry = LeaseWork & Readonly<{ term: Term; appliedIndex: LogIndex }>;

/** The remaining and the granted TTL of a lease. */
export type TimeToLive = Readonly<{
  /** Whole seconds left, rounded down; 0 when it is overdue. May exceed `grantedSeconds` after a change of leader. */
  remainingSeconds: number;
  grantedSeconds: number;
  keyCount: number;
}>;

const noWork: LeaseWork = { expired: [], checkpoints: [] };

/**
 * The lease table of one member, like etcd's lessor. The replicated state (leases, TTLs, keys and checkpoints) changes
 * only through `grant`, `revoke`, `attach`, `detach`, `checkpoint` and `restore`, which every member calls in log
 * order. Deadlines exist only on the primary (the leader) and never enter the log: `tick` returns the expired leases,
 * and the caller proposes their revocation.
 *
 * The caller passes in the time, in milliseconds of one monotonic clock. No lease is reported before its deadline.
 * @see etcd API reference, Lease. The idea: Gray and Cheriton, Leases, SOSP 1989.
 */
export class Lessor {
  readonly #options: LessorOptions;
  readonly #observe: ((event: LeaseEvent) => void) | undefined;
  readonly #leases = new Map<LeaseId, Lease>();
  readonly #deadlines = new DeadlineHeap<Lease["expiry"]>();
  readonly #checkpoints = new DeadlineHeap<Lease["checkpoint"]>();
  readonly #time: PausableClock;
  #isPrimary = false;
  #nextScanMs = 0;

  /** @param ports `observe` receives each event synchronously and in order. Without it, no events are allocated. */
  constructor(options: Partial<LessorOptions> = {}, ports: { observe?: (event: LeaseEvent) => void } = {}) {
    this.#options = { ...defaultLessorOptions, ...options };
    for (const name of Object.keys(defaultLessorOptions) as (keyof LessorOptions)[])
      checkNumber(this.#options[name], `options.${name}`);
    this.#observe = ports.observe;
    this.#time = new PausableClock(options.gapMaxMs ?? Number.POSITIVE_INFINITY);
  }

  get size(): number {
    return this.#leases.size;
  }

  /** True between `promote` and `demote`. */
  get isPrimary(): boolean {
    return this.#isPrimary;
  }

  has(id: LeaseId): boolean {
    checkId(id);
    return this.#leases.has(id);
  }

  /**
   * For apply: true if an entry that was proposed at the applied index `appliedIndex` cannot refer to the current lease with
   * this ID, because there is none or it was granted later.
   */
  isStale(id: LeaseId, appliedIndex: LogIndex): boolean {
    checkId(id);
    const lease = this.#leases.get(id);
    return lease === undefined || lease.grantedAt > appliedIndex;
  }

  /**
   * For apply: the part of a leader's entry that takes effect, which is the same on every member. An entry that reached the log in
   * a later term has none, because the new leader has extended the leases. Stale leases are left out.
   * @param logTerm the term with which the entry is stored in the log.
   */
  validWork(entry: LeaseEntry, logTerm: Term): LeaseWork {
    checkNumber(entry.term, "entry.term");
    checkNumber(entry.appliedIndex, "entry.appliedIndex");
    checkNumber(logTerm, "logTerm");
    if (entry.term !== logTerm) return noWork;
    const isCurrent = (id: LeaseId): boolean => !this.isStale(id, entry.appliedIndex);
    return {
      expired: [...new Set(entry.expired)].filter(isCurrent),
      checkpoints: entry.checkpoints.filter(({ id }) => isCurrent(id)),
    };
  }

  /**
   * Grants a lease that lives for at least its TTL from the moment the entry is applied.
   * @param lease `id` must not be 0. `ttlSeconds` is at most `maxTtlSeconds`, and any value below `minTtlSeconds` is
   * raised to that. `grantedAt` is the index of the entry being applied.
   * @returns the record to persist, with the effective TTL.
   * @throws LeaseError "lease/ttl-too-large", or else "lease/exists" if the ID is in use.
   */
  grant(lease: { id: LeaseId; ttlSeconds: number; grantedAt: LogIndex }, nowMs: number): LeaseRecord {
    const { minTtlSeconds, maxTtlSeconds } = this.#options;
    const { id, ttlSeconds, grantedAt } = lease;
    checkId(id);
    checkNumber(ttlSeconds, "ttlSeconds", anyNumber);
    checkInteger(grantedAt, "grantedAt");
    checkTime(nowMs);
    assert(id !== 0n, "0 is never a lease");
    if (ttlSeconds > maxTtlSeconds) throw new LeaseError({ code: "lease/ttl-too-large", ttlSeconds, maxTtlSeconds });
    if (this.#leases.has(id)) throw new LeaseError({ code: "lease/exists", id });
    const effective = Math.max(ttlSeconds, minTtlSeconds);
    const granted = new Lease({ id, ttlSeconds: effective, remainingTtlSeconds: undefined, grantedAt });
    this.#leases.set(id, granted);
    if (this.#isPrimary) this.#setDeadline(granted, deadlineOf(granted, this.#time.at(nowMs)));
    this.#observe?.({ kind: "granted", id, ttlSeconds: granted.ttlSeconds });
    return recordOf(granted);
  }

  /**
   * Ends a lease, whatever time it has left.
   * @param keyCount for the event, from a caller that keeps track of the keys itself and attaches none.
   * @returns the attached keys in byte order. The caller deletes them in one revision.
   * @throws LeaseError "lease/not-found".
   */
  revoke(id: LeaseId, keyCount?: number): { keys: readonly Uint8Array[] } {
    checkId(id);
    const lease = this.#mustFind(id);
    this.#leases.delete(id);
    this.#deadlines.remove(lease.expiry);
    this.#checkpoints.remove(lease.checkpoint);
    const keys = sortedKeys(lease.keys);
    this.#observe?.({ kind: "revoked", id, keyCount: keyCount ?? keys.length, wasProposed: lease.isRevokeProposed });
    return { keys };
  }

  /** Attaches keys to a lease, in addition to those that it has. @throws LeaseError "lease/not-found". */
  attach(id: LeaseId, keys: readonly Uint8Array[]): void {
    checkId(id);
    checkKeys(keys);
    const lease = this.#mustFind(id);
    for (const key of keys) lease.keys = withKey(lease.keys, key);
  }

  /** Detaches keys. A missing lease, or a key that is not attached, is not an error. */
  detach(id: LeaseId, keys: readonly Uint8Array[]): void {
    checkId(id);
    checkKeys(keys);
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    for (const key of keys) lease.keys = withoutKey(lease.keys, key);
  }

  /** The keys attached to a lease, in byte order; `undefined` when there is no such lease. */
  keysOf(id: LeaseId): readonly Uint8Array[] | undefined {
    checkId(id);
    const lease = this.#leases.get(id);
    return lease === undefined ? undefined : sortedKeys(lease.keys);
  }

  /** Renews a lease for its full TTL. @throws LeaseError "lease/not-primary". */
  renew(id: LeaseId, nowMs: number): Renewal {
    checkId(id);
    checkTime(nowMs);
    if (!this.#isPrimary) throw new LeaseError({ code: "lease/not-primary" });
    const lease = this.#leases.get(id);
    if (lease === undefined) return { kind: "not-found" };
    const atMs = this.#time.at(nowMs);
    if (lease.deadlineMs <= atMs) return { kind: "pending" };
    lease.longestRenewalGapMs = Math.max(lease.longestRenewalGapMs, atMs + lease.ttlSeconds * 1000 - lease.deadlineMs);
    // Never move the deadline earlier: the one set by `promote` covers renewals that the previous leader acknowledged.
    this.#setDeadline(lease, Math.max(lease.deadlineMs, atMs + lease.ttlSeconds * 1000));
    this.#observe?.({ kind: "renewed", id, ttlSeconds: lease.ttlSeconds });
    const clearsCheckpoint = lease.remainingTtlSeconds !== undefined || lease.checkpointsInFlight > 0;
    return { kind: "renewed", ttlSeconds: lease.ttlSeconds, clearsCheckpoint };
  }

  /** @returns `undefined` when there is no such lease. @throws LeaseError "lease/not-primary": only the primary knows. */
  timeToLive(id: LeaseId, nowMs: number): TimeToLive | undefined {
    checkId(id);
    checkTime(nowMs);
    if (!this.#isPrimary) throw new LeaseError({ code: "lease/not-primary" });
    const lease = this.#leases.get(id);
    if (lease === undefined) return undefined;
    return {
      remainingSeconds: Math.max(0, Math.floor((lease.deadlineMs - this.#time.at(nowMs)) / 1000)),
      grantedSeconds: lease.ttlSeconds,
      keyCount: countOfKeys(lease.keys),
    };
  }

  /** The least TTL that a new primary would give the lease, whichever of its checkpoints reach the disk; 0 if it does not exist. */
  durableTtlSeconds(id: LeaseId): number {
    checkId(id);
    const lease = this.#leases.get(id);
    return lease === undefined ? 0 : durableSeconds(lease);
  }

  /** The time until this lease expires, or without an ID until the next expiry is due. Undefined if there is none. */
  msUntilExpiry(nowMs: number, id?: LeaseId): number | undefined {
    checkTime(nowMs);
    if (id !== undefined) checkId(id);
    const dueMs = id === undefined ? this.#deadlines.first()?.dueMs : this.#leases.get(id)?.deadlineMs;
    return dueMs === undefined ? undefined : Math.max(0, dueMs - this.#time.at(nowMs));
  }

  /** True while a lease is past its deadline and not revoked yet, which is when `renew` returns "pending". */
  isOverdue(id: LeaseId, nowMs: number): boolean {
    checkId(id);
    checkTime(nowMs);
    const lease = this.#leases.get(id);
    return lease !== undefined && lease.deadlineMs <= this.#time.at(nowMs);
  }

  /** All ids, those with the least time left first; ids ascend where that is equal, as it is on a member that is not primary. */
  list(): LeaseId[] {
    return runSteps(this.listInSteps());
  }

  /**
   * As `list`, but as a generator that yields often, so that other work can run. The result is the state when it
   * starts.
   */
  listInSteps(): Steps<LeaseId[]> {
    return listInOrder(this.#leases, 16_384);
  }

  /**
   * Replaces the table with records from disk or from a snapshot, and stops being primary. The caller must `attach` the
   * keys again.
   */
  restore(records: Iterable<LeaseRecord>): void {
    const restored = [...records];
    for (const { id, ttlSeconds } of restored) {
      checkId(id);
      checkNumber(ttlSeconds, "ttlSeconds", anyNumber);
    }
    this.#clearPrimaryState();
    this.#leases.clear();
    for (const record of restored) this.#leases.set(record.id, new Lease(record));
  }

  /** The records to persist, in ascending order of ID. */
  records(): LeaseRecord[] {
    return [...this.#leases.values()].sort(byId).map(recordOf);
  }

  /**
   * Becomes primary. Call it once the first entry of this leader's term is applied, when all proposals of earlier
   * leaders are decided. Each lease gets its checkpointed or full TTL plus `extendMs`, the election timeout during
   * which the previous leader may have renewed it. With many leases, the deadlines are spread so that they do not all
   * expire together.
   */
  promote(nowMs: number, extendMs: number): void {
    checkTime(nowMs);
    checkNumber(extendMs, "extendMs");
    this.#clearPrimaryState();
    this.#isPrimary = true;
    this.#nextScanMs = nowMs;
    const atMs = this.#time.at(nowMs);
    const leases = [...this.#leases.values()].sort(byId);
    for (const lease of leases) lease.deadlineMs = deadlineOf(lease, atMs + extendMs);
    const { spreadFrom: spreadLeasesMin, spreadPerSecond } = this.#options;
    const delayedCount = leases.length >= spreadLeasesMin ? spreadDeadlines(leases, spreadPerSecond) : 0;
    for (const lease of leases) this.#setDeadline(lease, lease.deadlineMs);
    this.#observe?.({ kind: "promoted", leaseCount: leases.length, delayed: delayedCount });
  }

  /**
   * Stops being primary, and clears all deadlines. Call it before applying an entry of a later term. Requests that wait
   * for the revocation of an overdue lease must be retried at the new leader.
   */
  demote(): void {
    if (!this.#isPrimary) return;
    this.#clearPrimaryState();
    this.#observe?.({ kind: "demoted" });
  }

  /**
   * The caller cannot serve renewals for now. Until `resume`, leases do not age and `tick` returns no
   * work, so that clients do not lose their leases to the server's outage.
   */
  suspend(nowMs: number): void {
    checkTime(nowMs);
    this.#time.setSuspended(nowMs, { isSuspended: true });
  }

  /** Every lease continues with the time that it had left at `suspend`. */
  resume(nowMs: number): void {
    checkTime(nowMs);
    this.#time.setSuspended(nowMs, { isSuspended: false });
  }

  /**
   * Lowers the option `gapMaxMs`: a longer gap between two calls with `nowMs` counts as a pause, during which leases do
   * not age.
   */
  limitGaps(gapMaxMs: number): void {
    checkNumber(gapMaxMs, "gapMaxMs");
    this.#time.limitGaps(gapMaxMs);
  }

  /** True if an expiry or a checkpoint is due. Unlike `tick`, it does not take that work. */
  hasWork(nowMs: number): boolean {
    checkTime(nowMs);
    const atMs = this.#time.at(nowMs);
    if (this.#time.isSuspended) return false;
    return [this.#deadlines.first(), this.#checkpoints.first()].some(
      (next) => next !== undefined && next.dueMs <= atMs,
    );
  }

  /**
   * Scans for expired leases and due checkpoints, at most once per `lookIntervalMs`. The cost does not depend on the
   * number of leases when nothing is due. The caller proposes `expired` in one entry, and `checkpoints` in one entry. A
   * lease that is not revoked within `retryMs` is returned again.
   *
   * Two rules keep these entries from ending a lease early (see `validWork`):
   * - An entry has no effect outside the term in which it was proposed, because a later leader has extended the leases.
   * - An entry carries the applied index at its proposal, so that apply skips leases that were granted again since.
   */
  tick(nowMs: number): LeaseWork {
    checkTime(nowMs);
    if (!this.#isPrimary || this.#time.isSuspended || nowMs < this.#nextScanMs) return noWork;
    this.#nextScanMs = nowMs + this.#options.lookIntervalMs;
    return this.takeWork(nowMs);
  }

  /** As `tick`, but without regard to `lookIntervalMs`, for a caller that has its own timer. */
  takeWork(nowMs: number): LeaseWork {
    checkTime(nowMs);
    if (!this.#isPrimary || this.#time.isSuspended) return noWork;
    const atMs = this.#time.at(nowMs);
    const expired = this.#takeExpired(atMs);
    const checkpoints = this.#takeCheckpoints(atMs);
    return expired.length === 0 && checkpoints.length === 0 ? noWork : { expired, checkpoints };
  }

  /**
   * For a leader that stops or transfers leadership: returns checkpoints of all leases that have aged a second or more
   * since their last one, so that a restart extends none. Each batch has at most `checkpointsPerLookMax`, for one
   * entry.
   * @param leasesMax if there are more leases, those that a restart would extend the most are chosen.
   */
  checkpointAll(nowMs: number, leasesMax: number = Number.POSITIVE_INFINITY): (readonly LeaseCheckpoint[])[] {
    checkTime(nowMs);
    if (!this.#isPrimary) return [];
    const due = [...this.#leases.values()];
    if (due.length > leasesMax) {
      due.sort((a, b) => a.deadlineMs - secondsLeft(a) * 1000 - (b.deadlineMs - secondsLeft(b) * 1000));
      due.length = leasesMax;
    }
    due.sort(byId);
    const atMs = this.#time.at(nowMs);
    const checkpoints = due.flatMap((lease) => this.#checkpointOf(lease, atMs) ?? []);
    const batches: LeaseCheckpoint[][] = [];
    const size = this.#options.checkpointsPerLookMax;
    for (let from = 0; from < checkpoints.length; from += size) batches.push(checkpoints.slice(from, from + size));
    return batches;
  }

  /**
   * Records (or with `undefined`, or 0, clears) the remaining time of a lease. It moves no deadline.
   * @returns what to keep on disk; `undefined` when the lease is gone, which is not an error.
   */
  checkpoint(id: LeaseId, remainingTtlSeconds: number | undefined): LeaseRecord | undefined {
    checkId(id);
    if (remainingTtlSeconds !== undefined) checkNumber(remainingTtlSeconds, "remainingTtlSeconds", anyNumber);
    const lease = this.#leases.get(id);
    if (lease === undefined) return undefined;
    const isClear = remainingTtlSeconds === undefined || remainingTtlSeconds <= 0;
    lease.remainingTtlSeconds = isClear ? undefined : Math.min(remainingTtlSeconds, lease.ttlSeconds);
    if (!isClear && lease.checkpointsInFlight > 0) lease.checkpointsInFlight -= 1;
    if (this.#isPrimary) this.#scheduleCheckpoint(lease);
    this.#observe?.({ kind: "checkpointed", id, remainingTtlSeconds: lease.remainingTtlSeconds });
    return recordOf(lease);
  }

  /** Reports that all checkpoints in flight for this lease, or `count` of them, have been applied or lost. */
  settleCheckpoints(id: LeaseId, count?: number): void {
    checkId(id);
    if (count !== undefined) checkInteger(count, "count");
    const lease = this.#leases.get(id);
    if (lease === undefined) return;
    lease.checkpointsInFlight = count === undefined ? 0 : Math.max(0, lease.checkpointsInFlight - count);
  }

  #takeExpired(nowMs: number): LeaseId[] {
    const expired: LeaseId[] = [];
    let retryCount = 0;
    while (expired.length < this.#options.expiredPerLookMax) {
      const next = this.#deadlines.first();
      if (next === undefined || next.dueMs > nowMs) break;
      if (next.lease.isRevokeProposed) retryCount += 1;
      next.lease.isRevokeProposed = true;
      this.#checkpoints.remove(next.lease.checkpoint);
      this.#deadlines.set(next, nowMs + this.#options.retryMs);
      expired.push(next.lease.id);
    }
    if (expired.length === 0) return expired;
    expired.sort((a, b) => (a < b ? -1 : 1));
    this.#observe?.({ kind: "expired", ids: expired, again: retryCount });
    return expired;
  }

  #takeCheckpoints(nowMs: number): LeaseCheckpoint[] {
    const taken: LeaseCheckpoint[] = [];
    while (taken.length < this.#options.checkpointsPerLookMax) {
      const next = this.#checkpoints.first();
      if (next === undefined || next.dueMs > nowMs) break;
      // Schedule a retry in case the proposal is lost. If it is applied, `#scheduleCheckpoint` replaces this time.
      this.#checkpoints.set(next, nowMs + this.#options.retryMs);
      const checkpoint = this.#checkpointOf(next.lease, nowMs);
      if (checkpoint !== undefined) taken.push(checkpoint);
    }
    if (taken.length === 0) return taken;
    taken.sort(byId);
    this.#observe?.({ kind: "checkpoint-due", ids: taken.map(({ id }) => id) });
    return taken;
  }

  #checkpointOf(lease: Lease, nowMs: number): LeaseCheckpoint | undefined {
    // Round up, so that a restored lease never expires early. Avoid 0, which means "no checkpoint".
    const remaining = Math.max(1, Math.ceil((lease.deadlineMs - nowMs) / 1000));
    if (remaining >= secondsLeft(lease)) return undefined;
    lease.leastInFlightSeconds = Math.min(remaining, durableSeconds(lease));
    lease.checkpointsInFlight += 1;
    return { id: lease.id, remainingTtlSeconds: remaining };
  }

  #setDeadline(lease: Lease, deadlineMs: number): void {
    lease.deadlineMs = deadlineMs;
    this.#deadlines.set(lease.expiry, deadlineMs);
    this.#scheduleCheckpoint(lease);
  }

  /**
   * Schedules a checkpoint for when a restart would extend the lease by a whole interval. Regular renewals keep
   * postponing it.
   */
  #scheduleCheckpoint(lease: Lease): void {
    const intervalMs = checkpointIntervalMs(lease, this.#leases.size, this.#options);
    const restartMs = secondsLeft(lease) * 1000;
    if (restartMs <= intervalMs || lease.isRevokeProposed) this.#checkpoints.remove(lease.checkpoint);
    else this.#checkpoints.set(lease.checkpoint, lease.deadlineMs - restartMs + intervalMs);
  }

  #clearPrimaryState(): void {
    this.#isPrimary = false;
    this.#deadlines.clear();
    this.#checkpoints.clear();
    for (const lease of this.#leases.values()) {
      lease.deadlineMs = Number.POSITIVE_INFINITY;
      lease.isRevokeProposed = false;
      lease.checkpointsInFlight = 0;
    }
  }

  #mustFind(id: LeaseId): Lease {
    const lease = this.#leases.get(id);
    if (lease === undefined) throw new LeaseError({ code: "lease/not-found", id });
    return lease;
  }
}

const anyNumber = Number.NEGATIVE_INFINITY;

function checkId(id: LeaseId): void {
  checkType(id, "a lease ID", "bigint");
}

/** A missing time would make deadlines NaN. */
function checkTime(nowMs: number): void {
  checkNumber(nowMs, "nowMs", anyNumber);
}

function checkKeys(keys: readonly Uint8Array[]): void {
  checkArray(keys, "keys");
  for (const key of keys) checkBytes(key, "a key");
}
