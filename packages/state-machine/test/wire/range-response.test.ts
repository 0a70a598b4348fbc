import { KeyValue, RangeResponse, ResponseHeader } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import { encodeRangeResponse } from "../../src/wire/range-response.js";

const header = Buffer.concat([
  Buffer.from([10, 2]),
  ResponseHeader.encode({ ...ResponseHeader.create(), revision: 7n }),
]);

function recordOf(key: string, valueBytes: number): Uint8Array {
  return KeyValue.encode({
    ...KeyValue.create(),
    key: Buffer.from(key),
    value: Buffer.alloc(valueBytes, key),
    modRevision: 7n,
  });
}

describe("a range's answer", () => {
  const records = [
    recordOf("a", 10),
    recordOf("b", 100_000),
    recordOf("c", 20_000),
    recordOf("d", 3),
    recordOf("e", 5),
  ];

  it("is one message of all records in order, whatever their size", () => {
    const parts = encodeRangeResponse(header, { records, count: 9, more: true });
    const response = RangeResponse.decode(Buffer.concat(parts));
    expect(response.kvs.map((kv) => [Buffer.from(kv.key).toString(), kv.value.length])).toEqual([
      ["a", 10],
      ["b", 100_000],
      ["c", 20_000],
      ["d", 3],
      ["e", 5],
    ]);
    expect([response.header?.revision, response.count, response.more]).toEqual([7n, 9n, true]);
  });

  it("has large records in it where they lie, and joins small ones", () => {
    const parts = encodeRangeResponse(header, { records, count: 5, more: false });
    expect(parts.map((part) => records.indexOf(part))).toEqual([-1, 1, -1, 2, -1]);
    const response = RangeResponse.decode(Buffer.concat(parts));
    expect(response.kvs.length).toBe(5);
  });
});
