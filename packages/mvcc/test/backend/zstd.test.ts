import zlib from "node:zlib";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { compress, compressedBytesMax, decompress, resetContexts } from "../../src/backend/format/zstd.js";

beforeEach(resetContexts);
afterEach(resetContexts);

/** Compresses and decompresses three frames. @returns the calls of the functions that create a context per frame. */
function countSlowCalls(): number[] {
  const spies = [vi.spyOn(zlib, "zstdCompressSync"), vi.spyOn(zlib, "zstdDecompressSync")];
  for (const step of [3, 5, 7]) {
    const source = Buffer.from(Array.from({ length: 500 }, (_, i) => `key-${i * step}`).join());
    const [frame, back] = [Buffer.alloc(compressedBytesMax(source.length)), Buffer.alloc(source.length)];
    decompress(frame.subarray(0, compress(source, frame)), back);
    expect(back).toEqual(source);
  }
  return spies.map(({ mock }) => mock.calls.length);
}

// The fast path uses internals of Node's zlib streams. If an update changes them, compression silently costs three
// times as much.
it("reuses its zstd contexts on this release of Node", () => {
  expect(countSlowCalls()).toEqual([0, 0]);
});

it("falls back to the public functions if Node's internals differ", () => {
  vi.spyOn(zlib, "createZstdCompress").mockReturnValue({ on: () => {} } as never);
  expect(countSlowCalls()).toEqual([3, 3]);
});
