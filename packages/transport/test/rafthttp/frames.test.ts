import { SimulatedClock, SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { AppendFrameParser, type AppendFrame } from "../../src/rafthttp/append-frames.js";
import { MessageParser, lengthPrefix, messageStreamHeartbeat } from "../../src/rafthttp/frames.js";
import { OutboundStream } from "../../src/rafthttp/outbound-stream.js";
import { Pipeline } from "../../src/rafthttp/pipeline.js";

const seed = Number(process.env.SEED ?? 1);

describe("MessageParser", () => {
  it(`finds the same messages however the stream is split (SEED=${seed})`, () => {
    const random = new SimulatedRandom(seed);
    for (let round = 0; round < 300; round++) {
      const messages = Array.from({ length: random.integer(1, 8) }, () => random.bytes(random.integer(0, 40)));
      const stream = Buffer.concat(messages.flatMap((message) => [lengthPrefix(message.length), message]));
      const frames = new MessageParser(40);
      const found: Uint8Array[] = [];
      for (let at = 0; at < stream.length;) {
        const end = at + random.integer(0, 30);
        frames.push(stream.subarray(at, end));
        at = end;
        for (let message = frames.next(); message !== undefined; message = frames.next()) found.push(message);
      }
      expect(found).toEqual(messages);
    }
  });

  it(`refuses any length above its limit before the message arrives (SEED=${seed})`, () => {
    const random = new SimulatedRandom(seed);
    for (let round = 0; round < 300; round++) {
      const frames = new MessageParser(255);
      const prefix = new Uint8Array(8);
      prefix[random.integer(0, 6)] = random.integer(1, 255);
      frames.push(prefix);
      expect(() => frames.next()).toThrow(/exceeds the limit of 255/);
    }
  });
});

describe("AppendFrameParser", () => {
  const framed = (bytes: Uint8Array) => [lengthPrefix(bytes.length), bytes];
  const encode = (frame: AppendFrame): Uint8Array[] =>
    frame.kind === "message"
      ? [Uint8Array.of(0, 2), ...framed(frame.message)]
      : [
          Uint8Array.of(1),
          lengthPrefix(frame.entries.length),
          ...frame.entries.flatMap(framed),
          lengthPrefix(Number(frame.commit)),
        ];

  it(`finds the same frames however the stream is split (SEED=${seed})`, () => {
    const random = new SimulatedRandom(seed);
    const some = <T>(make: () => T): T[] => Array.from({ length: random.integer(0, 5) }, make);
    const bytes = () => random.bytes(random.integer(0, 20));
    for (let round = 0; round < 300; round++) {
      const frames = some(
        (): AppendFrame =>
          random.integer(0, 1) === 0
            ? { kind: "message", message: bytes() }
            : { kind: "entries", entries: some(bytes), commit: BigInt(round) },
      );
      const stream = Buffer.concat(frames.flatMap(encode));
      const cutter = new AppendFrameParser(140);
      const found: AppendFrame[] = [];
      for (let at = 0; at < stream.length;) {
        const end = at + random.integer(0, 30);
        cutter.push(stream.subarray(at, end));
        at = end;
        for (let frame = cutter.next(); frame !== undefined; frame = cutter.next()) found.push(frame);
      }
      expect(found).toEqual(frames);
    }
  });

  it.each([
    ["an unknown type", Uint8Array.of(3), /unknown type 3/],
    ["endless empty entries", Buffer.concat([Uint8Array.of(1), Buffer.alloc(8, 255), Buffer.alloc(200)]), /limit/],
  ])("refuses %s", (_, bytes, reason) => {
    const cutter = new AppendFrameParser(140);
    cutter.push(bytes);
    expect(() => cutter.next()).toThrow(reason);
  });
});

describe("the queues for a peer", () => {
  it("drop what a stream's reader has no room for, and take more once it reads", async () => {
    const limits = { queueBytesMax: 1000, queueMessagesMax: 100, batchBytesMax: 10_000 };
    const stream = new OutboundStream(
      { heartbeat: messageStreamHeartbeat, limits, ended: () => {} },
      new SimulatedClock(),
    );
    expect([400, 400, 400].map((bytes) => stream.send(new Uint8Array(bytes)))).toEqual([true, true, false]);
    expect((await stream.body.getReader().read()).value).toHaveLength(messageStreamHeartbeat.length + 2 * 408);
    expect(stream.send(new Uint8Array(400))).toBe(true);
  });

  it("post four messages at a time and let 64 wait", () => {
    let posts = 0;
    const pipeline = new Pipeline(() => new Promise(() => posts++), 1000);
    const taken = Array.from({ length: 100 }, () => pipeline.send(new Uint8Array(1))).filter(Boolean);
    expect([posts, taken.length]).toEqual([4, 68]);
  });
});
