// The Raft log is first in, first out, so a client that floods it delays all others. Writes therefore wait here, in
// a fair queue with one flow for each user and connection, and only a window of them is in flight (proposed but not
// yet applied). Costs and the window are measured in milliseconds of estimated CPU time. The "minimum window" is the
// option `writeWindowMs`, and is the unit of several constants below.
import { type Clock, IdMap } from "@quorate/common";
import type { Mvcc } from "@quorate/mvcc";
import type { ToCore } from "../contract/core-link.js";
import { type CoreOptions, schedulingOf } from "../contract/core-options.js";
import type { ApplyProgress } from "../contract/apply-progress.js";
import type { RequestOwner, PendingRequests } from "../contract/pending-requests.js";
import { FairQueue, type Ticket } from "../schedule/fair-queue.js";
import type { Flow } from "../schedule/flows.js";
import type { QueueWaits } from "../schedule/queue-waits.js";
import type { Scheduler } from "../schedule/scheduler.js";
import { WriteBufferThrottle } from "./write-buffer-throttle.js";
import type { Proposals } from "./proposals.js";
import { type KeyCounter, visitedKeysOf } from "./visited-keys.js";
import { WriteBalance } from "./write-balance.js";
import { WriteWindow } from "./write-window.js";

export type WriteRequest = Extract<ToCore, { kind: "propose" }>;

export type QueuedWrite = {
  readonly flow: Flow;
  readonly request: WriteRequest;
  /** @see WriteQueue.add */
  readonly propose: (() => boolean) | undefined;
  /** When it arrived. */
  readonly sinceMs: number;
  /** Its estimated cost, and that of the writes that were in flight before it. */
  costMs: number;
  aheadMs: number;
  /** When it was proposed, and the last entry that had been applied then. */
  proposedMs: number;
  appliedIndex: number;
  /** The next write in flight. */
  next: QueuedWrite | undefined;
};

type Dependencies = Readonly<{
  scheduler: Scheduler;
  /** Records how long a write was queued. */
  waits: Pick<QueueWaits, "record">;
  requests: PendingRequests;
  /** `onHeadDrained` calls back when a flush has drained the store's buffer of unflushed changes. */
  mvcc: Pick<Mvcc, "writeBufferBytes" | "onHeadDrained"> & KeyCounter;
  log: Readonly<{ lastIndex: number }>;
  progress: Pick<ApplyProgress, "backlog" | "applied">;
  proposals: Pick<Proposals, "timedOutUnproposed">;
  /** Checks and proposes a write. @returns false when it was refused, or waits for something else. */
  propose(request: WriteRequest): boolean;
}>;

/** The assumed cost of replicating and storing a write, excluding its apply. */
const entryCostMs = 0.01;
/** The assumed rate at which an entry's bytes are replicated and stored. */
const bytesPerMs = 400_000;
/** The assumed apply time for each key in a range. */
const visitedKeyMs = 0.003;
/** The multiples of the minimum window that a write over a range is assumed to take: at first, and at least. */
const rangeShare = { first: 2, min: 1 / 4 };
/** The weight of one write in the moving average of its flow's apply time. */
const averageWeight = { key: 1 / 16, range: 1 / 2 };
/** The part of the minimum window that a client or a connection gets before the next one is served. */
const quantumShare = 1 / 2;
/** One write counts at most this many times the average or the write before it, since the thread may have been preempted. */
const outlierFactor = 8;
/**
 * Limits on the number of writes in flight. Three members at `window`, or one at `waiting` (when its writes wait long),
 * stay below the apply backlog at which writes are rejected.
 */
const inFlightMax = { window: 1600, waiting: 4800 };
/**
 * A flow that has not written for this long is sparse, and may bypass the queue. Between two refills of the window,
 * bypassing writes may add up to one minimum window.
 */
const sparseMs = 50;
/** A longer pause earns up to this many bypasses, since a busy member reads several writes together. */
const sparseBurst = 4;
/**
 * In minimum windows: the most that a bypassing single-key write is charged for its apply. Rare writes run cold code,
 * and would look too expensive.
 */
const bypassShare = 1 / 8;
/**
 * In minimum windows: the smallest window while all writers are equally heavy, and the work per period that is needed
 * to detect this.
 */
const evenLoad = { window: 32, work: 4 };
/**
 * In minimum windows: the smallest window of a member that is short of CPU time, up to so many writes and bytes. Latency
 * then rises whatever is in flight. The window would shrink to a few writes for each round, and the queue would grow for
 * seconds.
 */
const shortOfCpu = { window: 32, writes: 128, bytes: 512 * 1024 };
/** Memory of a waiting call, beside its entry. */
const callBytes = 256;
const bytesMaxDefault = 256 * 1024 * 1024;
/** While apply is idle, the window grows by its minimum for each such time that the oldest write has waited. */
const waitStepMs = 32;
/**
 * A wait beyond a heartbeat interval is due to a slow link or disk. This fraction of it is added to the window, up to
 * `growthMax` minimum windows. Rare writes run cold code, so a few dozen a second would otherwise fill the window until
 * they time out.
 */
const longWait = { share: 1 / 8, growthMax: 128 };
/**
 * As fractions of the request timeout: the wait after which a write is overdue, and how long the queue then counts as
 * overdue.
 */
const overdue = { after: 1 / 4, lasts: 1 / 16 };
/** With more in flight, bandwidth is the likely limit, and a larger window would only delay the other clients. */
const overdueBytesMax = 2 * 1024 * 1024;

/**
 * Queues the writes of this member's clients fairly, and proposes only as many as fit into the `WriteWindow`.
 * The log is first in, first out, so this is the last place where one write can pass another. Every member does
 * this for its own clients, which also bounds what followers forward to the leader.
 */
export class WriteQueue implements RequestOwner {
  readonly isAbandonable = true;
  readonly #dependencies: Dependencies;
  readonly #clock: Clock;
  readonly #isShortOfCpu: (() => boolean) | undefined;
  readonly #queue: FairQueue<QueuedWrite>;
  /** The position in `#queue` of each waiting write, by its serial. */
  readonly #tickets = new IdMap<Ticket<QueuedWrite>>();
  /** The usual window, and the larger one for when all writers are equally heavy. */
  readonly #narrowWindow: WriteWindow;
  readonly #wideWindow: WriteWindow;
  readonly #balance: WriteBalance;
  readonly #throttle: WriteBufferThrottle;
  readonly #windowMsMin: number;
  /** Raft's limit on uncommitted bytes. The writes in flight stay within about half of it. */
  readonly #bytesMax: number;
  /** The queue may hold as much as the leader would otherwise have appended or deferred. */
  readonly #queuedBytesMax: number;
  readonly #lostAfterMs: number;
  readonly #heartbeatMs: number;
  /** The two ends of the linked list of writes in flight. */
  #oldest: QueuedWrite | undefined;
  #newest: QueuedWrite | undefined;
  #inFlightMs = 0;
  #inFlightBytes = 0;
  #inFlightCount = 0;
  /** The cost of the writes that have bypassed the queue since the last refill of the window. */
  #bypassedMs = 0;
  #queuedBytes = 0;
  #isFillScheduled = false;
  #overdueUntilMs = Number.NEGATIVE_INFINITY;
  /** The index of the last write from this queue that was applied. */
  #lastIndex = 0;

  constructor(
    dependencies: Dependencies,
    options: Pick<CoreOptions, "raft" | "limits" | "memory" | "store" | "scheduling">,
    ports: { clock: Clock; isShortOfCpu?: (() => boolean) | undefined },
  ) {
    this.#dependencies = dependencies;
    this.#clock = ports.clock;
    this.#isShortOfCpu = ports.isShortOfCpu;
    this.#windowMsMin = schedulingOf(options).writeWindowMs;
    this.#queue = new FairQueue(this.#windowMsMin * quantumShare);
    dependencies.scheduler.writes = this.#queue;
    this.#narrowWindow = new WriteWindow(this.#windowMsMin);
    this.#wideWindow = new WriteWindow(this.#windowMsMin, evenLoad.window);
    this.#balance = new WriteBalance(evenLoad.work * this.#windowMsMin);
    const bufferBytes =
      options.store.writeBufferBytesMax ?? options.memory?.writeBufferBytes ?? Number.POSITIVE_INFINITY;
    this.#throttle = new WriteBufferThrottle(dependencies.mvcc, bufferBytes, () => this.#scheduleFill());
    this.#bytesMax = options.raft.uncommittedBytesMax ?? options.memory?.uncommittedBytes ?? bytesMaxDefault;
    this.#queuedBytesMax = this.#bytesMax + (options.memory?.deferredBytes ?? 0);
    this.#heartbeatMs = options.raft.heartbeatMs;
    this.#lostAfterMs = options.limits.requestTimeoutMs;
  }

  /** Writes that have not been proposed yet. */
  get size(): number {
    return this.#queue.size;
  }

  /**
   * @param propose replaces the usual checks and proposal. Its caller then keeps handling the request's cancellation
   * and timeout, and must limit the number of its requests.
   */
  add(flow: Flow, request: WriteRequest, propose?: () => boolean): void {
    const nowMs = this.#dependencies.scheduler.recentMs;
    const write: QueuedWrite = {
      flow,
      request,
      propose,
      sinceMs: nowMs,
      costMs: 0,
      aheadMs: 0,
      proposedMs: 0,
      appliedIndex: 0,
      next: undefined,
    };
    const isSparse = nowMs - flow.wroteAtMs >= sparseMs;
    flow.wroteAtMs = Math.min(nowMs, Math.max(flow.wroteAtMs, nowMs - sparseBurst * sparseMs) + sparseMs);
    if (this.#queue.size === 0 && this.#hasCapacity(nowMs)) return void this.#propose(write, nowMs);
    if ((isSparse || this.#isThrottled(nowMs)) && this.#takeBypass(write)) return void this.#propose(write, nowMs);
    if (propose === undefined) {
      if (this.#isFullFor(flow))
        return this.#dependencies.requests.fail(request.serial, { code: "server/too-many-requests" });
      this.#dependencies.requests.register(request.serial, this);
    }
    this.#queuedBytes += request.entry.length + callBytes;
    this.#tickets.set(request.serial, this.#queue.push(flow, 0, write));
  }

  /** The write with this serial, while it is in flight. That is the oldest one, unless some were lost. */
  find(serial: number): QueuedWrite | undefined {
    let write = this.#oldest;
    while (write !== undefined && write.request.serial !== serial) write = write.next;
    return write;
  }

  /** A write has been applied. Those that were proposed before it and have not been applied are lost. */
  applied(write: QueuedWrite, elapsedMs: number, nowMs: number, applyBusyMs: number): void {
    // A write over a range may be applied in many steps, and only the last could be corrected for preemption.
    const applyMs = write.request.coversRange ? elapsedMs : this.#dependencies.scheduler.workTime(elapsedMs);
    const { flow, request } = write;
    if (request.coversRange !== true) {
      flow.lastWriteMs = Math.min(applyMs, outlierFactor * Math.max(flow.keyWriteMs, flow.lastWriteMs, entryCostMs));
      flow.keyWriteMs += (flow.lastWriteMs - flow.keyWriteMs) * averageWeight.key;
    } else flow.rangeWriteMs = Math.max(applyMs, this.#rangeWriteMs(flow) * (1 - averageWeight.range));
    this.#dependencies.scheduler.onWork?.(write, applyMs + transferMs(request));
    const { index } = this.#dependencies.progress.applied;
    const remoteEntries = index - 1 - Math.max(this.#lastIndex, write.appliedIndex);
    this.#lastIndex = index;
    this.#balance.count(flow, write.costMs, remoteEntries * entryCostMs, nowMs);
    // The last write of a batch has waited longest, as one behind it would.
    if (write.next?.proposedMs !== write.proposedMs) {
      const isOverdue = write.proposedMs < this.#overdueUntilMs;
      this.#window.sample(write, nowMs, index - write.appliedIndex, this.#queue.size > 0, applyBusyMs, isOverdue);
    }
    while (this.#oldest !== undefined && this.#oldest !== write) this.#releaseOldest();
    if (this.#oldest === write) this.#releaseOldest();
  }

  /**
   * A batch of entries has been applied. Each batch costs a sync and messages, so the window is refilled only when half
   * empty.
   */
  advance(): void {
    if (this.#inFlightMs > this.#windowMs / 2) return;
    this.#bypassedMs = 0;
    this.#fillWindow();
  }

  get #window(): WriteWindow {
    return this.#balance.isEven ? this.#wideWindow : this.#narrowWindow;
  }

  get #windowMs(): number {
    const { sizeMs } = this.#window;
    const isFew = this.#inFlightCount < shortOfCpu.writes && this.#inFlightBytes < shortOfCpu.bytes;
    return isFew && this.#isShortOfCpu?.() === true ? Math.max(sizeMs, shortOfCpu.window * this.#windowMsMin) : sizeMs;
  }

  #fillWindow(): void {
    if (this.#queue.size === 0) return void this.#queue.peek();
    const { requests } = this.#dependencies;
    const nowMs = this.#clock.monotonicMs();
    let rejectedCostMs = 0;
    for (let ticket = this.#queue.peek(); ticket !== undefined; ticket = this.#queue.peek()) {
      if (!this.#hasCapacity(nowMs)) return;
      const write = ticket.item;
      // Rejected writes do not fill the window, so a long series of them is spread over event loop iterations.
      if (rejectedCostMs >= this.#windowMsMin) return this.#scheduleFill();
      this.#dequeue(ticket, nowMs);
      if (write.propose === undefined) requests.unregister(write.request.serial);
      if (!this.#propose(write, nowMs)) rejectedCostMs += write.costMs;
      this.#queue.charge(ticket, write.costMs);
      if (this.#inFlightBytes > overdueBytesMax) this.#overdueUntilMs = Number.NEGATIVE_INFINITY;
      else if (nowMs - write.sinceMs >= overdue.after * this.#lostAfterMs)
        this.#overdueUntilMs = nowMs + overdue.lasts * this.#lostAfterMs;
    }
  }

  /** Releases the window space of writes that have timed out, since they were probably lost. */
  ticked(): void {
    this.#releaseUntil(this.#clock.monotonicMs() - this.#lostAfterMs);
  }

  leaderChanged(): void {
    this.#releaseUntil(Number.POSITIVE_INFINITY);
  }

  cancel(serial: number): void {
    const ticket = this.#tickets.get(serial);
    if (ticket !== undefined) this.#dequeue(ticket, this.#clock.monotonicMs());
  }

  #dequeue(ticket: Ticket<QueuedWrite>, nowMs: number): void {
    const write = ticket.item;
    this.#tickets.delete(write.request.serial);
    this.#queue.remove(ticket);
    this.#queuedBytes -= write.request.entry.length + callBytes;
    this.#dependencies.scheduler.writesDequeued();
    this.#dependencies.waits.record(write, write.sinceMs, nowMs);
  }

  timeOut(serial: number, waitedMs: number): void {
    this.cancel(serial);
    this.#dependencies.proposals.timedOutUnproposed(serial, waitedMs);
  }

  /** An occasional small write need not wait for the next batch, which would double its latency. */
  #takeBypass(write: QueuedWrite): boolean {
    const { request } = write;
    if (this.#queue.sizeOf(write.flow) > 0 || this.#inFlightBytes >= this.#bytesMax / 2) return false;
    const costMsMax = request.coversRange
      ? Number.POSITIVE_INFINITY
      : transferMs(request) + bypassShare * this.#windowMsMin;
    const bypassedMs = this.#bypassedMs + Math.min(this.#costOf(write), costMsMax);
    if (bypassedMs > this.#windowMsMin) return false;
    this.#bypassedMs = bypassedMs;
    return true;
  }

  /** Some space is kept for the flows that have not filled the queue. */
  #isFullFor(flow: Flow): boolean {
    return (
      this.#queuedBytes >= this.#queuedBytesMax &&
      (this.#queue.sizeOf(flow) > 0 || this.#queuedBytes >= 1.25 * this.#queuedBytesMax)
    );
  }

  /**
   * Writes that wait long for a disk or a quorum use no CPU time, so more may follow them.
   * The bytes stay well below those at which Raft refuses proposals.
   */
  #hasCapacity(nowMs: number): boolean {
    if (this.#isThrottled(nowMs)) return false;
    if (this.#oldest === undefined) return true;
    if (this.#inFlightBytes >= this.#bytesMax / 2) return this.#mayBeLost(nowMs);
    const excessMs = this.#inFlightMs - this.#windowMs;
    if (excessMs < 0 && this.#inFlightCount < inFlightMax.window) return true;
    if (this.#dependencies.progress.backlog > 0) return false;
    if (this.#mayBeLost(nowMs)) return true;
    const waitedMs = nowMs - this.#oldest.proposedMs;
    const allowedMs = (waitedMs / waitStepMs) * this.#windowMsMin;
    if (this.#inFlightCount < inFlightMax.window) return excessMs < Math.max(allowedMs, this.#longWaitMs(waitedMs));
    return this.#inFlightCount < inFlightMax.waiting && this.#inFlightMs < allowedMs;
  }

  #longWaitMs(waitedMs: number): number {
    if (this.#inFlightBytes > overdueBytesMax) return 0;
    return Math.min(longWait.share * (waitedMs - this.#heartbeatMs), longWait.growthMax * this.#windowMsMin);
  }

  #isThrottled(nowMs: number): boolean {
    return this.#throttle.isThrottling(this.#inFlightBytes, nowMs);
  }

  /**
   * Whether the log is idle, or has advanced without the writes in flight. One more write per heartbeat then probes for
   * their loss.
   */
  #mayBeLost(nowMs: number): boolean {
    const { progress, log } = this.#dependencies;
    const { proposedMs, appliedIndex } = this.#newest as QueuedWrite;
    if (progress.backlog > 0 || nowMs - proposedMs < this.#heartbeatMs) return false;
    return progress.applied.index > appliedIndex || progress.applied.index >= log.lastIndex;
  }

  #propose(write: QueuedWrite, nowMs: number): boolean {
    const { request } = write;
    write.costMs = this.#costOf(write);
    if (!(write.propose ?? this.#dependencies.propose)(request)) return false;
    write.aheadMs = this.#inFlightMs;
    write.proposedMs = nowMs;
    write.appliedIndex = this.#dependencies.progress.applied.index;
    this.#inFlightCount++;
    this.#inFlightMs += write.costMs;
    this.#inFlightBytes += request.entry.length;
    if (this.#newest === undefined) this.#oldest = write;
    else this.#newest.next = write;
    this.#newest = write;
    return true;
  }

  /** Estimates a write's cost. The keys of a range are counted, because a flow's earlier ranges do not predict them. */
  #costOf({ flow, request }: QueuedWrite): number {
    if (request.coversRange !== true) return transferMs(request) + flow.keyWriteMs;
    const countedMs = visitedKeyMs * visitedKeysOf(this.#dependencies.mvcc, request.entry);
    return transferMs(request) + Math.max(countedMs, this.#rangeWriteMs(flow));
  }

  #rangeWriteMs({ rangeWriteMs = rangeShare.first * this.#windowMsMin }: Flow): number {
    return Math.max(rangeWriteMs, rangeShare.min * this.#windowMsMin);
  }

  #scheduleFill(): void {
    const flow = this.#queue.peek()?.item.flow;
    if (this.#isFillScheduled || flow === undefined) return;
    this.#isFillScheduled = true;
    const run = (): void => {
      this.#isFillScheduled = false;
      this.#fillWindow();
    };
    this.#dependencies.scheduler.enqueue("input", { flow, request: undefined, run });
  }

  /** Stops counting the writes that were proposed up to this time as in flight, and refills the window. */
  #releaseUntil(proposedMs: number): void {
    while (this.#oldest !== undefined && this.#oldest.proposedMs <= proposedMs) this.#releaseOldest();
    this.#fillWindow();
  }

  #releaseOldest(): void {
    const write = this.#oldest as QueuedWrite;
    this.#oldest = write.next;
    write.next = undefined;
    this.#inFlightCount--;
    this.#inFlightMs -= write.costMs;
    this.#inFlightBytes -= write.request.entry.length;
    if (this.#oldest !== undefined) return;
    this.#newest = undefined;
    this.#inFlightMs = 0; // Drops the rounding errors.
  }
}

function transferMs({ entry }: WriteRequest): number {
  return entryCostMs + entry.length / bytesPerMs;
}
