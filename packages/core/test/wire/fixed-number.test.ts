import { describe, expect, it } from "vitest";
import { readFixed, writeFixed } from "../../src/wire/fixed-number.js";

describe("writeFixed", () => {
  it.each([0, 255, 256, 2 ** 31, 2 ** 32 + 5, 2 ** 47 + 1, Number.MAX_SAFE_INTEGER])(
    "writes %d highest byte first, and nothing beside it",
    (value) => {
      const [bytes, expected] = [Buffer.alloc(10, 7), Buffer.alloc(10, 7)];
      expected.writeBigUInt64BE(BigInt(value), 1);
      writeFixed(bytes, 1, 9, value);
      expect(bytes).toEqual(expected);
      expect(readFixed(bytes, 1, 9)).toBe(value);
    },
  );
});
