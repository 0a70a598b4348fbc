import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ByteSlab } from "../src/byte-slab.js";
import { varintLength, writeVarint } from "../src/varint.js";

describe("varints of counters", () => {
  it("have the length that is told, and say the number again", async () => {
    await fc.assert(
      fc.property(fc.maxSafeNat(), fc.nat(3), (value, at) => {
        const bytes = new Uint8Array(12);
        const end = writeVarint(bytes, at, value);
        expect(end - at).toBe(varintLength(value));
        let read = 0n;
        for (let i = at; i < end; i++) read |= BigInt((bytes[i] as number) & 0x7f) << BigInt(7 * (i - at));
        expect(read).toBe(BigInt(value));
        expect(bytes.subarray(at, end).findIndex((byte) => byte < 0x80)).toBe(end - at - 1);
      }),
    );
  });
});

describe("ByteSlab", () => {
  it("gives every caller bytes of its own, large or small", () => {
    const slab = new ByteSlab(1024);
    const sizes = Array.from({ length: 200 }, (_, i) => (i * 37) % 300);
    const chunks = sizes.map((size, i) => slab.take(size).fill(i));
    for (const [i, chunk] of chunks.entries()) {
      expect(chunk.length).toBe(sizes[i]);
      expect(chunk.every((byte) => byte === i)).toBe(true);
    }
  });
});
