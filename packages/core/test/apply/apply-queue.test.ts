import type { LogIndex, Term, WaitingSteps } from "@quorate/common";
import type { Entry } from "@quorate/raft";
import { describe, expect, it } from "vitest";
import { ApplyQueue } from "../../src/apply/apply-queue.js";
import { schedulingOf } from "../../src/contract/core-options.js";
import { Scheduler } from "../../src/schedule/scheduler.js";

function buildEntries(from: number, count: number): Entry[] {
  return Array.from({ length: count }, (_, i) => ({
    index: (from + i) as LogIndex,
    term: 1 as Term,
    kind: "normal" as const,
    data: new Uint8Array(0),
  }));
}

function buildQueue(options: { costMs?: number; steps?: WaitingSteps<void> } = {}) {
  let nowMs = 0;
  const turns: (() => void)[] = [];
  const waiting: (() => void)[] = [];
  const applied: number[] = [];
  const runs: number[] = [];
  const world = { room: Number.POSITIVE_INFINITY };
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs, after: () => ({ cancel: () => {} }) };
  const queue = new ApplyQueue(
    {
      onCorruption: () => {},
      finished: () => {},
      apply: (entry) => {
        applied.push(entry.index);
        world.room--;
        nowMs += options.costMs ?? 0;
        return options.steps;
      },
      hasBufferSpace: () => world.room > 0,
      onBufferSpace: (run) => waiting.push(run),
      applied: (entry) => runs.push(entry.index),
    },
    new Scheduler(schedulingOf({}), { clock, turn: (run) => turns.push(run), recordWait: () => {} }),
    { clock },
  );
  return { queue, turns, waiting, applied, runs, world };
}

describe("ApplyQueue", () => {
  it("applies a batch of entries at once, and reports its end once", () => {
    const { queue, applied, runs } = buildQueue();
    queue.push(buildEntries(1, 100));
    expect(applied).toHaveLength(100);
    expect(runs).toEqual([100]);
    expect(queue.backlog).toBe(0);
  });

  it("yields the thread after a slow batch, and keeps the order", () => {
    const { queue, turns, applied, runs } = buildQueue({ costMs: 1 });
    queue.push(buildEntries(1, 200));
    expect(applied).toHaveLength(16);
    queue.push(buildEntries(201, 10));
    expect(applied).toHaveLength(16);
    while (turns.length > 0) turns.shift()?.();
    expect(applied).toEqual(buildEntries(1, 210).map((entry) => entry.index));
    expect(runs.at(-1)).toBe(210);
    expect(queue.backlog).toBe(0);
  });

  it("finishes an entry at once when its wait ends, although the budget is used up", () => {
    const waits: (() => void)[] = [];
    function* steps(): WaitingSteps<void> {
      yield (resume) => waits.push(resume);
    }
    const { queue, runs } = buildQueue({ costMs: 100, steps: steps() });
    queue.push(buildEntries(1, 2));
    expect(runs).toEqual([]);
    waits.shift()?.();
    expect(runs).toEqual([1]);
  });

  it("waits while the store's write buffer is full", () => {
    const { queue, waiting, applied, world } = buildQueue();
    world.room = 3;
    queue.push(buildEntries(1, 5));
    expect(applied).toEqual([1, 2, 3]);
    expect(queue.backlog).toBe(2);
    world.room = 10;
    waiting.shift()?.();
    expect(applied).toEqual([1, 2, 3, 4, 5]);
  });

  it("applies nothing after it was stopped", () => {
    const { queue, waiting, applied, world } = buildQueue();
    world.room = 1;
    queue.push(buildEntries(1, 2));
    queue.stop();
    world.room = 10;
    waiting.shift()?.();
    expect(applied).toEqual([1]);
  });
});
