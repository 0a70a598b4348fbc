import type { Clock, LogIndex, MemberId } from "@quorate/common";
import type { Entry } from "@quorate/raft";
import { FaultOnsets } from "./fault-onsets.js";
import { type Interruption, Interruptions } from "./interruptions.js";

/** The timestamps of one batch of entries that was written to the WAL, in monotonic milliseconds. */
export type LogWrite = {
  /** The indexes of its first and its last entry. */
  readonly first: LogIndex;
  readonly last: LogIndex;
  /** This member led when it wrote them. */
  readonly isLeader: boolean;
  /** When Raft began to step the inputs that contained them. */
  readonly arrivedMs: number;
  /** When they were submitted to the WAL thread. */
  readonly submittedMs: number;
  /** When they were on disk; undefined until then. */
  persistedMs: number | undefined;
  /** How long their sync took; undefined if an earlier write has already reported the same sync. */
  syncMs: number | undefined;
  /** When their acknowledgement was sent to the leader. */
  acknowledgedMs: number | undefined;
};

/** An advance of the commit index. */
type CommitAdvance = Readonly<{ index: LogIndex; atMs: number; by: MemberId | undefined }>;

/** The recorded stages of one entry. */
export type EntryStages = Readonly<{
  write: LogWrite | undefined;
  committed: CommitAdvance | undefined;
  /**
   * When it was applied, how long that took, and how long it took to hand its events to the
   * watchers; undefined when there were none.
   */
  applied: Readonly<{ atMs: number; tookMs: number; watchMs: number | undefined }> | undefined;
}>;

/** The moment at which a request of this member was served, and its entry; 0 for a read. */
export type Served = Readonly<{ atMs: number; index: LogIndex | 0 }>;

/** A request's first wait in the scheduler's queues, and the sum of all its waits. */
export type QueueTime = Readonly<{ startMs: number; endMs: number; totalMs: number }>;

/** Entries whose apply is remembered; a power of two. Some seconds at full speed. */
const entriesKept = 65_536;
/** Requests of this member that are remembered; a power of two. They are looked up when they end. */
const requestsKept = 16_384;
/** WAL writes and commit advances that are remembered. */
const batchesKept = 8192;
/** A search for the entry that has delayed a request looks at no more than these. */
const searchedMax = 2048;
const noWatchers = -1;
/** The slowest sync is kept for each interval of this length in the last minute. */
const intervalMs = 5000;
const intervalCount = 12;
/** A WAL write that takes this long counts as an interruption. At most `slowWritesMax` are reported. */
const slowWriteMs = 50;
const slowWritesMax = 32;
/** The median of the last interval needs this many syncs. */
const latestSyncsMin = 3;

/**
 * Records when each stage of recent requests happened. A slow request cannot be sampled in advance, so every request is
 * recorded, and only the few that are retained are read. Recording is therefore a few stores into fixed ring buffers,
 * and the timestamps that a batch shares are recorded once. Under load, records last only a few seconds.
 */
export class StageRecorder {
  /** The periods in which this member could not work on requests, and when each of its faults began. */
  readonly interruptions: Interruptions;
  readonly onsets = new FaultOnsets();
  readonly #clock: Clock;
  /** Ring buffers: the first three by log index, and the others by the serial of a request. */
  readonly #appliedMs = new Float64Array(entriesKept);
  readonly #applyTookMs = new Float32Array(entriesKept);
  readonly #watchMs = new Float32Array(entriesKept);
  readonly #servedSerial = new Float64Array(requestsKept);
  readonly #servedMs = new Float64Array(requestsKept);
  readonly #servedIndex = new Float64Array(requestsKept);
  readonly #queuedSerial = new Float64Array(requestsKept);
  readonly #queuedSinceMs = new Float64Array(requestsKept);
  readonly #queuedFirstMs = new Float32Array(requestsKept);
  readonly #queuedTotalMs = new Float32Array(requestsKept);
  readonly #writes: LogWrite[] = [];
  #writeCount = 0;
  #firstWrite: LogWrite | undefined;
  readonly #commits: CommitAdvance[] = [];
  #commitCount = 0;
  /** The longest sync of each interval of the last minute, and the number of that interval. */
  readonly #slowest = Array.from({ length: intervalCount }, () => ({ interval: -1, ms: 0, syncs: 0 }));
  #lastApplied = 0;
  #iterationStartMs = 0;
  /** When the last write was reported as durable. */
  #writtenMs = 0;
  #syncStartMs = Number.NEGATIVE_INFINITY;

  constructor(ports: { clock: Clock }) {
    this.#clock = ports.clock;
    this.interruptions = new Interruptions(ports.clock.monotonicMs());
  }

  /** Raft begins to step a batch of inputs. */
  iterationStarted(): void {
    this.#iterationStartMs = this.#clock.monotonicMs();
  }

  /** Entries are submitted to the WAL. @returns the record to pass to `written` when they are on disk. */
  writing(entries: readonly Entry[], isLeader: boolean): LogWrite | undefined {
    const first = entries[0];
    const last = entries.at(-1);
    if (first === undefined || last === undefined) return undefined;
    const write: LogWrite = {
      first: first.index,
      last: last.index,
      isLeader,
      arrivedMs: this.#iterationStartMs,
      submittedMs: this.#clock.monotonicMs(),
      persistedMs: undefined,
      syncMs: undefined,
      acknowledgedMs: undefined,
    };
    this.#firstWrite ??= write;
    this.#writes[this.#writeCount++ % batchesKept] = write;
    return write;
  }

  written(write: LogWrite): void {
    const nowMs = this.#clock.monotonicMs();
    write.persistedMs = nowMs;
    // A write that was already submitted when the last sync began was part of that sync.
    const isShared = write.submittedMs <= this.#syncStartMs;
    if (!isShared) this.#syncStartMs = Math.max(write.submittedMs, this.#writtenMs);
    this.#writtenMs = nowMs;
    // The first sync of a process also waits for the WAL thread to start, so it is not measured.
    if (isShared || write === this.#firstWrite) return;
    write.syncMs = nowMs - this.#syncStartMs;
    this.onsets.observe("disk", write.syncMs >= slowWriteMs, this.#syncStartMs, nowMs);
    const interval = Math.floor(nowMs / intervalMs);
    const slot = this.#slowest[interval % intervalCount] as { interval: number; ms: number; syncs: number };
    if (slot.interval !== interval) {
      slot.interval = interval;
      slot.ms = 0;
      slot.syncs = 0;
    }
    slot.syncs += 1;
    slot.ms = Math.max(slot.ms, write.syncMs);
  }

  /** The messages that depended on a write have been sent. */
  acknowledged(write: LogWrite): void {
    write.acknowledgedMs = this.#clock.monotonicMs();
  }

  /** @param by on a leader, the member whose acknowledgement completed the quorum. */
  committed(index: LogIndex, by: MemberId | undefined): void {
    this.#commits[this.#commitCount++ % batchesKept] = { index, atMs: this.#clock.monotonicMs(), by };
  }

  applied(index: LogIndex, atMs: number, tookMs: number): void {
    const slot = index & (entriesKept - 1);
    this.#appliedMs[slot] = atMs;
    this.#applyTookMs[slot] = tookMs;
    this.#watchMs[slot] = noWatchers;
    this.#lastApplied = index;
  }

  /** The events of the entry that was applied last have been handed to the watchers. */
  delivered(atMs: number): void {
    this.#watchMs[this.#lastApplied & (entriesKept - 1)] = this.#clock.monotonicMs() - atMs;
  }

  /** A request of this member is being served. @param index of its entry; 0 for a read. */
  served(serial: number, atMs: number, index: LogIndex | 0): void {
    const slot = serial & (requestsKept - 1);
    this.#servedSerial[slot] = serial;
    this.#servedMs[slot] = atMs;
    this.#servedIndex[slot] = index;
  }

  /** Undefined when it was not served, or too long ago. */
  findServed(serial: number): Served | undefined {
    const slot = serial & (requestsKept - 1);
    if (this.#servedSerial[slot] !== serial) return undefined;
    return { atMs: this.#servedMs[slot] as number, index: this.#servedIndex[slot] as LogIndex | 0 };
  }

  /** A request of this member has waited in a queue. */
  queued(serial: number, sinceMs: number, ms: number): void {
    const slot = serial & (requestsKept - 1);
    const isFirst = this.#queuedSerial[slot] !== serial;
    this.#queuedTotalMs[slot] = isFirst ? ms : ms + (this.#queuedTotalMs[slot] as number);
    if (!isFirst) return;
    this.#queuedSerial[slot] = serial;
    this.#queuedSinceMs[slot] = sinceMs;
    this.#queuedFirstMs[slot] = ms;
  }

  /** Undefined when it has not waited, or too long ago. */
  findQueued(serial: number): QueueTime | undefined {
    const slot = serial & (requestsKept - 1);
    if (this.#queuedSerial[slot] !== serial) return undefined;
    const startMs = this.#queuedSinceMs[slot] as number;
    const totalMs = this.#queuedTotalMs[slot] as number;
    return { startMs, endMs: startMs + (this.#queuedFirstMs[slot] as number), totalMs };
  }

  /** The stages of an entry, as far as they are still recorded. */
  entry(index: LogIndex): EntryStages {
    const isKept = index <= this.#lastApplied && index > this.#lastApplied - entriesKept;
    const slot = index & (entriesKept - 1);
    const atMs = this.#appliedMs[slot] as number;
    const tookMs = this.#applyTookMs[slot] as number;
    const watchMs = this.#watchMs[slot] as number;
    return {
      write: this.#findWrite(index),
      committed: this.#findCommit(index),
      applied: isKept && atMs > 0 ? { atMs, tookMs, watchMs: watchMs < 0 ? undefined : watchMs } : undefined,
    };
  }

  /**
   * Of the `count` entries that were applied in the last `periodMs`, the one that took the largest part of that time.
   * If apply has finished no entry in that period, it is the next one.
   */
  slowestApply(periodMs: number): Readonly<{ index: number; ms: number; count: number }> | undefined {
    const sinceMs = this.#clock.monotonicMs() - periodMs;
    const slowest = { index: this.#lastApplied + 1, ms: periodMs, count: 0 };
    for (let index = this.#lastApplied; index > Math.max(0, this.#lastApplied - searchedMax); index--) {
      const slot = index & (entriesKept - 1);
      const atMs = this.#appliedMs[slot] as number;
      const endMs = atMs + (this.#applyTookMs[slot] as number) + Math.max(0, this.#watchMs[slot] as number);
      if (endMs < sinceMs) break;
      const ms = endMs - Math.max(atMs, sinceMs);
      if (slowest.count++ > 0 && ms <= slowest.ms) continue;
      slowest.index = index;
      slowest.ms = ms;
    }
    return this.#lastApplied === 0 ? undefined : slowest;
  }

  /** The interruptions that ticks have detected, and the slow WAL writes. */
  recentInterruptions(): Interruption[] {
    const nowMs = this.#clock.monotonicMs();
    const slow: Interruption[] = [];
    for (let at = this.#writeCount - 1; at >= Math.max(0, this.#writeCount - batchesKept); at--) {
      const { submittedMs: startMs, persistedMs: endMs = nowMs } = this.#writes[at % batchesKept] as LogWrite;
      if (nowMs - endMs > intervalCount * intervalMs || slow.length === slowWritesMax) break;
      if (endMs - startMs < slowWriteMs) continue;
      const later = (slow.at(-1)?.startMs ?? Number.POSITIVE_INFINITY) <= endMs ? slow.pop() : undefined;
      slow.push({ kind: "disk", startMs, endMs: later?.endMs ?? endMs });
    }
    return [...this.interruptions.recent, ...slow];
  }

  /**
   * The syncs of the last minute: their number, the median of those still recorded, and the longest.
   * `latestMedianMs` is the median of the last five seconds, or 0 if there were too few.
   */
  syncs(): Readonly<{ count: number; medianMs: number; maxMs: number; latestMedianMs: number }> {
    const nowMs = this.#clock.monotonicMs();
    const recent: number[] = [];
    let latestCount = 0;
    let pendingMs = 0;
    for (let at = this.#writeCount - 1; at >= Math.max(0, this.#writeCount - batchesKept); at--) {
      const { submittedMs, persistedMs, syncMs } = this.#writes[at % batchesKept] as LogWrite;
      if (persistedMs !== undefined && nowMs - persistedMs > intervalCount * intervalMs) break;
      if (persistedMs === undefined) pendingMs = nowMs - Math.max(submittedMs, this.#writtenMs);
      else if (syncMs !== undefined) recent.push(syncMs);
      if (persistedMs !== undefined && nowMs - persistedMs <= intervalMs) latestCount = recent.length;
    }
    const latest = latestCount < latestSyncsMin ? [] : recent.slice(0, latestCount).sort((a, b) => a - b);
    recent.sort((a, b) => a - b);
    const current = this.#slowest.filter(({ interval }) => interval > Math.floor(nowMs / intervalMs) - intervalCount);
    return {
      count: current.reduce((sum, { syncs }) => sum + syncs, 0),
      medianMs: recent[recent.length >> 1] ?? 0,
      latestMedianMs: latest[latest.length >> 1] ?? 0,
      maxMs: Math.max(pendingMs, recent.at(-1) ?? 0, ...current.map(({ ms }) => ms)),
    };
  }

  /** The last write of an entry: an earlier one may have been overwritten by another leader's. */
  #findWrite(index: LogIndex): LogWrite | undefined {
    for (let at = this.#writeCount - 1; at >= Math.max(0, this.#writeCount - batchesKept); at--) {
      const write = this.#writes[at % batchesKept] as LogWrite;
      if (write.first <= index && index <= write.last) return write;
    }
    return undefined;
  }

  /** The first commit advance that covers an entry. */
  #findCommit(index: LogIndex): CommitAdvance | undefined {
    let found: CommitAdvance | undefined;
    for (let at = this.#commitCount - 1; at >= Math.max(0, this.#commitCount - batchesKept); at--) {
      const step = this.#commits[at % batchesKept] as CommitAdvance;
      // If even the oldest recorded advance covers it, a forgotten one may have done so first.
      if (step.index < index) return found;
      found = step;
    }
    return this.#commitCount <= batchesKept ? found : undefined;
  }
}
