import { describe, expect, it } from "vitest";
import { type SchedulingOptions, schedulingOf } from "../../src/contract/core-options.js";
import { createFlow, type Flow } from "../../src/schedule/flows.js";
import { type QueueKind, Scheduler } from "../../src/schedule/scheduler.js";

const flowOf = (address: string, id = 1): Flow => createFlow({ id, address, certificateName: "", userAgent: `${id}` });

function build(scheduling: Partial<SchedulingOptions> = {}, workTime = (elapsedMs: number) => elapsedMs) {
  const time = { nowMs: 0 };
  const turns: (() => void)[] = [];
  const clock = { monotonicMs: () => time.nowMs, wallMs: () => 0, after: () => ({ cancel: () => {} }) };
  const scheduler = new Scheduler(schedulingOf({ scheduling }), {
    clock,
    turn: (run) => turns.push(run),
    recordWait: () => {},
    workTime,
  });
  const spent = new Map<string, number>();
  scheduler.onWork = ({ flow: { connection } }, ms) => {
    for (const key of [connection.address, `${connection.address}:${connection.id}`])
      spent.set(key, (spent.get(key) ?? 0) + ms);
  };
  const task = (flow: Flow, ms: number, then = () => {}) => ({
    flow,
    request: undefined,
    run: () => {
      time.nowMs += ms;
      then();
    },
  });
  const loop = (flow: () => Flow, ms: number, lane: QueueKind = "request"): void =>
    void scheduler.enqueue(
      lane,
      task(flow(), ms, () => loop(flow, ms, lane)),
    );
  /** @returns the length of the longest iteration. */
  const iterate = (count: number): number => {
    let longestMs = 0;
    for (let i = 0; i < count; i++) {
      const startMs = time.nowMs;
      for (const run of turns.splice(0)) run();
      longestMs = Math.max(longestMs, time.nowMs - startMs);
    }
    return longestMs;
  };
  return { scheduler, time, task, loop, iterate, share: (key: string) => (spent.get(key) ?? 0) / time.nowMs };
}

describe("Scheduler", () => {
  it("gives a single client the whole budget, and no more", () => {
    const { loop, iterate, time } = build();
    for (let i = 0; i < 3000; i++) loop(() => flowOf("a", i), 0.5);
    expect(iterate(100)).toBe(4);
    expect(time.nowMs).toBe(400);
  });

  it("does not charge a client for the time in which the process was throttled", () => {
    const { loop, iterate, share } = build({}, () => 1);
    loop(() => flowOf("interrupted"), 90);
    loop(() => flowOf("other"), 1);
    iterate(100);
    expect(share("interrupted") / share("other")).toBeCloseTo(1, 1);
  });

  it("divides the time between queued work and connections, of which each iteration accepts one", () => {
    const { scheduler, loop, iterate, share, time } = build();
    loop(() => flowOf("busy"), 1);
    for (let i = 0; i < 2000; i++) {
      time.nowMs += 0.125;
      scheduler.connectionAccepted();
      iterate(1);
    }
    expect(share("busy")).toBeCloseTo(0.5, 1);
  });

  it("shares by cost among clients, and then among their connections", () => {
    const { loop, iterate, share } = build();
    for (let i = 0; i < 500; i++) loop(() => flowOf("many", i), 0.125);
    loop(() => flowOf("costly"), 30);
    for (let i = 0; i < 500; i++) loop(() => flowOf("two", 1), 1);
    loop(() => flowOf("two", 2), 0.0625);
    iterate(2000);
    for (const client of ["many", "costly", "two"]) expect(share(client)).toBeCloseTo(1 / 3, 2);
    expect(share("two:2")).toBeCloseTo(1 / 6, 2);
  });

  it("does not let clients that keep arriving starve an old one", () => {
    const { loop, iterate, share } = build();
    let count = 0;
    for (let i = 0; i < 3; i++) loop(() => flowOf(`new${count++}`), 0.25);
    loop(() => flowOf("old"), 2);
    iterate(1000);
    expect(share("old")).toBeGreaterThan(0.2);
  });

  it("keeps the order within a queue, lets other queues overtake it, and skips cancelled tasks", () => {
    const { scheduler, task, iterate } = build();
    const order: unknown[] = [];
    const add = (lane: QueueKind, name: unknown) =>
      scheduler.enqueue(
        lane,
        task(flowOf("a"), 1, () => void order.push(name)),
      );
    const tickets = [0, 1, 2, 3, 4, 5].map((name) => add("request", name));
    add("key", "get");
    for (const [at, ticket] of tickets.entries()) if (at === 0 || at === 3 || at === 5) scheduler.cancel(ticket);
    add("request", 6);
    iterate(3);
    expect([order, scheduler.size, scheduler.canRunNow]).toEqual([[1, "get", 2, 4, 6], 0, true]);
  });

  it("starves neither apply nor clients", () => {
    const { scheduler, time, loop, iterate, share } = build();
    const apply = (): void => {
      for (; scheduler.mayApply; time.nowMs++) scheduler.chargeApply(1);
      scheduler.continueApply(apply);
    };
    scheduler.continueApply(apply);
    for (let i = 0; i < 100; i++) loop(() => flowOf("a"), 0.5);
    expect(iterate(100)).toBe(16 + 4);
    expect(share("a")).toBe(0.2);
  });

  it("serves the queue although urgent work uses every budget", () => {
    const { scheduler, task, loop, iterate, share } = build();
    loop(() => flowOf("queued"), 1);
    for (let i = 0; i < 10; i++) {
      scheduler.runNow(task(flowOf("urgent"), 9));
      iterate(1);
    }
    expect(share("queued")).toBe(0.1);
  });

  it("counts a nested task for its own flow only", () => {
    const { scheduler, task, share } = build();
    scheduler.runNow(task(flowOf("outer"), 1, () => scheduler.runNow(task(flowOf("inner"), 3))));
    expect(share("outer")).toBeCloseTo(0.25);
    expect(share("inner")).toBe(0.75);
  });

  it("stops reading from a connection that has filled the queue, and only from that one", () => {
    const { scheduler, task, iterate } = build({ queuedMax: 50 });
    const queuedAtInput = new Map<number, number>();
    for (let i = 0; i < 100; i++) scheduler.enqueue("request", task(flowOf("a", 1), 1));
    for (const id of [1, 2])
      scheduler.enqueueInput(task(flowOf("a", id), 0, () => void queuedAtInput.set(id, scheduler.size)));
    iterate(30);
    expect(queuedAtInput.get(2)).toBe(99);
    expect(queuedAtInput.get(1)).toBeLessThan(50);
    expect(queuedAtInput.get(1)).toBeGreaterThan(40);
  });
});
