import type { Clock, Timer } from "@quorate/common";
import { arrangeRecords, type Mvcc, MvccError, type RangeCursor, type RangeQuery, recordsNeeded } from "@quorate/mvcc";
import type { Turn } from "../../ports/turn.js";
import type { AnswerHeaders } from "../contract/answer-headers.js";
import type { MemoryGauge, MemoryOptions } from "../contract/core-options.js";
import type { RequestOwner, Requests } from "../contract/requests.js";
import type { RangeAnswer } from "../tracing/read-spans.js";
import { encodeRangeEnd, encodeRangeReply, encodeRecords } from "../wire/range-reply.js";

/** Records, and bytes of them, that are read and encoded before other work gets the thread. */
const sliceRecords = 1000;
const sliceBytes = 262_144;
/** Of answers that are larger, one is read at a time: together they would fill the memory, and none would be ready sooner. */
const largeBytes = 16_777_216;
/** Bytes of records in one answer. A larger one is refused, as a gRPC message has a limit, too. */
const answerBytesMax = 1_073_741_824;
/** While memory is tight, a range reads only this much before it queues. Small ones are done by then. */
const tightSlice = { maxRecords: 16, maxBytes: 16_384 };
/** A range that waits for memory looks again this often, and is refused when there has been none for this long. */
const retryMs = 5;
const waitMsMax = 5000;

type RangeBounds = Pick<MemoryOptions, "rangeBytes" | "responseBytes">;
type RangePorts = Readonly<{
  clock: Clock;
  turn: Turn;
  fatal: (error: Error) => void;
  memoryGauge?: MemoryGauge | undefined;
}>;

/**
 * A range that is being read. Its records go into the answer as they are read (`parts`), or are
 * kept until all of them can be arranged (`kept`).
 */
type Job = {
  readonly query: RangeQuery;
  readonly cursor: RangeCursor;
  /** Records to read. */
  readonly needed: number;
  readonly answer: RangeAnswer;
  readonly parts: Uint8Array[];
  readonly kept: Uint8Array[] | undefined;
  taken: number;
  /** Bytes of the records that were taken. */
  bytes: number;
  /** It is known to be too large for a small first slice. */
  readonly isBig: boolean;
};

/**
 * Answers ranges. A small one is read and encoded at once; a large one in slices, all at one
 * revision, between which other work gets the thread. So a client that reads a hundred megabytes
 * delays nobody by more than one slice, but for others who do the same. When responses take a quarter
 * of their memory, ranges are read one at a time; at the bound they wait until clients have read.
 */
export class RangeJobs implements RequestOwner {
  readonly #mvcc: Mvcc;
  readonly #turn: Turn;
  readonly #requests: Requests;
  readonly #headers: AnswerHeaders;
  readonly #fatal: (error: Error) => void;
  readonly #running = new Map<number, Job>();
  /** The large answer that is being read, and those that wait for it. */
  #large: number | undefined;
  #waiting: number[] = [];
  readonly #bounds: RangeBounds;
  readonly #clock: Clock;
  readonly #gauge: MemoryGauge | undefined;
  #bytes = 0;
  #retry: Timer | undefined;
  /** Since when no large range has had memory. */
  #blockedSinceMs: number | undefined;

  constructor(
    parts: { mvcc: Mvcc; requests: Requests; headers: AnswerHeaders },
    ports: RangePorts,
    bounds: RangeBounds = { rangeBytes: answerBytesMax, responseBytes: Number.POSITIVE_INFINITY },
  ) {
    this.#bounds = bounds;
    this.#clock = ports.clock;
    this.#gauge = ports.memoryGauge;
    this.#mvcc = parts.mvcc;
    this.#requests = parts.requests;
    this.#headers = parts.headers;
    this.#turn = ports.turn;
    this.#fatal = ports.fatal;
  }

  /** Ranges that are being read in slices. */
  get running(): number {
    return this.#running.size;
  }

  /** Bytes of the responses that are being built. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Answers one range, now or in slices. */
  start(serial: number, query: RangeQuery, answer: RangeAnswer): void {
    try {
      const isSingle = query.range.kind === "key" || query.countOnly === true;
      if (isSingle) {
        const result = this.#mvcc.range(query, answer.trace);
        const bytes = result.records[0]?.length ?? 0;
        if (bytes > tightSlice.maxBytes) this.#gauge?.allocated(bytes);
        if (bytes <= tightSlice.maxBytes || !this.#isTight()) {
          return answer.reply(encodeRangeReply(this.#headers.at(result.revision), result));
        }
      }
      const cursor = this.#mvcc.openRange(query, answer.trace);
      const isPlain = !isArranged(query);
      const wanted = isPlain ? (query.limit ?? cursor.count) : recordsNeeded(query);
      const needed = Math.min(wanted, cursor.count);
      const parts = [this.#headers.at(cursor.storeRevision)];
      const job: Job = {
        query,
        cursor,
        needed,
        answer,
        parts,
        kept: isPlain ? undefined : [],
        taken: 0,
        bytes: 0,
        isBig: isSingle,
      };
      this.#running.set(serial, job);
      this.#slice(serial, job);
    } catch (error) {
      this.#refuse(answer, error);
    }
  }

  cancel(serial: number): void {
    const job = this.#running.get(serial);
    if (job === undefined) return;
    this.#running.delete(serial);
    job.cursor.close();
    this.#bytes -= job.bytes;
    if (this.#large === serial) this.#nextLarge();
    else if (this.#waiting.length > 0) this.#waiting = this.#waiting.filter((other) => other !== serial);
  }

  /**
   * Does nothing: a range that is being read gets on with every slice, and only its caller knows how
   * long the answer is worth waiting for.
   */
  giveUp(): void {}

  stop(): void {
    for (const serial of [...this.#running.keys()]) this.cancel(serial);
  }

  #slice(serial: number, job: Job): void {
    if (this.#running.get(serial) !== job) return; // cancelled
    const isTight = this.#isTight();
    const isProbe = isTight && job.taken === 0 && !job.isBig && this.#queuedBytes() < this.#bounds.responseBytes / 3;
    if (this.#large === serial || job.bytes > largeBytes || (isTight && !isProbe)) {
      this.#requests.enter(serial, this);
      if (this.#large !== undefined && this.#large !== serial) return void this.#waiting.push(serial);
      this.#large = serial;
      if (this.isFull(job.bytes)) return this.#awaitMemory(serial, job);
      this.#blockedSinceMs = undefined;
    }
    try {
      const maxRecords = Math.min(isProbe ? tightSlice.maxRecords : sliceRecords, job.needed - job.taken);
      const maxBytes = isProbe ? tightSlice.maxBytes : sliceBytes;
      if (maxRecords > 0) this.#take(job, job.cursor.next({ maxRecords, maxBytes }).records);
      if (job.bytes > this.#bounds.rangeBytes) {
        this.cancel(serial);
        const isBudget = this.#bounds.rangeBytes < answerBytesMax;
        return job.answer.refuse({ code: isBudget ? "server/answer-exceeds-memory" : "server/answer-too-large" });
      }
      if (job.taken < job.needed) {
        this.#requests.enter(serial, this);
        this.#turn(() => this.#slice(serial, job));
        return;
      }
      this.cancel(serial);
      job.answer.reply(this.#finish(job));
    } catch (error) {
      this.cancel(serial);
      this.#refuse(job.answer, error);
    }
  }

  #queuedBytes(): number {
    return this.#bytes - (this.#large === undefined ? 0 : (this.#running.get(this.#large)?.bytes ?? 0));
  }

  #isTight(): boolean {
    const gauge = this.#gauge;
    if (gauge === undefined) return false;
    return this.#bytes + gauge.unsentBytes() > this.#bounds.responseBytes / 4 || gauge.pressure() !== "none";
  }

  /** True when a response of `bytes` may not grow. Ranges that queue do not count: they wait for this one. */
  isFull(bytes: number): boolean {
    const gauge = this.#gauge;
    if (gauge === undefined) return false;
    const unsent = gauge.unsentBytes();
    return bytes + unsent > this.#bounds.responseBytes || gauge.pressure() === "critical";
  }

  #awaitMemory(serial: number, job: Job): void {
    const nowMs = this.#clock.monotonicMs();
    this.#blockedSinceMs ??= nowMs;
    if (nowMs - this.#blockedSinceMs < waitMsMax) {
      this.#retry = this.#clock.after(retryMs, () => this.#slice(serial, job));
      return;
    }
    this.cancel(serial);
    job.answer.refuse({ code: "server/too-many-requests" });
  }

  #nextLarge(): void {
    this.#retry?.cancel();
    const serial = this.#waiting.shift();
    this.#large = serial;
    if (serial === undefined) {
      this.#blockedSinceMs = undefined;
      return;
    }
    const job = this.#running.get(serial) as Job;
    this.#turn(() => this.#slice(serial, job));
  }

  /** The revision was compacted or lies in the future, or a snapshot has replaced the database. */
  #refuse(answer: RangeAnswer, error: unknown): void {
    if (error instanceof MvccError) answer.refuse(error.fault);
    else this.#fatal(error instanceof Error ? error : new Error(String(error)));
  }

  #take(job: Job, found: readonly Uint8Array[]): void {
    job.taken += found.length;
    // Values that nobody is told are not kept, unless they decide the order.
    const isStripped = job.query.keysOnly === true && job.query.sort?.target !== "value";
    const records = isStripped ? arrangeRecords({ range: job.query.range, keysOnly: true }, found).records : found;
    let bytes = 0;
    for (const record of records) bytes += record.length;
    job.bytes += bytes;
    this.#bytes += bytes;
    this.#gauge?.allocated(bytes);
    if (job.kept === undefined) encodeRecords(job.parts, records);
    else job.kept.push(...records);
  }

  /** The parts of the whole answer. */
  #finish(job: Job): readonly Uint8Array[] {
    const { count } = job.cursor;
    let more = count > job.needed;
    if (job.kept !== undefined) {
      const arranged = arrangeRecords(job.query, job.kept);
      more = arranged.more;
      encodeRecords(job.parts, arranged.records);
    }
    job.parts.push(encodeRangeEnd(more, count));
    return job.parts;
  }
}

/**
 * True when all keys must be read before the first can be sent: the range is filtered, or not
 * sorted by key.
 */
export function isArranged(query: RangeQuery): boolean {
  const isByKey = query.sort === undefined || (query.sort.target === "key" && query.sort.order !== "descend");
  const { minMod, maxMod, minCreate, maxCreate } = query;
  return !isByKey || [minMod, maxMod, minCreate, maxCreate].some((bound) => bound !== undefined);
}
