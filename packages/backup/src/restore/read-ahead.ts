import { setImmediate } from "node:timers/promises";
import { type Archive, type Listed, readSegment } from "../archive/objects.js";
import type { Segment } from "../format/content.js";
import type { SegmentName } from "../format/names.js";

/** At 50 ms for a request, this fetches over a thousand segments a second. */
export const aheadSegmentsMax = 64;
/**
 * Downloaded segments stay compressed until they are read, so this also bounds the memory of those that compress well.
 */
export const aheadBytesMax = 8_388_608;

export type PrefetchedSegment = Listed<SegmentName> & Readonly<{ read(): Promise<Segment> }>;

/** Yields segments in the order of `names`, while the following ones are being downloaded. */
export async function* readAhead(
  archive: Archive,
  names: AsyncIterable<Listed<SegmentName>>,
): AsyncGenerator<PrefetchedSegment> {
  const ended = new AbortController();
  const signal = AbortSignal.any([ended.signal, ...(archive.signal ? [archive.signal] : [])]);
  const waiting: PrefetchedSegment[] = [];
  // The total stored size of the segments in `waiting`.
  let bytes = 0;
  try {
    for await (const name of names) {
      while (waiting.length >= aheadSegmentsMax || (waiting.length > 0 && bytes + name.bytes > aheadBytesMax)) {
        const next = waiting.shift() as PrefetchedSegment;
        bytes -= next.bytes;
        // A request is sent only when the event loop runs. Without this, all would be sent together after the last
        // downloaded segment has been used, and the replay would then wait for a whole round trip.
        await setImmediate();
        yield next;
      }
      const download = chunksOf(archive.store.get(name.name, signal));
      // Only `read` reports a failure, because a segment after the requested point is never read.
      download.catch(() => {});
      async function* stored(): AsyncGenerator<Uint8Array> {
        yield* await download;
      }
      waiting.push({ ...name, read: () => readSegment(archive, name, stored()) });
      bytes += name.bytes;
    }
    yield* waiting;
  } finally {
    ended.abort();
  }
}

async function chunksOf(object: AsyncIterable<Uint8Array>): Promise<Uint8Array[]> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of object) chunks.push(chunk);
  return chunks;
}
