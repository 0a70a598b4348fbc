import type { LogIndex, Term } from "@quorate/common";
import type { RaftMessage } from "@quorate/raft";
import { expect, it } from "vitest";
import { AcknowledgementFilter } from "../../src/peers/acknowledgement-filter.js";

const id = (index: number, term: number) => ({ index: index as LogIndex, term: term as Term });

function append(previous: number, { entries = 0, commit = previous, term = 1 } = {}): RaftMessage {
  const entry = (_: unknown, at: number) =>
    ({ ...id(previous + at + 1, term), kind: "normal", data: new Uint8Array(1) }) as const;
  return {
    kind: "append",
    term: term as Term,
    previous: id(previous, term),
    entries: Array.from({ length: entries }, entry),
    commit: commit as LogIndex,
  };
}

const response = (index: number, term = 1) =>
  ({ kind: "append-response", ...id(index, term), rejection: undefined }) as const;

/** A follower that has acknowledged entry 5. `isSent` passes an append, and examines the response to it. */
function follower() {
  const filter = new AcknowledgementFilter();
  const isSent = (received: RaftMessage, sent: RaftMessage): boolean => {
    filter.received(received);
    return !filter.isRedundant(sent);
  };
  expect(isSent(append(4, { entries: 1 }), response(5))).toBe(true);
  return { filter, isSent };
}

it("leaves out the acknowledgement of a commit notification, and no other", () => {
  const { isSent } = follower();
  expect(isSent(append(5), response(5))).toBe(false);
  expect(isSent(append(5, { entries: 1 }), response(6))).toBe(true);
  expect(isSent(append(6), response(6))).toBe(false);
});

it("sends one acknowledgement for each entry when they are persisted after the notifications", () => {
  const { filter } = follower();
  for (const index of [5, 6])
    for (const one of [append(index, { entries: 1 }), append(index + 1)]) filter.received(one);
  expect([6, 6, 7, 7].map((index) => filter.isRedundant(response(index)))).toEqual([false, true, false, true]);
});

it.each<[string, RaftMessage, RaftMessage]>([
  ["an empty append", append(5), response(5)],
  ["an empty append, while the others commit more", append(5, { commit: 9 }), response(5)],
  ["the entry", append(4, { entries: 1, commit: 9 }), response(5)],
  ["committed entries with new ones", append(2, { entries: 7, commit: 9 }), response(5)],
  ["an empty append in its new term", append(5, { term: 2 }), response(5, 2)],
])("acknowledges again when a leader repeats %s", (_, repeated, sent) => {
  const { isSent } = follower();
  expect(isSent(append(5), response(5))).toBe(false);
  expect([isSent(repeated, sent), isSent(repeated, sent)]).toEqual([true, true]);
});

it("sends a rejection", () => {
  const { isSent } = follower();
  expect(isSent(append(5), { ...response(5), rejection: { hint: 3 as LogIndex, hintTerm: 1 as Term } })).toBe(true);
});
