import type { LogIndex, Term } from "@quorate/common";
import { decodeMessage, encodeMessage, type RaftMessage } from "@quorate/raft";
import { describe, expect, it } from "vitest";
import { readContextBytes, encodeRequestTerm, decodeRequestTerm } from "../../src/wire/read-index-context.js";

const context = new Uint8Array(readContextBytes).fill(7);
const request = { kind: "read-index", context, askedIn: 12 as Term } as const;
type Read = Parameters<typeof decodeRequestTerm>[0];
const travel = (message: RaftMessage): Read => decodeMessage(encodeMessage(message)) as Read;

describe("a question for a read index on its way", () => {
  it("has the term of the member that asks", () => {
    expect(decodeRequestTerm(travel(encodeRequestTerm(request)))).toEqual(request);
  });

  it("is answered by a member that does not know the term with a context that holds it", () => {
    const { context: taken } = travel(encodeRequestTerm(request));
    const response = { kind: "read-index-response", term: 12 as Term, index: 3 as LogIndex, context: taken } as const;
    expect(decodeRequestTerm(travel(response))).toEqual({ ...response, context });
  });

  it("stays as it is when a member asks that does not say its term", () => {
    const silent = { kind: "read-index", context } as const;
    expect(decodeRequestTerm(travel(encodeRequestTerm(silent)))).toEqual(silent);
  });
});
