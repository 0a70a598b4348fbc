import { connectionOf } from "@quorate/api/grpc";
import { schedulingOf } from "@quorate/core/contract";
import { Flows, Scheduler } from "@quorate/core/schedule";
import { SimulatedClock } from "@quorate/testkit";
import { expect, it } from "vitest";
import { ConnectionScheduler } from "../../../src/serving/connections/connection-scheduler.js";
import { PendingCalls } from "../../../src/serving/threads/pending-calls.js";

const peerAt = (remotePort: number) => ({ remoteAddress: "10.0.0.7", remotePort }) as never;

it.each([
  ["a reply", (serial: number) => ({ kind: "reply", serial, parts: [] })],
  [
    "the first piece of a response",
    (serial: number) => ({ kind: "response-part", serial, parts: [], remainingBytes: 9 }),
  ],
  ["a cancellation", (serial: number) => ({ kind: "cancel", serial })],
])("an API thread reads nothing from a flooding connection until %s ends its calls", (_, ending) => {
  const turns: (() => void)[] = [];
  const ports = { clock: new SimulatedClock(), turn: (run: () => void) => void turns.push(run), recordWait() {} };
  const flows = new Flows();
  const pending = new PendingCalls(flows);
  const scheduler = new Scheduler({ ...schedulingOf({}), queuedMax: 5000 }, ports);
  scheduler.writes = pending;
  const work = new ConnectionScheduler(ports);
  work.scheduling = { scheduler, flows };
  const [flooding, other] = [peerAt(1), peerAt(2)];
  const caller = { connection: connectionOf(flooding) };
  for (let serial = 1; serial <= 5000; serial++)
    pending.onRequest({ kind: serial % 2 === 0 ? "propose" : "range", serial, caller } as never);
  expect([work.mayRead(flooding, 100), work.mayRead(other, 100)]).toEqual([false, true]);

  const read: string[] = [];
  const endTurn = (): void => {
    scheduler.writesDequeued();
    while (turns.length > 0) turns.shift()?.();
  };
  work.defer(flooding, () => read.push("flooding"));
  work.defer(other, () => read.push("other"));
  endTurn();
  expect(read).toEqual(["other"]);
  const message = ending(1);
  if (message.kind === "cancel") pending.onRequest(message as never);
  else pending.onResponse(message as never);
  endTurn();
  expect([read, pending.size]).toEqual([["other", "flooding"], 4999]);
});
