import { expect, it, vi } from "vitest";
import { Code } from "../../src/index.js";
import { defaultPeerLimits } from "../../src/peers/peer-limits.js";
import { crcDigestHeader } from "../../src/peers/snapshot-digest.js";
import { encodeSenderFrame } from "../../src/peers/snapshot-frames.js";
import { SnapshotReceivers } from "../../src/peers/snapshot-receiver.js";
import { buildRecorder, settle } from "../support/recorder.js";

function buildCall() {
  const methods = ["onCancel", "onMessage", "onHalfClose", "send", "fail", "pauseReading", "resumeReading"] as const;
  const call = Object.fromEntries(methods.map((name) => [name, vi.fn()])) as Record<
    (typeof methods)[number],
    ReturnType<typeof vi.fn>
  >;
  return { ...call, metadata: new Map([crcDigestHeader]) };
}

it("a snapshot that is cancelled during a write ends after it, and refuses the next attempt until then", async () => {
  const { promise, resolve } = Promise.withResolvers<void>();
  const sink = { receivedBytes: 0, write: () => promise, abort: vi.fn() };
  const receivers = new SnapshotReceivers({
    ...buildRecorder().ports,
    clock: { monotonicMs: () => 0 },
    identity: { self: 1n },
    limits: defaultPeerLimits,
    metrics: { startSnapshot: () => () => {}, received: { add() {} } },
    receiver: () => ({ snapshot: () => sink }),
  } as never);
  const [first, second] = [buildCall(), buildCall()];
  receivers.accept(2n as never, first as never);
  const take = first.onMessage.mock.calls[0]?.[0];
  take(encodeSenderFrame({ kind: "begin", header: Buffer.of(1), sizeBytes: 1 }));
  take(encodeSenderFrame({ kind: "chunk", offset: 0, data: Buffer.of(1) }));
  receivers.accept(2n as never, second as never);
  expect([sink.abort.mock.calls, second.fail.mock.calls]).toEqual([
    [],
    [[{ code: Code.Unavailable, message: "the attempt before is not over" }]],
  ]);
  resolve();
  await settle();
  expect([sink.abort.mock.calls, first.fail.mock.calls]).toEqual([
    [[{ isCorrupt: false }]],
    [[{ code: Code.Canceled, message: "cancelled" }]],
  ]);
});
