import { createHash } from "node:crypto";
import { expect, it } from "vitest";
import { harnesses } from "../support/harnesses.js";
import { decodeResponse, encodeRequest, pathOf } from "../support/method-codec.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = harnesses();
const keyOf = (i: number): string => `k${String(i).padStart(4, "0")}`;
const all = { key: "k", rangeEnd: "l" };
const leases = [0n, 77n, 0x7fed_cba9_8765_4321n];
const count = 900;

/** Every tenth value is long enough to be compressed. */
function put(i: number, round: number) {
  const value = createHash("shake128", { outputLength: i % 10 === 0 ? 4000 : 8 })
    .update(`${i}`)
    .digest("hex");
  return { request: { kind: "requestPut", value: { key: keyOf(i), value, lease: leases[(i + round) % 3] ?? 0n } } };
}

it("returns the lease in every kind of keys-only read, from the write buffer and from the file", async () => {
  const harness = await mustStart();
  for (const ID of leases.slice(1)) await harness.must("Lease/LeaseGrant", { ID, TTL: 3600n });
  for (let from = 0; from < count; from += 100)
    await harness.must("KV/Txn", { success: Array.from({ length: 100 }, (_, i) => put(from + i, 0)) });
  const past = 10n;
  await harness.must("KV/Txn", { success: Array.from({ length: 100 }, (_, i) => put(i * 7, 1)) });
  const requests: PlainMessage[] = [
    { key: keyOf(1) },
    { key: keyOf(7), revision: past },
    all,
    { ...all, limit: 5n },
    { ...all, revision: past },
    { ...all, minModRevision: past },
    ...[0, 1, 2, 3, 4].map((sortTarget) => ({ ...all, sortTarget, sortOrder: 2, limit: 50n })),
  ];
  const kvsOf = (range: unknown) => (range as PlainMessage).kvs as unknown as PlainMessage[];
  const inTxn = async (request: PlainMessage, ...before: PlainMessage[]) => {
    const success = [...before, { request: { kind: "requestRange", value: request } }];
    const { responses } = await harness.must("KV/Txn", { success });
    return kvsOf((responses as unknown as { response: { value: unknown } }[]).at(-1)?.response.value);
  };
  const streamed = async (request: PlainMessage) => {
    const call = harness.stream(pathOf("KV/RangeStream"), encodeRequest("KV/RangeStream", request));
    await harness.settle();
    return call.take().flatMap((message) => kvsOf(decodeResponse("KV/RangeStream", message).rangeResponse));
  };
  const withoutValues = async (request: PlainMessage) =>
    kvsOf(await harness.must("KV/Range", request)).map((kv): PlainMessage => ({ ...kv, value: "" }));
  const check = async () => {
    for (const request of requests) {
      const expected = await withoutValues(request);
      expect(expected.some(({ lease }) => lease !== 0n)).toBe(true);
      const keysOnly = { ...request, keysOnly: true };
      expect(kvsOf(await harness.must("KV/Range", keysOnly))).toEqual(expected);
      expect(await inTxn(keysOnly)).toEqual(expected);
    }
    expect(await streamed({ ...all, keysOnly: true })).toEqual(await withoutValues(all));
    expect(await inTxn({ ...all, keysOnly: true }, put(2, 0))).toEqual(await withoutValues(all));
  };
  await check();
  await harness.must("Maintenance/Defragment", {});
  await check();
});
