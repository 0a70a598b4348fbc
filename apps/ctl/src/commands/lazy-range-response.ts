import { KeyValue, type MessageCodec, RangeResponse, RangeStreamResponse } from "@quorate/proto";
import { wireFields } from "../connection/wire-fields.js";

/**
 * A Range response whose pairs are decoded lazily. Decoding them all at once takes ten times the size of short pairs.
 */
export type LazyRangeResponse = Omit<RangeResponse, "kvs"> & { readonly kvs: Iterable<KeyValue> };

// The protobuf field numbers of `RangeResponse.kvs` and `RangeStreamResponse.range_response`.
const kvsField = 2;
const rangeResponseField = 1;

/** Reads a `RangeResponse`, and keeps its pairs encoded. */
export const lazyRangeCodec = decodeOnlyCodec(RangeResponse, decodeLazyRange);

/** Reads a `RangeStreamResponse` in the same way. */
export const lazyRangeChunkCodec = decodeOnlyCodec(RangeStreamResponse, (bytes) =>
  joinRangeChunks(Array.from(contentsOf(bytes, rangeResponseField), decodeLazyRange)),
);

/** Joins the chunks of a streamed response into one response. */
export function joinRangeChunks(chunks: readonly LazyRangeResponse[]): LazyRangeResponse {
  // Only an array can be empty, because a chunk with pairs has a lazy iterable.
  const filled = chunks.filter(({ kvs }) => !Array.isArray(kvs) || kvs.length > 0);
  function* pairs(): Generator<KeyValue> {
    for (const { kvs } of filled) yield* kvs;
  }
  return {
    header: chunks.find(({ header }) => header !== undefined)?.header,
    kvs: filled.length === 0 ? [] : { [Symbol.iterator]: pairs },
    more: chunks.some(({ more }) => more),
    count: chunks.findLast(({ count }) => count > 0n)?.count ?? 0n,
  };
}

/** Encodes the response in consecutive parts, whose concatenation is a `RangeResponse`. */
export function* encodeLazyRange({ header, kvs, more, count }: LazyRangeResponse): Generator<Uint8Array> {
  yield RangeResponse.encodePooled({ header });
  for (const pair of kvs) yield RangeResponse.encodePooled({ kvs: [pair] });
  yield RangeResponse.encodePooled({ more, count });
}

function decodeLazyRange(bytes: Uint8Array): LazyRangeResponse {
  const others: Uint8Array[] = [];
  let hasPairs = false;
  for (const { number, start, end } of wireFields(bytes)) {
    if (number === kvsField) hasPairs = true;
    else others.push(bytes.subarray(start, end));
  }
  function* pairs(): Generator<KeyValue> {
    for (const content of contentsOf(bytes, kvsField)) yield KeyValue.decode(content);
    yield* rest.kvs; // The pairs that follow a field which `wireFields` could not parse.
  }
  const rest = RangeResponse.decode(Buffer.concat(others));
  return hasPairs ? { ...rest, kvs: { [Symbol.iterator]: pairs } } : rest;
}

function* contentsOf(bytes: Uint8Array, wanted: number): Generator<Uint8Array> {
  for (const { number, contentStart, end } of wireFields(bytes))
    if (number === wanted) yield bytes.subarray(contentStart, end);
}

/** A codec for responses, which are never encoded. */
function decodeOnlyCodec(
  { name }: Readonly<{ name: string }>,
  decode: (bytes: Uint8Array) => LazyRangeResponse,
): MessageCodec<LazyRangeResponse> {
  return { name, decode } as MessageCodec<LazyRangeResponse>;
}
