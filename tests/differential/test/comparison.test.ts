import { KeyValue, type RangeRequest, RangeResponse, ResponseHeader } from "@quorate/proto";
import { expect, it } from "vitest";
import { firstDifference } from "../src/difference.js";
import { normalize } from "../src/normalize.js";

const kv = (key: string, fields: Partial<KeyValue> = {}) => KeyValue.create({ key: Buffer.from(key), ...fields });

it("names the first field that differs", () => {
  const response = (lease: bigint) => ({ kvs: [kv("a"), kv("b", { lease })] });
  expect(firstDifference(response(7n), response(7n))).toBeUndefined();
  expect(firstDifference(response(7n), response(8n))).toBe(".kvs[1].lease: etcd has 7, Quorate has 8");
  expect(firstDifference([kv("a")], [kv("b")])).toBe('[0].key: etcd has "a", Quorate has "b"');
  expect(firstDifference([], [kv("a")])).toBe('[0]: etcd has nothing, Quorate has {key: "a"}');
});

it("compares only the presence of a header's identities", () => {
  const header = (memberId: bigint, revision = 1n) => ResponseHeader.create({ memberId, revision });
  expect(firstDifference(header(1n), header(2n))).toBeUndefined();
  expect(firstDifference(header(1n), header(0n))).toContain(".memberId");
  expect(firstDifference(header(1n), header(1n, 2n))).toContain(".revision");
});

it("ignores the order of a sorted range only within ties that Go may reorder", () => {
  const sorted = (count: bigint, kvs: KeyValue[]) =>
    normalize("Range", { sortTarget: 1 }, { error: undefined, responses: [RangeResponse.create({ count, kvs })] });
  const [a, b, c] = [kv("a", { version: 1n }), kv("b", { version: 1n }), kv("c", { version: 2n })];
  expect(firstDifference(sorted(13n, [a, b, c]), sorted(13n, [b, a, c]))).toBeUndefined();
  expect(firstDifference(sorted(12n, [a, b, c]), sorted(12n, [b, a, c]))).toBeDefined();
  expect(firstDifference(sorted(13n, [a, b, c]), sorted(13n, [c, a, b]))).toBeDefined();
});

it("ignores leases only where etcd 3.7 omits them", () => {
  const differs = (request: Partial<RangeRequest>) => {
    const read = (lease: bigint) =>
      normalize("Range", request, {
        error: undefined,
        responses: [RangeResponse.create({ kvs: [kv("a", { lease })] })],
      });
    return firstDifference(read(0n), read(7n)) !== undefined;
  };
  expect([{ keysOnly: true }, { keysOnly: true, sortTarget: 4 }, {}].map(differs)).toEqual([false, true, true]);
});
