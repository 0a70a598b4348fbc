import { silentLogger } from "@quorate/common";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { InputQueue } from "../src/contract/input-queue.js";
import { Driver } from "../src/driver.js";
import { DeferredProposals } from "../src/propose/deferred-proposals.js";

/** A driver whose consensus core makes the promises that it is told to, and whose disk waits. */
function buildDriver() {
  const readies: unknown[] = [];
  const syncs: (() => void)[] = [];
  const sent: number[] = [];
  const silent = new Proxy({}, { get: () => () => undefined });
  const inputQueue = new InputQueue({ turn: () => {} });
  const parts = {
    inputQueue,
    deferred: new DeferredProposals(),
    raft: { takeReady: () => readies.shift() },
    wal: { append: (_: unknown, done: () => void) => syncs.push(done) },
    peers: { enqueue: (messages: number[]) => sent.push(...messages), flush: () => {} },
    spans: silent,
    stages: silent,
    stall: silent,
  };
  new Driver(parts as never, { clock: new SimulatedClock(), logger: silentLogger, observe: {} });
  const promise = (message: number, { mustSync }: { mustSync: boolean }) => {
    const nothing = { events: [], refused: [], sendNow: [], committed: [], readStates: [] };
    readies.push({ ...nothing, persist: { entries: [], mustSync }, sendAfterPersist: [message] });
    inputQueue.stepNow();
  };
  return { promise, sent, sync: () => syncs.shift()?.() };
}

describe("a message that must follow persistence, but has nothing to write", () => {
  it("is sent in order, once the earlier writes are durable", () => {
    const { promise, sent, sync } = buildDriver();
    for (let i = 0; i < 5; i++) promise(i, { mustSync: i % 2 === 1 });
    expect(sent).toEqual([0]);
    sync();
    expect(sent).toEqual([0, 1, 2]);
    sync();
    promise(5, { mustSync: false });
    expect(sent).toEqual([0, 1, 2, 3, 4, 5]);
  });

  it("is dropped when thousands wait for a disk that hangs", () => {
    const { promise, sent, sync } = buildDriver();
    for (let i = 0; i < 5000; i++) promise(i, { mustSync: i === 0 });
    sync();
    expect(sent).toEqual(Array.from({ length: 4097 }, (_, i) => i));
  });
});
