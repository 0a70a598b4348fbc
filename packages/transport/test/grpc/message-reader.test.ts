import { describe, expect, it } from "vitest";
import { MessageReader } from "../../src/grpc/message-reader.js";
import type { StreamHost } from "../../src/http2/stream.js";
import { defaultLimits } from "../../src/limits.js";

/** Reads one message of `size` bytes out of pieces that all lie in the same memory, as a socket may give them. */
function readInChunks(size: number, chunkBytes: number) {
  let held = 0;
  let heldMost = 0;
  const reserveBytes = (bytes: number): boolean => {
    held += bytes;
    heldMost = Math.max(heldMost, held);
    return true;
  };
  const host = { engine: { limits: defaultLimits }, reserveBytes } as unknown as StreamHost;
  const reader = new MessageReader(host, "identity");
  const sent = Buffer.alloc(5 + size, "0123456789abcdefg");
  sent[0] = 0;
  sent.writeUInt32BE(size, 1);
  const chunk = Buffer.alloc(chunkBytes);
  const taken: { message: Uint8Array; isOwn: boolean; room: number }[] = [];
  const sink = {
    takeMessage: (message: Uint8Array, isOwned: boolean) => {
      taken.push({ message, isOwn: isOwned, room: reader.padding });
      return true;
    },
  };
  for (let at = 0; at < sent.length; at += chunkBytes) {
    const length = sent.copy(chunk, 0, at);
    reader.read(chunk, 0, length, sink);
  }
  return { taken, piece: chunk, body: sent.subarray(5), held, heldMost };
}

describe("MessageReader", () => {
  it("gives away the memory of a message that came in pieces, and never touches it again", () => {
    const { taken, piece: chunk, body, held, heldMost } = readInChunks(900_000, 16_384);
    chunk.fill(0);
    expect(taken.map(({ isOwn, message }) => [isOwn, message.length])).toEqual([[true, 900_000]]);
    expect(body.equals(taken[0]?.message as Uint8Array)).toBe(true);
    expect([held, heldMost]).toEqual([0, 900_000]);
  });

  it("leaves room around a message that came in pieces", () => {
    const { message, room } = readInChunks(900_000, 16_384).taken[0] as { message: Uint8Array; room: number };
    expect(room).toBeGreaterThan(0);
    expect(message.byteOffset).toBeGreaterThanOrEqual(room);
    expect(message.buffer.byteLength - message.byteOffset - message.length).toBeGreaterThanOrEqual(room);
  });

  it("shows a message that came whole where it lies", () => {
    const { taken, piece: chunk, body } = readInChunks(1000, 1005);
    expect(taken[0]?.room).toBe(0);
    expect(taken.map(({ isOwn, message }) => [isOwn, message.buffer === chunk.buffer])).toEqual([[false, true]]);
    expect(body.equals(taken[0]?.message as Uint8Array)).toBe(true);
  });
});
