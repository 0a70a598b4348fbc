import { RangeRequest, RangeResponse, TxnRequest, TxnResponse } from "@quorate/proto";
import { describe, expect, it } from "vitest";
import { Namespace } from "../../src/namespace/namespace.js";
import { namespacedCalls } from "../../src/namespace/namespaced-calls.js";

const bytes = (text: string) => Buffer.from(text, "latin1");
const text = (from: Uint8Array) => Buffer.from(from).toString("latin1");

describe("Namespace", () => {
  it("puts keys and ranges behind its prefix, and takes it away", () => {
    const space = new Namespace(bytes("app/"));
    expect(text(space.toStoreKey(bytes("a")))).toBe("app/a");
    expect(text(space.toClientKey(bytes("app/a")))).toBe("a");
    expect(text(space.toStoreRangeEnd(bytes("c")))).toBe("app/c");
    expect(text(space.toStoreRangeEnd(bytes("")))).toBe("");
  });

  it("ends ranges without an end with itself", () => {
    const end = (prefix: string) => text(new Namespace(bytes(prefix)).toStoreRangeEnd(bytes("\0")));
    expect([end("app/"), end("a\xff"), end("\xff")]).toEqual(["app0", "b", "\0"]);
  });

  it("lets nobody out who names no key", () => {
    expect(text(new Namespace(bytes("app/")).toStoreKey(bytes("")))).toBe("");
  });
});

describe("namespacedCalls", () => {
  const calls = namespacedCalls(new Namespace(bytes("app/")));

  it("changes keys at any depth of a transaction", () => {
    const range = RangeRequest.create({ key: bytes("a"), rangeEnd: bytes("\0") });
    const inner = TxnRequest.create({ success: [{ request: { kind: "requestRange", value: range } }] });
    const request = TxnRequest.encode({ failure: [{ request: { kind: "requestTxn", value: inner } }] });
    const change = calls.get("/etcdserverpb.KV/Txn");
    const sent = TxnRequest.decode(change?.request(request) ?? request).failure[0]?.request;
    const found = sent?.kind === "requestTxn" ? sent.value.success[0]?.request : undefined;
    expect(found).toMatchObject({
      value: { key: new Uint8Array(bytes("app/a")), rangeEnd: new Uint8Array(bytes("app0")) },
    });
    const kv = { key: bytes("app/a"), value: bytes("1"), createRevision: 1n, modRevision: 1n, version: 1n, lease: 0n };
    const answered = { kind: "responseRange" as const, value: RangeResponse.create({ kvs: [kv] }) };
    const response = TxnResponse.encode({ responses: [{ response: answered }] });
    const told = TxnResponse.decode(change?.response(response) ?? response).responses[0]?.response;
    expect(told).toMatchObject({ value: { kvs: [{ key: new Uint8Array(bytes("a")) }] } });
  });

  it("never passes on a request that it cannot decode, but etcd can", () => {
    let txn = TxnRequest.create();
    for (let depth = 0; depth < 160; depth += 1)
      txn = TxnRequest.create({ success: [{ request: { kind: "requestTxn", value: txn } }] });
    const sent = calls.get("/etcdserverpb.KV/Txn")?.request(TxnRequest.encode(txn)) as Uint8Array;
    expect(() => TxnRequest.decode(sent, 0, sent.length, undefined, 10_000)).toThrow("proto/malformed");
  });
});
