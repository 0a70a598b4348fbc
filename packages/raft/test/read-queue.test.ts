import { expect, it } from "vitest";
import { ReadQueue } from "../src/read-queue.js";
import { at, bytes, id } from "./support/small-cluster.js";
import { three } from "./support/test-leader.js";

function buildQueue() {
  const queue = new ReadQueue();
  return {
    queue,
    add: () => queue.add({ from: id(1), context: bytes("") }, at(1), id(1)),
    confirm: (member: number, read: number) => queue.acknowledge(id(member), read, three).map(({ number }) => number),
  };
}

it("releases the reads that a quorum has confirmed, and takes no confirmation for a future read", () => {
  const { queue, add, confirm } = buildQueue();
  for (const _ of [1, 2, 3]) add();
  queue.wait({ from: id(2), context: bytes("") });
  expect([queue.length, queue.newestUnconfirmed]).toEqual([4, 3]);
  expect([confirm(2, 2), confirm(2, 9), queue.newestUnconfirmed]).toEqual([[1, 2], [3], undefined]);
  add();
  expect(confirm(3, 1)).toEqual([]);
  expect([queue.takeWaiting().length, queue.takeWaiting(), queue.length]).toEqual([1, [], 1]);
});

it("takes a member as late while its last confirmation was not needed", () => {
  const { queue, add, confirm } = buildQueue();
  const late = () => [2, 3].filter((member) => queue.isLate(id(member)));
  add();
  for (const member of [2, 3]) confirm(member, 1);
  expect(late()).toEqual([3]);
  add();
  for (const member of [3, 2]) confirm(member, 2);
  expect(late()).toEqual([2]);
});

it("is stuck when a read that not all were asked about waits through two checks", () => {
  const { queue, add, confirm } = buildQueue();
  add();
  expect([queue.hasQuorumOnlyReads, queue.isStuck()]).toEqual([true, false]);
  for (const member of [2, 3]) confirm(member, 1);
  expect([queue.hasQuorumOnlyReads, queue.isStuck()]).toEqual([false, false]);
  add();
  expect([queue.isStuck(), queue.isLate(id(3))]).toEqual([false, true]);
  expect([queue.isStuck(), queue.isLate(id(3))]).toEqual([true, false]);
  queue.markSentToAll();
  expect([queue.hasQuorumOnlyReads, queue.isStuck()]).toEqual([false, false]);
  add();
  expect([queue.isStuck(), queue.isStuck()]).toEqual([false, true]);
});
