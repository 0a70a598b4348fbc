import type { Revision, SpanContext, Steps, Wait } from "@quorate/common";
import type { PieceSink, RangeQuery, Snapshot } from "@quorate/mvcc";
import type { RangeTotals } from "@quorate/mvcc/internal";
import { encodeRangeResponse, type ErrorDetail, lengthOf, MessageBuilder } from "@quorate/state-machine";
import type { RequestOwner } from "../contract/requests.js";
import type { PacedJob } from "../respond/pacer.js";
import type { ResponseParts } from "../respond/responses.js";
import type { Account } from "../schedule/scheduler.js";

/** Keys in the first chunk. */
const firstChunkKeys = 10;

/** A `RangeStream` call. */
export type StreamedRange = Readonly<{
  serial: number;
  account: Account;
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
  findRefusal: () => ErrorDetail | undefined;
  trace: SpanContext | undefined;
}>;

const noHeader = new Uint8Array(0);
const noTotals: RangeTotals = { count: 0, more: false };

/**
 * Serves `RangeStream`: a range in chunks, all at one revision. As in etcd, the number of keys in a
 * chunk doubles while chunks are small, and only the last one has the header and the counts.
 */
export class RangeStream implements PacedJob, RequestOwner {
  readonly isRefusable = true;
  readonly isCostly: boolean;
  readonly #parts: ResponseParts;
  readonly #call: StreamedRange;
  readonly #steps: Steps<RangeTotals>;
  /** Undefined until the range has been read to its end. */
  #totals: RangeTotals | undefined;
  /** Records that have been read and not sent. */
  readonly #ahead: Uint8Array[] = [];
  #aheadBytes = 0;
  /** Set by a step that ended because it waits for a reader thread. */
  #wait: Wait | undefined;
  #chunkKeys = firstChunkKeys;

  constructor(parts: ResponseParts, call: StreamedRange) {
    this.#parts = parts;
    this.#call = call;
    this.isCostly = call.query.sort !== undefined && call.query.sort.target !== "key";
    this.#steps = this.#read();
  }

  get account(): Account {
    return this.#call.account;
  }

  get oldestRevision(): Revision {
    return this.#call.snapshot.oldestRevision;
  }

  start(): void {
    const { requests, memory, pacer } = this.#parts;
    requests.enter(this.#call.serial, this);
    if (memory.isFull || !pacer.mayGoOn(this)) pacer.schedule(this, { sends: true });
    else pacer.run(this);
  }

  step(): void {
    const wait = this.#wait;
    if (wait !== undefined && !this.#hasChunk()) {
      this.#wait = undefined;
      return this.#parts.pacer.scheduleAfter(wait, this, { sends: true });
    }
    if (!this.#hasChunk()) this.#totals = this.#steps.next().value;
    if (this.#hasChunk()) this.#sendChunk();
    else this.#parts.pacer.schedule(this, { sends: true });
  }

  pull(): void {
    const fault = this.#call.findRefusal();
    if (fault === undefined) this.#parts.pacer.schedule(this, { sends: true });
    else this.abort(fault);
  }

  cancel(): void {
    this.#parts.pacer.forget(this);
    this.#steps.return(noTotals);
    this.#call.snapshot.close();
    this.#hold(-this.#aheadBytes);
  }

  abort(fault: ErrorDetail): void {
    this.cancel();
    this.#parts.requests.fail(this.#call.serial, fault);
  }

  *#read(): Steps<RangeTotals> {
    const { snapshot, query, trace } = this.#call;
    const take = (records: readonly Uint8Array[]): void => {
      this.#ahead.push(...records);
      this.#hold(lengthOf(records));
    };
    const pieces: PieceSink = {
      take: ({ records }) => take(records),
      waitFor: (wait) => {
        this.#wait = wait;
      },
    };
    return yield* snapshot.range({ ...query, pieces }, take, trace);
  }

  get #chunkBytesMax(): number {
    const { memory } = this.#parts;
    return memory.isTight ? memory.pieceBytes : Math.min(2 * this.#call.chunkBytes, memory.bounds.rangeBytes);
  }

  /** A chunk is complete only once it is known whether it is the last one. */
  #hasChunk(): boolean {
    const { length } = this.#ahead;
    if (this.#totals !== undefined) return true;
    return length > this.#chunkKeys || (length > 1 && this.#aheadBytes > this.#chunkBytesMax);
  }

  #sendChunk(): void {
    const { requests, pacer } = this.#parts;
    const { serial, header, chunkBytes } = this.#call;
    const bytesMax = this.#chunkBytesMax;
    let [count, bytes] = [0, 0];
    for (const { length } of this.#ahead) {
      if (count === this.#chunkKeys || (count > 0 && bytes + length > bytesMax)) break;
      count++;
      bytes += length;
    }
    const records = this.#ahead.splice(0, count);
    const totals = this.#ahead.length === 0 ? this.#totals : undefined;
    const parts = encodeRangeResponse(totals === undefined ? noHeader : header, { ...(totals ?? noTotals), records });
    const length = lengthOf(parts);
    this.#hold(-bytes);
    if (count === this.#chunkKeys && length < chunkBytes / 2) this.#chunkKeys *= 2;
    if (totals === undefined) pacer.awaitClient(this);
    else this.cancel();
    // Wraps the `RangeResponse` in a `RangeStreamResponse`. The API layer may pull the next chunk before this returns.
    const prefix = new MessageBuilder().prefix(1, length).take();
    requests.replyPiece(serial, [prefix, ...parts], { isLast: totals !== undefined });
  }

  #hold(bytes: number): void {
    this.#aheadBytes += bytes;
    this.#parts.memory.heldBytes += bytes;
  }
}
