import { LeaseTimeToLiveResponse, MemberListResponse, RangeResponse, TxnResponse, WatchResponse } from "@quorate/proto";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { JsonStream } from "../../src/gateway/json-stream.js";
import { jsonSlices, sendSlices } from "../../src/gateway/large-response.js";
import { type Route, routes } from "../../src/gateway/routes.js";
import { ChunkAssembler } from "../../src/gateway/chunk-assembler.js";
import { FakeHttpCall } from "./fake-http-call.js";

const bytes = fc.uint8Array({ maxLength: 30 });
const header = fc.constantFrom(undefined, { revision: 300n });
const kvs = fc.array(
  bytes.map((key) => ({ key, value: key, version: 1n })),
  { maxLength: 8 },
);
const { txn } = fc.letrec<{ txn: object; operation: object }>((tie) => ({
  txn: fc.record({ header, succeeded: fc.boolean(), responses: fc.array(tie("operation"), { maxLength: 3 }) }),
  operation: fc
    .oneof(
      { maxDepth: 3 },
      fc.record({ kind: fc.constant("responseRange"), value: fc.record({ header, kvs, more: fc.boolean() }) }),
      fc.record({ kind: fc.constant("responsePut"), value: fc.record({ header }) }),
      fc.record({ kind: fc.constant("responseDeleteRange"), value: fc.record({ header, prevKvs: kvs }) }),
      fc.record({ kind: fc.constant("responseTxn"), value: tie("txn") }),
    )
    .map((response) => ({ response })),
}));
const responses: readonly (readonly [string, fc.Arbitrary<Uint8Array>])[] = [
  ["/v3/kv/txn", txn.map((one) => TxnResponse.encode(one as never))],
  ["/v3/watch", kvs.map((all) => WatchResponse.encode({ watchId: 3n, events: all.map((kv) => ({ kv })) } as never))],
  [
    "/v3/kv/range",
    fc
      .record({ header, kvs, count: fc.bigInt({ min: 0n, max: 2n ** 40n }) })
      .map((one) => RangeResponse.encode(one as never)),
  ],
  [
    "/v3/lease/timetolive",
    fc
      .record({ header, ID: fc.constant(5n), keys: fc.array(bytes) })
      .map((one) => LeaseTimeToLiveResponse.encode(one as never)),
  ],
  [
    "/v3/cluster/member/list",
    fc
      .array(fc.record({ ID: fc.constant(1n), peerURLs: fc.array(fc.string(), { maxLength: 3 }) }))
      .map((members) => MemberListResponse.encode({ members } as never)),
  ],
];

describe("jsonSlices", () => {
  it.each(responses)("produces the JSON of a whole response of %s, wherever it is split", async (path, arbitrary) => {
    const route = routes.get(path) as Route;
    await fc.assert(
      fc.property(arbitrary, fc.integer({ min: 1, max: 100 }), (message, bytesMax) => {
        const { wire, json } = route.response;
        expect([...jsonSlices(route, message, bytesMax)].join("")).toBe(json.format(wire.decode(message) as object));
      }),
      { numRuns: 200 },
    );
  });
});

describe("JsonStream", () => {
  it.each(responses)("produces the JSON of a response of %s that arrives in chunks", async (path, arbitrary) => {
    const route = routes.get(path) as Route;
    const size = fc.integer({ min: 1, max: 100 });
    await fc.assert(
      fc.property(arbitrary, size, size, (message, chunkBytes, sliceBytes) => {
        const stream = new JsonStream(route.responseType, message.length, sliceBytes);
        let text = "";
        for (let at = 0; at === 0 || at < message.length; at += chunkBytes) {
          text += [...stream.push(message.subarray(at, at + chunkBytes))].join("");
        }
        expect(text).toBe(route.response.json.format(route.response.wire.decode(message) as object));
      }),
      { numRuns: 200 },
    );
  });
});

describe("sendSlices", () => {
  it("yields to other work between chunks, and stops when the client disconnects", () => {
    const call = new FakeHttpCall("/v3/kv/range");
    const turns: (() => void)[] = [];
    sendSlices(call, new ChunkAssembler(call, { freeBytes: 0 }), ["a", "b", "c"][Symbol.iterator](), (run) =>
      turns.push(run),
    );
    expect([call.body, turns.length]).toEqual(["a", 1]);
    turns.shift()?.();
    expect([call.body, turns.length]).toEqual(["ab", 1]);
    call.leave();
    turns.shift()?.();
    expect([call.body, call.isEnded, turns.length]).toEqual(["ab", false, 0]);
  });
});
