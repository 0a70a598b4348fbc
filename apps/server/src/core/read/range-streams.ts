import type { SpanContext } from "@quorate/common";
import { arrangeRecords, type KeyRange, type Mvcc, MvccError, type RangeCursor, type RangeQuery } from "@quorate/mvcc";
import type { Fault } from "../../public-errors.js";
import type { AnswerHeaders } from "../contract/answer-headers.js";
import type { RequestOwner, Requests } from "../contract/requests.js";
import { MessageBuilder } from "../wire/message-builder.js";
import { encodeRangeEnd, encodeRangeReply, encodeRecords, lengthOf } from "../wire/range-reply.js";
import { isArranged } from "./range-jobs.js";

/** Keys in the first chunk. */
const firstChunkKeys = 10;
const sliceBytes = 1_048_576;

type Stream = {
  readonly cursor: RangeCursor;
  /**
   * Asked before each chunk: the caller may have lost the right to read the range since the last.
   */
  readonly findRefusal: () => Fault | undefined;
  readonly limit: number;
  readonly keysOnly: boolean;
  taken: number;
  chunkKeys: number;
};
const everything: KeyRange = { kind: "span", start: new Uint8Array(0), end: undefined };

/**
 * Answers `RangeStream`: a range in chunks, all at one revision. The number of keys in a chunk
 * doubles while chunks are small and halves when they are large. Only the last one has the header
 * and the counts.
 */
export class RangeStreams implements RequestOwner {
  readonly #mvcc: Mvcc;
  readonly #requests: Requests;
  readonly #headers: AnswerHeaders;
  readonly #chunkBytes: number;
  readonly #fatal: (error: Error) => void;
  readonly #streams = new Map<number, Stream>();

  /** @param options `chunkBytes`: below half of it a chunk is small, above twice it is large. */
  constructor(
    parts: { mvcc: Mvcc; requests: Requests; headers: AnswerHeaders },
    options: { chunkBytes: number },
    ports: { fatal: (error: Error) => void },
  ) {
    this.#mvcc = parts.mvcc;
    this.#requests = parts.requests;
    this.#headers = parts.headers;
    this.#chunkBytes = options.chunkBytes;
    this.#fatal = ports.fatal;
  }

  /** @param findRefusal says why the caller may not read the range, as of now. */
  start(serial: number, query: RangeQuery, findRefusal: () => Fault | undefined, trace?: SpanContext): void {
    this.#guard(serial, () => this.#open(serial, query, findRefusal, trace));
  }

  /** Sends the next chunk. */
  pull(serial: number): void {
    const stream = this.#streams.get(serial);
    if (stream === undefined) return;
    const fault = stream.findRefusal();
    if (fault === undefined) return this.#guard(serial, () => this.#next(serial, stream));
    this.cancel(serial);
    this.#requests.fail(serial, fault);
  }

  #open(serial: number, query: RangeQuery, findRefusal: () => Fault | undefined, trace: SpanContext | undefined): void {
    if (query.countOnly === true) return this.#whole(serial, query, trace);
    const cursor = this.#mvcc.openRange(query, trace);
    const limit = Math.min(query.limit ?? cursor.count, cursor.count);
    // etcd sorts each chunk by itself and begins the next behind its last key, so that keys are
    // missing or come twice. Here an answer of one chunk is sorted, and a longer one comes in the
    // order of the keys.
    if (limit <= firstChunkKeys && isArranged(query)) {
      cursor.close();
      return this.#whole(serial, query, trace);
    }
    const stream: Stream = {
      cursor,
      findRefusal,
      limit,
      keysOnly: query.keysOnly === true,
      taken: 0,
      chunkKeys: firstChunkKeys,
    };
    this.#streams.set(serial, stream);
    this.#requests.enter(serial, this);
    this.#next(serial, stream);
  }

  /**
   * The revision may have been compacted or lie in the future, or a snapshot may have replaced the
   * database.
   */
  #guard(serial: number, read: () => void): void {
    try {
      read();
    } catch (error) {
      this.cancel(serial);
      if (error instanceof MvccError) this.#requests.fail(serial, error.fault);
      else this.#fatal(error instanceof Error ? error : new Error(String(error)));
    }
  }

  #next(serial: number, stream: Stream): void {
    const wanted = Math.min(stream.chunkKeys, stream.limit - stream.taken);
    const parts: Uint8Array[] = [];
    let taken = 0;
    while (taken < wanted) {
      const { records } = stream.cursor.next({ maxRecords: wanted - taken, maxBytes: sliceBytes });
      taken += records.length;
      encodeRecords(
        parts,
        stream.keysOnly ? arrangeRecords({ range: everything, keysOnly: true }, records).records : records,
      );
    }
    stream.taken += taken;
    const last = stream.taken >= stream.limit;
    if (last) {
      const { count, storeRevision } = stream.cursor;
      parts.unshift(this.#headers.at(storeRevision));
      parts.push(encodeRangeEnd(count > stream.limit, count));
      this.cancel(serial);
    }
    const bytes = lengthOf(parts);
    if (bytes < this.#chunkBytes / 2) stream.chunkKeys *= 2;
    else if (bytes > this.#chunkBytes * 2) stream.chunkKeys = Math.max(1, stream.chunkKeys >> 1);
    this.#send(serial, parts, last); // at the very end: the front may ask for the next chunk before this returns
  }

  cancel(serial: number): void {
    this.#streams.get(serial)?.cursor.close();
    this.#streams.delete(serial);
  }

  stop(): void {
    for (const serial of [...this.#streams.keys()]) this.cancel(serial);
  }

  #whole(serial: number, query: RangeQuery, trace: SpanContext | undefined): void {
    const result = this.#mvcc.range(query, trace);
    this.#send(serial, encodeRangeReply(this.#headers.at(result.revision), result), true);
  }

  /** Sends one `RangeStreamResponse` around a `RangeResponse`. */
  #send(serial: number, parts: readonly Uint8Array[], last: boolean): void {
    const prefix = new MessageBuilder().prefix(1, lengthOf(parts)).take();
    this.#requests.replyPiece(serial, [prefix, ...parts], { isLast: last });
  }
}
