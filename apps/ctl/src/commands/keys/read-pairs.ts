import { ClientError, rpcs, streamRpcs } from "@quorate/client";
import type { KeyValue } from "@quorate/proto";
import type { Session } from "../../connection/session.js";
import { isTooLarge } from "../history/request-size.js";
import type { WireRange } from "../key-range.js";
import { lazyRangeChunkCodec, lazyRangeCodec } from "../lazy-range-response.js";

/** The size of values is unknown before they are read, so pages start small and grow to about this size. */
const [firstPageKeys, pageBytes] = [8, 2 * 1024 * 1024];
const pageKeysMax = 16_384;

/**
 * Calls `take` with each pair of a range at a revision, in key order. It uses RangeStream, because etcd counts all
 * remaining keys for each page of a paginated read. If the stream is unavailable or breaks, pages are read from the
 * next key on, which any member can serve.
 * @throws ClientError, and what `take` throws.
 */
export async function readPairs(
  session: Session,
  request: WireRange & Readonly<{ revision: bigint }>,
  take: (pair: KeyValue) => void,
): Promise<void> {
  let last: Uint8Array | undefined;
  /** @returns the size of the pairs. */
  const takeAll = (pairs: Iterable<KeyValue>): number => {
    let bytes = 0;
    for (const pair of pairs) {
      take(pair);
      last = pair.key;
      bytes += pair.key.length + pair.value.length;
    }
    return bytes;
  };
  try {
    const rpc = { ...streamRpcs.rangeStream, answer: lazyRangeChunkCodec };
    let isComplete = false;
    for await (const { kvs, header } of session.stream((options) => session.client.stream(rpc, request, options))) {
      takeAll(kvs);
      // Only the last chunk has a header.
      isComplete = header !== undefined;
    }
    if (isComplete) return;
  } catch (error) {
    // If the cause remains, as after a compaction, the first page reports it.
    if (!(error instanceof ClientError)) throw error;
  }
  for (let limit = firstPageKeys; ;) {
    const key = last === undefined ? request.key : Buffer.concat([last, Buffer.of(0)]);
    try {
      const rpc = { ...rpcs.range, answer: lazyRangeCodec };
      const { kvs, more } = await session.call(rpc, { ...request, key, limit: BigInt(limit) }, { isQuiet: true });
      const bytes = takeAll(kvs);
      if (!more) return;
      limit = Math.min(Math.ceil((limit * pageBytes) / bytes), 2 * limit, pageKeysMax);
    } catch (error) {
      if (limit === 1 || !isTooLarge(error)) throw error;
      limit = Math.ceil(limit / 4);
    }
  }
}
