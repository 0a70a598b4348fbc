import { arrangeRecords, type Mvcc, MvccError, type RangeCursor, type RangeQuery, recordsNeeded } from "@quorate/mvcc";
import type { Turn } from "../../ports/turn.js";
import type { AnswerHeaders } from "../contract/answer-headers.js";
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
};

/**
 * Answers ranges. A small one is read and encoded at once; a large one in slices, all at one
 * revision, between which other work gets the thread. So a client that reads a hundred megabytes
 * delays nobody by more than one slice, but for others who do the same.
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

  constructor(
    parts: { mvcc: Mvcc; requests: Requests; headers: AnswerHeaders },
    ports: { turn: Turn; fatal: (error: Error) => void },
  ) {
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

  /** Answers one range, now or in slices. */
  start(serial: number, query: RangeQuery, answer: RangeAnswer): void {
    try {
      if (query.range.kind === "key" || query.countOnly === true) {
        const result = this.#mvcc.range(query, answer.trace);
        answer.reply(encodeRangeReply(this.#headers.at(result.revision), result));
        return;
      }
      const cursor = this.#mvcc.openRange(query, answer.trace);
      const isPlain = !isArranged(query);
      const wanted = isPlain ? (query.limit ?? cursor.count) : recordsNeeded(query);
      const needed = Math.min(wanted, cursor.count);
      const parts = [this.#headers.at(cursor.storeRevision)];
      const job: Job = { query, cursor, needed, answer, parts, kept: isPlain ? undefined : [], taken: 0, bytes: 0 };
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
    if (this.#large === serial) this.#nextLarge();
    else if (job.bytes > largeBytes) this.#waiting = this.#waiting.filter((other) => other !== serial);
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
    if (job.bytes > largeBytes && this.#large !== serial) {
      if (this.#large !== undefined) return void this.#waiting.push(serial);
      this.#large = serial;
    }
    try {
      const maxRecords = Math.min(sliceRecords, job.needed - job.taken);
      if (maxRecords > 0) this.#take(job, job.cursor.next({ maxRecords, maxBytes: sliceBytes }).records);
      if (job.bytes > answerBytesMax) {
        this.cancel(serial);
        return job.answer.refuse({ code: "server/answer-too-large" });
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

  #nextLarge(): void {
    const serial = this.#waiting.shift();
    this.#large = serial;
    if (serial === undefined) return;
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
    for (const record of records) job.bytes += record.length;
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
