import type { SpanContext, Steps } from "@quorate/common";
import { ByteSlab, varintLength, writeVarint } from "@quorate/common/internal";
import type { RangeQuery, RangeResult, Snapshot } from "@quorate/mvcc";
import type { RangeTotals } from "@quorate/mvcc/internal";
import { joinedRecordBytesMax, ResponseWriter } from "./response-writer.js";

const field = { kvs: 2, more: 3, count: 4 } as const;
const slab = new ByteSlab();

/**
 * Encodes a `RangeResponse` as a list of consecutive parts. The store's records are already encoded `mvccpb.KeyValue`
 * messages, and are used unchanged.
 * @param header the encoded field 1 of the message.
 */
export function encodeRangeResponse(header: Uint8Array, result: Omit<RangeResult, "revision">): Uint8Array[] {
  const record = result.records[0];
  if (record !== undefined && result.count === 1 && !result.more && record.length <= joinedRecordBytesMax)
    return [encodeOneKey(header, record)];
  sharedWriter.raw(header).records(field.kvs, result.records);
  writeTotals(sharedWriter, result);
  // Writers share one buffer. `endStep` moves the bytes from there into this response, even if it has only one step.
  sharedWriter.endStep();
  return sharedWriter.take();
}

/** The most frequent response. Its size is known, so the record is copied only once. */
function encodeOneKey(header: Uint8Array, record: Uint8Array): Uint8Array {
  const out = slab.take(header.length + 1 + varintLength(record.length) + record.length + 2);
  for (let i = 0; i < header.length; i++) out[i] = header[i] as number;
  out[header.length] = field.kvs * 8 + 2;
  out.set(record, writeVarint(out, header.length + 1, record.length));
  out[out.length - 2] = field.count * 8;
  out[out.length - 1] = 1;
  return out;
}

/** Reads a range in steps and writes its `RangeResponse` without the header. */
export function* writeRange(
  out: ResponseWriter,
  snapshot: Snapshot,
  query: RangeQuery,
  trace: SpanContext | undefined,
): Steps<undefined> {
  // While `out` only measures the response, the values are not needed. A long range arrives from reader threads as
  // encoded chunks (`pieces`), and `waitFor` tells the caller when it must wait for the next one.
  const streamingQuery: RangeQuery = {
    ...query,
    needsValues: () => out.isBuffering,
    // The store estimates how many bytes are still to come, so that `out` can predict the length of the response.
    expect: (bytes) => out.expect(bytes),
    pieces: {
      take: (chunk) => out.chunk(chunk),
      waitFor: (wait) => {
        out.wait = wait;
      },
    },
  };
  writeTotals(out, yield* snapshot.range(streamingQuery, (records) => out.records(field.kvs, records), trace));
}

function writeTotals(out: ResponseWriter, { more, count }: RangeTotals): void {
  out.number(field.more, more ? 1 : 0).number(field.count, count);
}

/** Bytes of all parts together. */
export function lengthOf(parts: readonly Uint8Array[]): number {
  let bytes = 0;
  for (const part of parts) bytes += part.length;
  return bytes;
}

// Every use takes what it wrote before it returns, so one is enough.
const sharedWriter = new ResponseWriter();
