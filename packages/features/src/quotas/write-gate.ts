import { IdMap } from "@quorate/common";
import type { CoreView } from "@quorate/core";
import type { GuardedWrite, RequestOwner } from "@quorate/core/contract";
import type { Fault } from "@quorate/state-machine";
import type { Demand, Demands } from "./demand.js";
import { newQuota, type Quota, type QuotaTable } from "./quota-table.js";
import { type Verdict, type Write, WriteJudge } from "./write-judge.js";

type Core = CoreView<
  "state" | "requests" | "readIndexQueue" | "applyMonitor" | "proposals" | "forwarded" | "progress" | "scheduler"
>;
type WaitingRead = Parameters<Core["readIndexQueue"]["wait"]>[0];

/** A write that has not been proposed yet. It waits for a `read`, in a quota's `queue`, or in the core's write queue. */
type Held = Readonly<{ request: GuardedWrite; write: Write; tenant: Quota }> & {
  isCurrent: boolean;
  read: WaitingRead | undefined;
  queue: Set<Held> | undefined;
};

/** `term` is that of the last applied entry when the write was proposed. */
type Proposed = Readonly<{ demands: Demands; term: number; atMs: number }>;

const heldBytesDefault = 256 * 2 ** 20;
/** The memory of a held write beside its entry. */
const callBytes = 1024;
/** When the held writes are at their limit, a tenant with less than this share of it may still add some. */
const lightShare = 1 / 16;

/**
 * Carries out the verdicts on this member's writes: it holds those that must wait, and counts those that are proposed
 * until they are applied or lost. The end of a call proves neither, because a client can cancel it at any time.
 */
export class WriteGate implements RequestOwner {
  readonly isAbandonable = true;
  /** The number of writes that each quota has refused. */
  readonly refusals = new WeakMap<Quota, number>();
  readonly #core: Core;
  readonly #judge: WriteJudge;
  readonly #held = new Map<number, Held>();
  readonly #proposed = new IdMap<Proposed>();
  /** No proposed write is older than this, so most calls of `releaseLost` need not look at them. */
  #oldest: Pick<Proposed, "term" | "atMs"> = { term: 0, atMs: 0 };
  /** Only quotas with waiting writes have a queue. */
  readonly #queues = new Map<Quota, Set<Held>>();
  readonly #heldBytesByTenant = new WeakMap<Quota, number>();
  #heldBytes = 0;
  #isCheckingLost = false;

  constructor(core: Core, table: QuotaTable) {
    this.#core = core;
    this.#judge = new WriteJudge(core, table);
  }

  /** @see WriteGuard.admits */
  admits(request: GuardedWrite): boolean {
    const write = this.#judge.examine(request.entry);
    if (write === undefined) return true;
    const verdict = this.#decideInTurn(write, false);
    if (verdict.kind !== "propose") {
      this.#hold(request, write, verdict);
      return false;
    }
    this.#judge.count(write.demands, 1);
    this.#markProposed(request.serial, write.demands);
    return true;
  }

  /** A write has been applied or is lost. */
  release(serial: number): void {
    const proposed = this.#proposed.size === 0 ? undefined : this.#proposed.get(serial);
    if (proposed === undefined) return;
    this.#proposed.delete(serial);
    this.#judge.count(proposed.demands, -1);
  }

  /** Gives the first writes of each queue another verdict. */
  advance(): void {
    for (const [quota, queue] of this.#queues) {
      for (const held of queue) {
        const verdict = this.#judge.decide(held.write, held.isCurrent);
        if (verdict.kind === "wait" && verdict.quota === quota) break;
        this.#stopWaiting(held);
        this.#carryOut(held, verdict);
      }
      if (queue.size === 0) this.#queues.delete(quota);
    }
  }

  /**
   * Releases the writes of earlier terms that will not be proposed again, and those that have outlasted their timeout.
   * The latter may be committed without this member knowing, so it first catches up.
   */
  releaseLost(): void {
    const { progress, forwarded, applyMonitor, scheduler, options, ports } = this.#core;
    if (this.#proposed.size === 0) return;
    const expiredMs = ports.clock.monotonicMs() - options.limits.requestTimeoutMs;
    if (this.#oldest.term >= progress.applied.term && this.#oldest.atMs >= expiredMs) return;
    const oldest = { term: progress.applied.term as number, atMs: scheduler.recentMs };
    const expired: number[] = [];
    for (const [serial, { term, atMs }] of this.#proposed.entries()) {
      if (term < progress.applied.term && !forwarded.has(serial)) this.release(serial);
      else if (atMs < expiredMs) expired.push(serial);
      oldest.term = Math.min(oldest.term, term);
      oldest.atMs = Math.min(oldest.atMs, atMs);
    }
    this.#oldest = oldest;
    if (expired.length === 0 || this.#isCheckingLost) return;
    this.#isCheckingLost = true;
    void applyMonitor.catchUp().then((isCurrent) => {
      this.#isCheckingLost = false;
      if (isCurrent) for (const serial of expired) this.release(serial);
    });
  }

  cancel(serial: number): void {
    const held = this.#held.get(serial);
    if (held === undefined) return;
    this.#held.delete(serial);
    this.#countBytes(held, -1);
    this.#stopWaiting(held);
  }

  timeOut(serial: number, waitedMs: number): void {
    this.cancel(serial);
    this.#core.proposals.timedOutUnproposed(serial, waitedMs);
  }

  /** A write does not pass those that wait, because a large one would then never find the window empty. */
  #decideInTurn(write: Write, isCurrent: boolean): Verdict {
    const verdict = this.#judge.decide(write, isCurrent);
    if (verdict.kind !== "propose" || this.#queues.size === 0) return verdict;
    const quota = write.demands.find((one) => this.#queues.has(one.quota))?.quota;
    return quota === undefined ? verdict : { kind: "wait", quota };
  }

  #hold(request: GuardedWrite, write: Write, verdict: Verdict): void {
    const { requests, options } = this.#core;
    // Denied writes are held for a tenant of their own, so that they cannot displace those of the prefix's owner.
    const tenant = write.denial === undefined ? (write.demands[0] as Demand).quota : strangers;
    const bytesMax = options.memory?.uncommittedBytes ?? heldBytesDefault;
    const isLight = (this.#heldBytesByTenant.get(tenant) ?? 0) < lightShare * bytesMax;
    if (this.#heldBytes >= (isLight ? 2 : 1) * bytesMax)
      return requests.fail(request.serial, { code: "server/too-many-requests" });
    const held: Held = { request, write, tenant, isCurrent: false, read: undefined, queue: undefined };
    this.#held.set(request.serial, held);
    this.#countBytes(held, 1);
    requests.register(request.serial, this);
    this.#carryOut(held, verdict);
  }

  #carryOut(held: Held, verdict: Verdict): void {
    if (verdict.kind === "wait")
      held.queue = this.#queues.getOrInsertComputed(verdict.quota, () => new Set()).add(held);
    else if (verdict.kind === "catch-up") this.#catchUp(held);
    else if (verdict.kind === "propose") this.#resume(held);
    else {
      const { quota } = verdict;
      if (quota !== undefined) this.refusals.set(quota, (this.refusals.get(quota) ?? 0) + 1);
      this.#fail(held, verdict.fault);
    }
  }

  #catchUp(held: Held): void {
    const onReadIndex = (fault?: Fault): void => {
      if (held.read !== read) return;
      held.read = undefined;
      if (fault?.code === "server/leader-changed") return this.#catchUp(held);
      if (fault !== undefined) return this.#fail(held, fault);
      held.isCurrent = true;
      this.#carryOut(held, this.#decideInTurn(held.write, true));
    };
    const read: WaitingRead = { isBackground: true, serve: onReadIndex, reject: onReadIndex };
    held.read = read;
    this.#core.readIndexQueue.wait(read);
  }

  /** The write counts as in flight while it passes the core's fair queue again. */
  #resume({ request, write: { demands } }: Held): void {
    const { serial } = request;
    this.#judge.count(demands, 1);
    request.resume(() => {
      if (!this.#held.has(serial)) {
        this.#judge.count(demands, -1);
        return false;
      }
      this.cancel(serial);
      this.#core.requests.unregister(serial);
      this.#markProposed(serial, demands);
      return true;
    });
  }

  #markProposed(serial: number, demands: Demands): void {
    const { progress, scheduler } = this.#core;
    this.#proposed.set(serial, { demands, term: progress.applied.term, atMs: scheduler.recentMs });
  }

  #fail({ request: { serial } }: Held, fault: Fault): void {
    this.cancel(serial);
    this.#core.requests.fail(serial, fault);
  }

  #stopWaiting(held: Held): void {
    if (held.read !== undefined) this.#core.readIndexQueue.remove(held.read);
    held.queue?.delete(held);
    held.read = held.queue = undefined;
  }

  #countBytes({ request, tenant }: Held, sign: 1 | -1): void {
    const bytes = sign * (request.entry.length + callBytes);
    this.#heldBytes += bytes;
    this.#heldBytesByTenant.set(tenant, (this.#heldBytesByTenant.get(tenant) ?? 0) + bytes);
  }
}

const strangers = newQuota("");
