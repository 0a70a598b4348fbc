import { expect, it } from "vitest";
import { WriteBufferThrottle } from "../../src/propose/write-buffer-throttle.js";
import { type QueuedWrite, WriteQueue, type WriteRequest } from "../../src/propose/write-queue.js";
import { createFlow } from "../../src/schedule/flows.js";

const requestTimeoutMs = 7000;

/** A queue whose time and apply the test controls. A simulated cluster's apply takes no time. */
function openQueue({ isShortOfCpu = false } = {}) {
  const [scheduler, applied] = [{ recentMs: 0, workTime: (ms: number) => ms, writesDequeued() {} }, { index: 0 }];
  const proposed: number[] = [];
  const parts = {
    scheduler,
    waits: { record() {} },
    requests: { register() {}, unregister() {} },
    mvcc: { writeBufferBytes: () => 0 },
    log: { lastIndex: 0 },
    progress: { backlog: 0, applied },
    propose: ({ serial }: WriteRequest) => proposed.push(serial) > 0,
  };
  const options = { raft: { heartbeatMs: 100 }, limits: { requestTimeoutMs }, store: {} };
  const clock = { monotonicMs: () => scheduler.recentMs };
  const queue = new WriteQueue(parts as never, options as never, { clock, isShortOfCpu: () => isShortOfCpu } as never);
  let serial = 0;
  const writer = (id: number, entry: Uint8Array) => {
    const flow = createFlow({ id, address: "a", certificateName: "", userAgent: "" });
    return () => queue.add(flow, { kind: "propose", serial: ++serial, entry } as WriteRequest);
  };
  return { queue, scheduler, applied, proposed, writer };
}

/** A burst beside a light writer, in rounds of a sync and an apply. */
function runBurst(given: {
  writes: number;
  bytes: number;
  applyMs: number;
  syncMs: (writes: number) => number;
  isShortOfCpu?: boolean;
}) {
  const { queue, scheduler, applied, proposed, writer } = openQueue(given);
  const [heavy, light] = [writer(1, new Uint8Array(given.bytes)), writer(2, new Uint8Array(1))];
  for (let i = 0; i < given.writes; i++) heavy();
  const batches: number[] = [];
  while (proposed.length > 0) {
    light();
    const batch = proposed.splice(0).map((one) => queue.find(one) as QueuedWrite);
    const writes = batch.filter(({ flow }) => flow.connection.id === 1).length;
    batches.push(writes);
    scheduler.recentMs += given.syncMs(writes);
    const syncedMs = scheduler.recentMs;
    for (const write of batch) {
      const applyMs = write.flow.connection.id === 1 ? given.applyMs : 0;
      scheduler.recentMs += applyMs;
      applied.index++;
      queue.applied(write, applyMs, scheduler.recentMs, scheduler.recentMs - syncedMs);
    }
    queue.advance();
  }
  expect(queue.size).toBe(0);
  return { tookMs: scheduler.recentMs, batches, largestBatch: Math.max(...batches) };
}

it("does not idle behind a slow disk until queued writes time out", () => {
  const { tookMs } = runBurst({ writes: 2000, bytes: 100, applyMs: 0.5, syncMs: () => 100 });
  expect(tookMs).toBeLessThan(requestTimeoutMs);
});

it("keeps the pipeline short when overdue writes wait for bandwidth", () => {
  const { largestBatch } = runBurst({ writes: 150, bytes: 1e6, applyMs: 0.5, syncMs: (writes) => 1 + 40 * writes });
  expect(largestBatch).toBeLessThanOrEqual(4);
});

it("keeps up with a steady load when a shortage of CPU time lengthens every round", () => {
  const longestQueue = (isShortOfCpu: boolean): number => {
    const { queue, scheduler, applied, proposed, writer } = openQueue({ isShortOfCpu });
    const [heavy, light] = [writer(1, new Uint8Array(2000)), writer(2, new Uint8Array(1))];
    let longest = 0;
    for (let round = 0; round < 130; round++) {
      const roundMs = round < 100 ? 5 : 100;
      // 400 writes a second.
      for (let i = 0; i < 0.4 * roundMs; i++) heavy();
      if (scheduler.recentMs % 100 === 0) light();
      const batch = proposed.splice(0).map((one) => queue.find(one) as QueuedWrite);
      scheduler.recentMs += roundMs;
      for (const write of batch) {
        applied.index++;
        queue.applied(write, 0.15, scheduler.recentMs, 0);
      }
      queue.advance();
      longest = Math.max(longest, queue.size);
    }
    return longest;
  };
  expect(longestQueue(false)).toBeGreaterThan(200);
  expect(longestQueue(true)).toBeLessThan(40);
});

it("adds only a few small writes to the window for that shortage", () => {
  const proposedOf = (bytes: number): number => {
    const { proposed, writer } = openQueue({ isShortOfCpu: true });
    const write = writer(1, new Uint8Array(bytes));
    for (let i = 0; i < 200; i++) write();
    return proposed.length;
  };
  expect([proposedOf(100), proposedOf(65_536), proposedOf(1e6)]).toEqual([128, 8, 1]);
});

it("keeps expensive small writes out of that window, once their cost is known", () => {
  const { batches } = runBurst({ writes: 400, bytes: 100, applyMs: 2, syncMs: () => 1, isShortOfCpu: true });
  expect(Math.max(...batches.slice(1))).toBeLessThanOrEqual(9);
});

it("learns from a few expensive writes in a row, and not from a single one", () => {
  const proposedAfter = (applyTimes: number[]): number => {
    const { queue, proposed, writer } = openQueue();
    const write = writer(1, new Uint8Array(1));
    for (const applyMs of applyTimes) {
      write();
      queue.applied(queue.find(proposed.pop() as number) as QueuedWrite, applyMs, 0, 0);
    }
    for (let i = 0; i < 100; i++) write();
    return proposed.length;
  };
  expect(proposedAfter([0, 0, 0, 5])).toBeGreaterThan(30);
  expect(proposedAfter([5, 5, 5, 5])).toBe(1);
});

it("gives up the writes in flight when the leader changes", () => {
  const { queue, proposed, writer } = openQueue();
  const write = writer(1, new Uint8Array(1_000_000));
  for (let i = 0; i < 3; i++) write();
  expect(proposed).toEqual([1]);
  queue.leaderChanged();
  expect(proposed).toEqual([1, 2]);
});

it("holds writes back again each time that the write buffer has drained", () => {
  let drained = (): void => {};
  const onHeadDrained = (run: () => void): void => {
    drained = run;
  };
  const hold = new WriteBufferThrottle({ writeBufferBytes: () => 90, onHeadDrained }, 100, () => {});
  expect([0, 1999, 2000].map((nowMs) => hold.isThrottling(0, nowMs))).toEqual([true, true, false]);
  drained();
  expect(hold.isThrottling(0, 5000)).toBe(true);
});
