import type { LogIndex, Term } from "@quorate/common";
import { decodeMessage, encodeMessage, type RaftMessage } from "@quorate/raft";
import { describe, expect, it } from "vitest";
import { readContextBytes, encodeRequestTerm, decodeRequestTerm } from "../../src/wire/read-index-context.js";

const context = new Uint8Array(readContextBytes).fill(7);
const request = { kind: "read-index", context, askedIn: 12 as Term } as const;
type Read = Parameters<typeof decodeRequestTerm>[0];
const travel = (message: RaftMessage): Read => decodeMessage(encodeMessage(message)) as Read;

describe("an encoded ReadIndex request", () => {
  it("carries the requester's term", () => {
    expect(decodeRequestTerm(travel(encodeRequestTerm(request)))).toEqual(request);
  });

  it("gets its original context back from a member that does not decode the term", () => {
    const { context: taken } = travel(encodeRequestTerm(request));
    const response = { kind: "read-index-response", term: 12 as Term, index: 3 as LogIndex, context: taken } as const;
    expect(decodeRequestTerm(travel(response))).toEqual({ ...response, context });
  });

  it("is unchanged if the requester gives no term", () => {
    const silent = { kind: "read-index", context } as const;
    expect(decodeRequestTerm(travel(encodeRequestTerm(silent)))).toEqual(silent);
  });
});
