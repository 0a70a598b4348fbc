import type { Revision, SpanContext, Steps, Wait } from "@quorate/common";
import type { PieceSink, RangeQuery, Snapshot } from "@quorate/mvcc";
import type { RangeTotals } from "@quorate/mvcc/internal";
import { encodeRangeResponse, type Fault, lengthOf, MessageBuilder } from "@quorate/state-machine";
import type { RequestOwner } from "../contract/pending-requests.js";
import type { PacedJob } from "../respond/pacer.js";
import type { ResponseDependencies } from "../respond/responses.js";
import type { WorkAccount } from "../schedule/scheduler.js";

/** Keys in the first chunk. */
const firstChunkKeys = 10;

/** A `RangeStream` call. */
export type StreamedRange = Readonly<{
  serial: number;
  /** The client and request to which the time of the call is charged. */
  account: WorkAccount;
  query: RangeQuery;
  snapshot: Snapshot;
  /** The encoded response header, which only the last chunk carries. */
  header: Uint8Array;
  /**
   * The target size of a chunk. Below half of it, the next chunk gets twice the keys. No chunk exceeds twice this size,
   * unless it has only one key.
   */
  chunkBytes: number;
  /** Called before each chunk, because the caller may have lost the permission to read the range since the last one. */
  findRejection: () => Fault | undefined;
  trace: SpanContext | undefined;
}>;

const noHeader = new Uint8Array(0);
const noTotals: RangeTotals = { count: 0, more: false };

/**
 * Serves `RangeStream`: a range in chunks, all at one revision. As in etcd, the number of keys in a
 * chunk doubles while chunks are small, and only the last one has the header and the counts.
 */
export class RangeStream implements PacedJob, RequestOwner {
  /** The pacer may abort this job when memory is short, because a read can be repeated. */
  readonly isRejectable = true;
  /**
   * A sort holds megabytes between the steps of the read, so it needs one of the few slots of the pacer, which
   * schedules all large responses.
   */
  readonly isCostly: boolean;
  readonly #dependencies: ResponseDependencies;
  readonly #call: StreamedRange;
  readonly #steps: Steps<RangeTotals>;
  /** Undefined until the range has been read to its end. */
  #totals: RangeTotals | undefined;
  /** Records that have been read and not sent. */
  readonly #bufferedRecords: Uint8Array[] = [];
  #bufferedBytes = 0;
  /** Set by a step that ended because it waits for a thread that reads from the database. */
  #wait: Wait | undefined;
  #chunkKeys = firstChunkKeys;

  constructor(dependencies: ResponseDependencies, call: StreamedRange) {
    this.#dependencies = dependencies;
    this.#call = call;
    this.isCostly = call.query.sort !== undefined && call.query.sort.target !== "key";
    this.#steps = this.#read();
  }

  get account(): WorkAccount {
    return this.#call.account;
  }

  get oldestRevision(): Revision {
    return this.#call.snapshot.oldestRevision;
  }

  start(): void {
    const { requests, memory, pacer } = this.#dependencies;
    requests.register(this.#call.serial, this);
    // With `sends`, the step produces bytes for the client, and so waits until there is memory for them.
    if (memory.isFull || !pacer.acquireSlot(this)) pacer.schedule(this, { sends: true });
    else pacer.run(this);
  }

  step(): void {
    const wait = this.#wait;
    if (wait !== undefined && !this.#hasChunk()) {
      this.#wait = undefined;
      return this.#dependencies.pacer.scheduleAfter(wait, this, { sends: true });
    }
    if (!this.#hasChunk()) this.#totals = this.#steps.next().value;
    if (this.#hasChunk()) this.#sendChunk();
    else this.#dependencies.pacer.schedule(this, { sends: true });
  }

  pull(): void {
    const fault = this.#call.findRejection();
    if (fault === undefined) this.#dependencies.pacer.schedule(this, { sends: true });
    else this.abort(fault);
  }

  cancel(): void {
    this.#dependencies.pacer.forget(this);
    this.#steps.return(noTotals);
    this.#call.snapshot.close();
    this.#addHeldBytes(-this.#bufferedBytes);
  }

  abort(fault: Fault): void {
    this.cancel();
    this.#dependencies.requests.fail(this.#call.serial, fault);
  }

  *#read(): Steps<RangeTotals> {
    const { snapshot, query, trace } = this.#call;
    const bufferRecords = (records: readonly Uint8Array[]): void => {
      this.#bufferedRecords.push(...records);
      this.#addHeldBytes(lengthOf(records));
    };
    const chunkSink: PieceSink = {
      take: ({ records }) => bufferRecords(records),
      waitFor: (wait) => {
        this.#wait = wait;
      },
    };
    return yield* snapshot.range({ ...query, pieces: chunkSink }, bufferRecords, trace);
  }

  get #chunkBytesMax(): number {
    const { memory } = this.#dependencies;
    return memory.isTight ? memory.chunkBytes : Math.min(2 * this.#call.chunkBytes, memory.bounds.rangeBytes);
  }

  /** A chunk is complete only once it is known whether it is the last one. */
  #hasChunk(): boolean {
    const { length } = this.#bufferedRecords;
    if (this.#totals !== undefined) return true;
    return length > this.#chunkKeys || (length > 1 && this.#bufferedBytes > this.#chunkBytesMax);
  }

  #sendChunk(): void {
    const { requests, pacer } = this.#dependencies;
    const { serial, header, chunkBytes } = this.#call;
    const bytesMax = this.#chunkBytesMax;
    let [count, bytes] = [0, 0];
    for (const { length } of this.#bufferedRecords) {
      if (count === this.#chunkKeys || (count > 0 && bytes + length > bytesMax)) break;
      count++;
      bytes += length;
    }
    const records = this.#bufferedRecords.splice(0, count);
    const totals = this.#bufferedRecords.length === 0 ? this.#totals : undefined;
    const parts = encodeRangeResponse(totals === undefined ? noHeader : header, { ...(totals ?? noTotals), records });
    const length = lengthOf(parts);
    this.#addHeldBytes(-bytes);
    if (count === this.#chunkKeys && length < chunkBytes / 2) this.#chunkKeys *= 2;
    if (totals === undefined) pacer.awaitClient(this);
    else this.cancel();
    // Wraps the `RangeResponse` in a `RangeStreamResponse`. The API layer may pull the next chunk before this returns.
    const prefix = new MessageBuilder().prefix(1, length).take();
    requests.respondStreamMessage(serial, [prefix, ...parts], { isLast: totals !== undefined });
  }

  #addHeldBytes(bytes: number): void {
    this.#bufferedBytes += bytes;
    this.#dependencies.memory.heldBytes += bytes;
  }
}
