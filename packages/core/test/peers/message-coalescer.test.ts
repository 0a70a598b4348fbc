import type { LogIndex, Term } from "@quorate/common";
import type { Entry, RaftMessage } from "@quorate/raft";
import { describe, expect, it } from "vitest";
import { MessageCoalescer } from "../../src/peers/message-coalescer.js";

const id = (index: number, term = 1) => ({ index: index as LogIndex, term: term as Term });
const entry = (index: number, term: number): Entry => ({ ...id(index, term), kind: "normal", data: new Uint8Array(1) });
/** Tells of entry `index`, and that all before it are committed. */
const write = (index: number, term = 1): RaftMessage => ({
  ...{ kind: "append", term: term as Term, previous: id(index - 1, term) },
  ...{ entries: [entry(index, term)], commit: (index - 1) as LogIndex },
});
/** Tells that everything up to `index` is committed. */
const commit = (index: number, term = 1): RaftMessage => ({
  ...{ kind: "append", term: term as Term, previous: id(index, term), entries: [], commit: index as LogIndex },
});

/** One write has followed the other at once. */
function hurried(): MessageCoalescer {
  const postponed = new MessageCoalescer();
  expect([write(1), commit(1), write(2)].map((message) => postponed.tryDelay(message, 1000))).toEqual([
    false,
    false,
    false,
  ]);
  return postponed;
}

describe("MessageCoalescer", () => {
  it("sends the commit index at once while writes are infrequent", () => {
    const postponed = new MessageCoalescer();
    for (let index = 1; index < 10; index++) {
      expect(postponed.tryDelay(write(index), index * 10)).toBe(false);
      expect(postponed.tryDelay(commit(index), index * 10 + 1)).toBe(false);
    }
  });

  it("delays a commit notification during consecutive writes, and drops it at the next write", () => {
    const postponed = hurried();
    expect(postponed.tryDelay(commit(2), 1000)).toBe(true);
    expect(postponed.isEmpty).toBe(false);
    expect(postponed.tryDelay(write(3), 1001)).toBe(false);
    expect(postponed.isEmpty).toBe(true);
  });

  it("releases the notification if no write follows, and delays none until writes are frequent again", () => {
    const postponed = hurried();
    expect(postponed.tryDelay(commit(2), 1000)).toBe(true);
    expect(postponed.expired()).toEqual([commit(2)]);
    expect(postponed.isEmpty).toBe(true);
    postponed.tryDelay(write(3), 1010);
    expect(postponed.tryDelay(commit(3), 1011)).toBe(false);
  });

  it.each([
    { name: "as long as the last write took", tookMs: 3, waitsMs: 3 },
    { name: "a millisecond after a quicker one", tookMs: 0.2, waitsMs: 1 },
    { name: "five milliseconds after a slower one", tookMs: 40, waitsMs: 5 },
  ])("delays a notification for $name", ({ tookMs, waitsMs }) => {
    const postponed = hurried();
    expect(postponed.tryDelay(commit(2), 1000 + tookMs)).toBe(true);
    expect(postponed.remainingMs(1000 + tookMs)).toBeCloseTo(waitsMs);
  });

  it("keeps the deadline when a newer notification replaces a delayed one", () => {
    const postponed = hurried();
    expect(postponed.tryDelay(write(3), 1000)).toBe(false);
    const told = (committed: number): RaftMessage => ({ ...commit(3), commit: committed as LogIndex }) as RaftMessage;
    expect([postponed.tryDelay(told(2), 1000), postponed.tryDelay(told(3), 1000.8)]).toEqual([true, true]);
    expect(postponed.remainingMs(1000.8)).toBeCloseTo(0.2);
  });

  it("treats writes as consecutive if their gap is shorter than the last one's duration", () => {
    const postponed = new MessageCoalescer();
    const isWaiting = (index: number, leavesMs: number): boolean => {
      postponed.tryDelay(write(index), leavesMs);
      return postponed.tryDelay(commit(index), leavesMs + 3);
    };
    expect(isWaiting(1, 1000)).toBe(false);
    expect(isWaiting(2, 1010)).toBe(false);
    expect(isWaiting(3, 1015)).toBe(true);
  });

  it("does not delay the notification of a member that has forwarded a proposal", () => {
    const postponed = hurried();
    postponed.proposed(990);
    expect(postponed.tryDelay(commit(2), 1000)).toBe(false);
    postponed.tryDelay(write(3), 1200);
    expect(postponed.tryDelay(commit(3), 1200)).toBe(true);
  });

  it("does not delay an append that probes the follower's log", () => {
    const postponed = hurried();
    expect(postponed.tryDelay(commit(1), 1000)).toBe(false); // behind what was sent
    expect(postponed.tryDelay(commit(2, 2), 1000)).toBe(false); // another term
  });
});
