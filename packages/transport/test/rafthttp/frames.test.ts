import { SimulatedClock, SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { FrameCutter, lengthPrefix, messageStreamHeartbeat } from "../../src/rafthttp/frames.js";
import { OutboundStream } from "../../src/rafthttp/outbound-stream.js";
import { Pipeline } from "../../src/rafthttp/pipeline.js";

const seed = Number(process.env.SEED ?? 1);

describe("FrameCutter", () => {
  it(`finds the same messages however the stream is split (SEED=${seed})`, () => {
    const random = new SimulatedRandom(seed);
    for (let round = 0; round < 300; round++) {
      const messages = Array.from({ length: random.integer(1, 8) }, () => random.bytes(random.integer(0, 40)));
      const stream = Buffer.concat(messages.flatMap((message) => [lengthPrefix(message.length), message]));
      const frames = new FrameCutter(40);
      const found: Uint8Array[] = [];
      for (let at = 0; at < stream.length; ) {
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
      const frames = new FrameCutter(255);
      const prefix = new Uint8Array(8);
      prefix[random.integer(0, 6)] = random.integer(1, 255);
      frames.push(prefix);
      expect(() => frames.next()).toThrow(/exceeds the limit of 255/);
    }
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
