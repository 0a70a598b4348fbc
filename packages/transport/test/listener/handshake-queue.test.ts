import type { Socket } from "node:net";
import { PassThrough } from "node:stream";
import { setImmediate } from "node:timers/promises";
import { expect, it } from "vitest";
import { HandshakeQueue } from "../../src/listener/handshake-queue.js";

function begin() {
  const scheduled: (() => void)[] = [];
  const begun: string[] = [];
  const queue = new HandshakeQueue({
    schedule: (_socket, work) => scheduled.push(work),
    begin: (socket) => begun.push(String(socket.read(socket.readableLength))),
  });
  const add = (remoteAddress: string, hello = remoteAddress): PassThrough => {
    const socket = Object.assign(new PassThrough(), { remoteAddress });
    queue.add(socket as unknown as Socket, Buffer.from(hello));
    return socket;
  };
  const run = async (): Promise<string[]> => {
    await setImmediate();
    while (scheduled.length > 0) scheduled.shift()?.();
    return begun;
  };
  return { queue, scheduled, begun, add, run };
}

it("schedules a few handshakes at a time, lets addresses take turns, and waits for none to finish", async () => {
  const { scheduled, add, run } = begin();
  for (let i = 0; i < 100; i++) add("a");
  add("b");
  expect(scheduled).toHaveLength(8);
  const begun = await run();
  expect([begun.length, begun.indexOf("b")]).toEqual([101, 9]);
});

it("begins no handshake while eight wait for their last step, and goes on afterwards", async () => {
  const { queue, scheduled, begun, add, run } = begin();
  const sockets = Array.from({ length: 100 }, () => add("a") as unknown as Socket);
  await setImmediate();
  // This scheduler leaves last steps waiting for as long as it has other work.
  const lastSteps: (() => void)[] = [];
  let finished = 0;
  while (scheduled.length > 0) {
    scheduled.shift()?.();
    queue.finish(sockets[begun.length - 1] as Socket, () => finished++);
    lastSteps.push(scheduled.pop() as () => void);
  }
  expect([begun.length, finished]).toEqual([9, 0]);
  scheduled.push(...lastSteps);
  await run();
  expect([begun.length, finished]).toEqual([100, 9]);
});

it("skips clients that have left, and keeps the bytes of the others in order", async () => {
  const { add, run } = begin();
  for (let i = 0; i < 10; i++) {
    add("a").end("the rest of its hello");
    add("a").destroy();
  }
  const slow = add("a", "first ");
  const long = "second ".repeat(1000);
  slow.write(long);
  await setImmediate();
  slow.write("third");
  expect(await run()).toEqual([`first ${long}third`]);
});
