import { LeaseTimeToLiveResponse, MemberListResponse, RangeResponse } from "@quorate/proto";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { jsonPieces, sendPieces } from "../../src/gateway/large-answer.js";
import { type Route, routes } from "../../src/gateway/routes.js";
import { FakeHttpCall } from "./fake-http-call.js";

const bytes = fc.uint8Array({ maxLength: 30 });
const header = fc.constantFrom(undefined, { revision: 300n });
const kvs = fc.array(
  bytes.map((key) => ({ key, value: key, version: 1n })),
  { maxLength: 8 },
);
const answers: readonly (readonly [string, fc.Arbitrary<Uint8Array>])[] = [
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

describe("jsonPieces", () => {
  it.each(answers)("makes the JSON of a whole answer of %s, wherever it is cut", (path, arbitrary) => {
    const route = routes.get(path) as Route;
    fc.assert(
      fc.property(arbitrary, fc.integer({ min: 1, max: 100 }), (message, bytesMax) => {
        const { wire, json } = route.response;
        expect([...jsonPieces(route, message, bytesMax)].join("")).toBe(json.format(wire.decode(message) as object));
      }),
      { numRuns: 200 },
    );
  });
});

describe("sendPieces", () => {
  it("lets others have a turn between two pieces, and stops when the client has gone", () => {
    const call = new FakeHttpCall("/v3/kv/range");
    const turns: (() => void)[] = [];
    sendPieces(call, ["a", "b", "c"][Symbol.iterator](), (run) => turns.push(run));
    expect([call.body, turns.length]).toEqual(["a", 1]);
    turns.shift()?.();
    expect([call.body, turns.length]).toEqual(["ab", 1]);
    call.leave();
    turns.shift()?.();
    expect([call.body, call.isEnded, turns.length]).toEqual(["ab", false, 0]);
  });
});
