import { expect, it } from "vitest";
import { VarintReader, varintLength, writeVarint } from "../src/varint.js";

it.each([0, 127, 128, 300, 2 ** 31, Number.MAX_SAFE_INTEGER])("reads %i, and NaN if it is cut off", (value) => {
  const bytes = new Uint8Array(1 + varintLength(value));
  writeVarint(bytes, 1, value);
  const reader = new VarintReader(bytes, 1);
  expect([reader.next(), reader.at, reader.next()]).toEqual([value, bytes.length, Number.NaN]);
  expect(new VarintReader(bytes.subarray(0, -1), 1).next()).toBeNaN();
});
