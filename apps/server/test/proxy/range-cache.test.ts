import { DeleteRangeRequest, DeleteRangeResponse, PutRequest, TxnRequest, TxnResponse } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import { AnonymousAccessCheck } from "../../src/proxy/cache/anonymous-access-check.js";
import { defaultCacheLimits, RangeCache } from "../../src/proxy/cache/range-cache.js";
import { hasWritten, writtenBy } from "../../src/proxy/cache/writes.js";
import { allKeys, spanOf } from "../../src/proxy/keys/key-span.js";

const bytes = (text: string) => Buffer.from(text);
const span = (key: string, end = "") => spanOf(bytes(key), bytes(end));
const respond = (text: string, revision: bigint, of = span("a")) => ({ span: of, response: bytes(text), revision });
const text = (found: Uint8Array | undefined) => (found === undefined ? undefined : `${Buffer.from(found)}`);

describe("RangeCache", () => {
  it("gives an answer as long as nothing was written", () => {
    const cache = new RangeCache();
    cache.store("get a", respond("1", 5n));
    expect(text(cache.find("get a", 5n))).toBe("1");
    expect(text(cache.find("get a", 4n))).toBe("1"); // a member that is behind knows no better
    expect(cache.find("get b", 5n)).toBeUndefined();
  });

  it("forgets what is written from here, and keeps the rest", () => {
    const cache = new RangeCache();
    cache.store("get a", respond("1", 5n));
    cache.store("get all", respond("2", 5n, span("a", "z")));
    cache.store("get z", respond("3", 5n, span("z")));
    cache.invalidate([span("b")], 7n); // answers may overtake each other
    cache.invalidate([span("c")], 6n);
    expect(text(cache.find("get a", 7n))).toBe("1");
    expect(text(cache.find("get z", 7n))).toBe("3");
    expect(cache.has("get all")).toBe(false);
  });

  it("trusts nothing that is older than a write of somebody else", () => {
    const cache = new RangeCache();
    cache.store("get a", respond("1", 5n));
    cache.invalidate([span("b")], 7n);
    expect(cache.find("get a", 7n)).toBeUndefined();
  });

  it("does not keep an answer from before a write to its keys that is done", () => {
    const cache = new RangeCache();
    cache.invalidate([span("a")], 6n);
    cache.store("get a", respond("old", 5n));
    expect(cache.has("get a")).toBe(false);
    cache.store("get a", respond("new", 6n));
    expect(text(cache.find("get a", 6n))).toBe("new");
    cache.invalidate([allKeys], undefined);
    expect(cache.size).toBe(0);
  });

  it("stays within its bounds", () => {
    const cache = new RangeCache({
      ...defaultCacheLimits,
      responsesMax: 2,
      bytesMax: 10,
      responseBytesMax: 8,
      writesMax: 1,
    });
    cache.store("large", respond("123456789", 1n));
    cache.store("one", respond("1", 1n));
    cache.store("two", respond("2", 1n));
    cache.find("one", 1n);
    cache.store("three", respond("3", 1n));
    expect(["large", "one", "two", "three"].filter((name) => cache.has(name))).toEqual(["one", "three"]);
    cache.store("wide", respond("12345678", 1n));
    cache.store("wider", respond("12345678", 1n));
    expect([cache.size, cache.has("wider")]).toEqual([1, true]);
    for (const revision of [2n, 3n, 4n]) cache.invalidate([span("b")], revision);
    cache.store("late", respond("1", 1n)); // nobody remembers what was written since
    expect(cache.has("late")).toBe(false);
  });
});

describe("writtenBy", () => {
  it("finds the keys in a transaction, however deep", () => {
    const put = { kind: "requestPut" as const, value: PutRequest.create({ key: bytes("p") }) };
    const remove = DeleteRangeRequest.create({ key: bytes("a"), rangeEnd: bytes("c") });
    const inner = TxnRequest.create({ failure: [{ request: { kind: "requestDeleteRange", value: remove } }] });
    const request = TxnRequest.encode({
      success: [{ request: put }, { request: { kind: "requestTxn", value: inner } }],
    });
    expect(writtenBy("/etcdserverpb.KV/Txn", request)).toEqual([span("p"), span("a", "c")]);
    expect(writtenBy("/v3lockpb.Lock/Lock", request)).toEqual([allKeys]);
    expect(writtenBy("/etcdserverpb.Lease/LeaseTimeToLive", request)).toEqual([]);
  });

  it("knows a write that has changed nothing", () => {
    expect(hasWritten("/etcdserverpb.KV/DeleteRange", DeleteRangeResponse.encode({ deleted: 0n }))).toBe(false);
    expect(hasWritten("/etcdserverpb.KV/DeleteRange", DeleteRangeResponse.encode({ deleted: 1n }))).toBe(true);
    expect(hasWritten("/etcdserverpb.KV/Txn", TxnResponse.encode({ succeeded: true }))).toBe(false);
  });
});

describe("AnonymousAccessCheck", () => {
  it("asks once for all who came before the question, and again for those who came after it", async () => {
    const responses: ((revision: bigint | undefined) => void)[] = [];
    const access = new AnonymousAccessCheck(() => new Promise((resolve) => responses.push(resolve)));
    const first = [access.check(), access.check()];
    await Promise.resolve();
    const later = [access.check(), access.check()];
    await Promise.resolve();
    expect(responses).toHaveLength(1);
    responses[0]?.(5n);
    expect(await Promise.all(first)).toEqual([5n, 5n]);
    responses[1]?.(undefined);
    expect(await Promise.all(later)).toEqual([undefined, undefined]);
    expect(responses).toHaveLength(2);
  });
});
