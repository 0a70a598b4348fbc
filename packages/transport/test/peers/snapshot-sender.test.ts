import type { MemberId, SnapshotSource } from "@quorate/common";
import { expect, it } from "vitest";
import { Code } from "../../src/index.js";
import { defaultPeerLimits, type PeerLimits } from "../../src/peers/peer-limits.js";
import { PeerMetrics } from "../../src/peers/peer-metrics.js";
import { decodeSenderFrame, encodeReceiverFrame, type ReceiverFrame } from "../../src/peers/snapshot-frames.js";
import { SnapshotSender } from "../../src/peers/snapshot-sender.js";
import { FakeChannel, type FakeStream } from "../support/fake-channel.js";
import { buildRecorder, settle } from "../support/recorder.js";

const fields = { "remote-peer-id": "2", bytes: 6 };
const begun = (receivedBytes: number, digestFrom = 0) => ({ kind: "begun", receivedBytes, digestFrom }) as const;

/** Sends a snapshot of six bytes in chunks of two, to a receiver that is the test. */
function start(limits: Partial<PeerLimits> = {}, content = "abcdef") {
  const recorder = buildRecorder();
  const channels: FakeChannel[] = [];
  const state = { closed: 0, unanswered: [] as number[] };
  const source: SnapshotSource = {
    header: Buffer.from("h"),
    sizeBytes: 6,
    async *chunks(offset) {
      yield Buffer.from(content.slice(offset));
    },
    close: () => void state.closed++,
  };
  const openClient = (unanswered: number) => {
    state.unanswered.push(unanswered);
    return channels[channels.push(new FakeChannel()) - 1] as FakeChannel;
  };
  const sender = new SnapshotSender({ member: 2n as MemberId, headers: new Map(), openClient }, source, {
    ...recorder.ports,
    metrics: new PeerMetrics(recorder.ports.meter),
    limits: { ...defaultPeerLimits, snapshotChunkBytes: 2, ...limits },
  });
  const stream = () => channels.at(-1)?.streams[0] as FakeStream;
  /** The frames that have been sent since the last call. */
  async function sent(): Promise<string> {
    await settle();
    const frames = stream().written.splice(0).map(decodeSenderFrame);
    return frames
      .map((one) =>
        typeof one === "string"
          ? one
          : one.kind === "chunk"
            ? `${one.data}`
            : one.kind === "end"
              ? `end ${one.digestFrom}`
              : one.kind,
      )
      .join();
  }
  return {
    ...recorder,
    ...{ sender, channels, state, stream, sent, isDelivered: sender.run() },
    respond(frame: ReceiverFrame): Promise<string> {
      stream().events.message(encodeReceiverFrame(frame));
      return sent();
    },
    async breakAttempt(): Promise<void> {
      stream().events.ended({ code: Code.Unavailable, message: "why" });
      await settle();
      recorder.clock.advance(2000);
      await settle();
    },
  };
}

it("keeps within its window, and logs and counts a delivery", async () => {
  const {
    respond: response,
    sent,
    stream,
    isDelivered,
    state,
    lines,
    values,
    clock,
    channels,
  } = start({
    snapshotWindowBytes: 4,
  });
  expect([await sent(), await response(begun(0))]).toEqual(["begin", "ab,cd"]);
  clock.advance(59_000);
  expect([await response({ kind: "taken", receivedBytes: 2 }), stream().isEnded]).toEqual(["ef,end 0", true]);
  clock.advance(59_000);
  stream().events.ended({ code: Code.OK, message: "" });
  expect([await isDelivered, state.closed, channels[0]?.isClosed, clock.pending]).toEqual([true, 1, true, 0]);
  expect(lines).toEqual([
    ["info: sending database snapshot", fields],
    ["info: sent database snapshot", fields],
  ]);
  expect(values).toEqual({
    "peer.sent To=2": 6,
    "snapshot.send.running To=2": 0,
    "snapshot.send.success To=2": 1,
    "snapshot.send.duration To=2": 118,
  });
});

it("keeps to its rate, counted from where it resumes", async () => {
  const { respond: response, sent, clock } = start({ snapshotBytesPerSecondMax: 2 });
  expect(await response(begun(2, 2))).toBe("begin,cd");
  clock.advance(999);
  expect(await sent()).toBe("");
  clock.advance(1);
  expect(await sent()).toBe("ef,end 2");
});

it.each([
  [begun(2), "cd,ef,end 0"],
  [begun(3), "de,f,end 3"],
  [begun(2, 2), "cd,ef,end 2"],
])("continues its digest only where the receiver's is the same: %j", async (frame, expected) => {
  const { respond: response, breakAttempt } = start();
  await response(begun(0));
  await breakAttempt();
  expect(await response(frame)).toBe(`begin,${expected}`);
});

it("gives up after attempts in a row that bring no progress", async () => {
  const { respond: response, breakAttempt, isDelivered, state } = start({ snapshotAttemptsMax: 3 });
  for (const receivedBytes of [undefined, undefined, 2, 2, undefined]) {
    if (receivedBytes !== undefined) await response(begun(receivedBytes));
    await breakAttempt();
  }
  expect([await isDelivered, state.unanswered]).toEqual([false, [0, 1, 2, 0, 0]]);
});

it.each<[string, number, (sending: ReturnType<typeof start>) => unknown]>([
  ["cancelled", 2, ({ sender }) => sender.cancel()],
  ["no", 2, ({ stream }) => stream().events.ended({ code: Code.FailedPrecondition, message: "no" })],
  ["snapshot of 3 bytes, not 6", 2, ({ respond: response }) => response(begun(0))],
  ["the receiver is silent", 1, ({ clock }) => clock.advance(60_000)],
  ["malformed answer", 1, ({ stream }) => stream().events.message(Buffer.of(1))],
  ["malformed answer", 1, ({ respond: response }) => response(begun(7))],
  ["malformed answer", 1, ({ respond: response }) => Promise.all([response(begun(6)), response(begun(6))])],
])("fails with '%s' after the first of %i attempts", async (error, snapshotAttemptsMax, cause) => {
  const sending = start({ snapshotAttemptsMax }, "abc");
  await cause(sending);
  expect([await sending.isDelivered, sending.state.closed, sending.stream().isCancelled]).toEqual([false, 1, true]);
  expect(sending.lines.at(-1)).toEqual(["warn: failed to send database snapshot", { ...fields, error }]);
  expect(sending.values["snapshot.send.failures To=2"]).toBe(1);
});
