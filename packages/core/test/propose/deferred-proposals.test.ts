import type { Term } from "@quorate/common";
import type { RaftInput } from "@quorate/raft";
import { expect, it } from "vitest";
import { DeferredProposals } from "../../src/propose/deferred-proposals.js";

function queueOf(bytesMax: number) {
  const queue = new DeferredProposals(bytesMax);
  return {
    add: (name: string, { bytes = 0, term = 1, atMs = 0 } = {}) =>
      queue.add({ name } as unknown as RaftInput, [{ data: new Uint8Array(bytes) }], term as Term, atMs),
    take: ({ term = 1, atMs = 0 } = {}) =>
      queue.takeAll(term as Term, atMs).map(({ input }) => (input as unknown as { name: string }).name),
  };
}

it("drops what exceeds its share, and has the whole share again once it was emptied", () => {
  const { add, take } = queueOf(3000);
  for (const name of "abc") add(name, { bytes: 1000 });
  add("small", { bytes: 10 });
  expect(take()).toEqual(["a", "b", "small"]);
  add("large", { bytes: 2500 });
  expect(take()).toEqual(["large"]);
});

it("drops proposals of another term, and those that no client waits for", () => {
  const { add, take } = queueOf(3000);
  add("old term", { term: 1, atMs: 4000 });
  add("late", { term: 2, atMs: 0 });
  add("awaited", { term: 2, atMs: 1 });
  expect(take({ term: 2, atMs: 5000 })).toEqual(["awaited"]);
});
