import { KeyValue, type MessageCodec, RangeResponse, RangeStreamResponse } from "@quorate/proto";
import { wireFields } from "../connection/wire-fields.js";

/**
 * A Range response whose pairs are decoded lazily. Decoding them all at once takes ten times the size of short pairs.
 */
export type Listing = Omit<RangeResponse, "kvs"> & { readonly kvs: Iterable<KeyValue> };

const kvsField = 2;
const rangeResponseField = 1;

/** Reads a `RangeResponse`, and keeps its pairs encoded. */
export const listingCodec = decoding(RangeResponse, listingOf);

/** Reads a `RangeStreamResponse` in the same way. */
export const listingChunkCodec = decoding(RangeStreamResponse, (bytes) =>
  joinListings(Array.from(contentsOf(bytes, rangeResponseField), listingOf)),
);

/** Joins the chunks of a streamed response into one response. */
export function joinListings(chunks: readonly Listing[]): Listing {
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
export function* encodeListing({ header, kvs, more, count }: Listing): Generator<Uint8Array> {
  yield RangeResponse.encodePooled({ header });
  for (const pair of kvs) yield RangeResponse.encodePooled({ kvs: [pair] });
  yield RangeResponse.encodePooled({ more, count });
}

function listingOf(bytes: Uint8Array): Listing {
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
function decoding({ name }: Readonly<{ name: string }>, decode: (bytes: Uint8Array) => Listing): MessageCodec<Listing> {
  return { name, decode } as MessageCodec<Listing>;
}
