import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { expect, it } from "vitest";
import { clientPreface, FrameType } from "../../src/http2/protocol.js";
import { LimitLog } from "../../src/limit-log.js";
import { ConnectionRoom } from "../../src/listener/connection-room.js";
import { ConnectionRefuser } from "../../src/listener/connection-refuser.js";
import { frame, settings, uint32 } from "../support/raw-peer.js";
import { buildRecorder, settle } from "../support/recorder.js";

const reason = "too many connections: no more than 3 may be open (the limit on files)";

function build() {
  const { ports, clock } = buildRecorder();
  const room = new ConnectionRoom({ max: 1, reserved: 2, origin: "the limit on files" });
  const rejections = new ConnectionRefuser(room, { clock, limitLog: new LimitLog(ports) });
  async function refuse(...chunks: Buffer[]) {
    const written: Buffer[] = [];
    const socket = new Duplex({ read() {}, write: (chunk, _, done) => done(void written.push(chunk)) });
    rejections.refuse(socket as Socket);
    for (const chunk of chunks) {
      socket.push(chunk);
      await settle();
    }
    return { socket, written };
  }
  return { clock, refuse };
}

it("says GOAWAY to an HTTP/2 client that makes no call, and closes after a second", async () => {
  const { clock, refuse } = build();
  const { socket, written } = await refuse(clientPreface, settings());
  clock.advance(499);
  expect(written).toEqual([settings()]);
  clock.advance(1);
  const goaway = frame(FrameType.GOAWAY, 0, 0, Buffer.concat([uint32(0), uint32(11), Buffer.from(reason)]));
  clock.advance(499);
  expect([written, socket.writableEnded, socket.destroyed]).toEqual([[settings(), goaway], true, false]);
  clock.advance(1);
  expect(socket.destroyed).toBe(true);
});

it.each([
  ["TLS", [Buffer.of(0x16)]],
  ["a frame that is too large", [clientPreface, Buffer.alloc(9, 255)]],
])("closes a connection with %s at once, and leaves no timer", async (_, chunks) => {
  const { clock, refuse } = build();
  const { socket } = await refuse(...chunks);
  expect([socket.destroyed, clock.pending]).toEqual([true, 0]);
});

it("tells at most 32 clients at a time", async () => {
  const { clock, refuse } = build();
  for (const _ of [1, 2]) {
    const refused = await Promise.all(Array.from({ length: 33 }, () => refuse()));
    expect(refused.findIndex(({ socket }) => socket.destroyed)).toBe(32);
    clock.advance(500);
    await settle();
  }
});

it("names no origin of a limit that has none", () => {
  expect(new ConnectionRoom({ max: 3 }).refusal).toBe("too many connections: no more than 3 may be open");
});
