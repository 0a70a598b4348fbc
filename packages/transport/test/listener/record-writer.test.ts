import { createHash } from "node:crypto";
import { Writable } from "node:stream";
import { expect, it } from "vitest";
import { RecordWriter } from "../../src/listener/record-writer.js";

const parts = [16_000, 65_572, 3, 16_001, 20].map((outputLength) =>
  createHash("shake128", { outputLength }).update(String(outputLength)).digest(),
);

it.each([false, true])("writes everything in order, and reports each part once (ended early: %s)", async (isEnded) => {
  const writes: Buffer[] = [];
  const socket = new Writable({
    writev(chunks, done) {
      writes.push(Buffer.concat(chunks.map(({ chunk }) => chunk)));
      setImmediate(done);
    },
  });
  const writer = new RecordWriter(socket);
  const reported: number[] = [];
  const written = parts.map((part, at) => new Promise((done) => writer.write(part, () => done(reported.push(at)))));
  expect(writer.waitingBytes + socket.writableLength).toBe(Buffer.concat(parts).length);
  if (isEnded) writer.flush();
  await Promise.all(written);
  expect(Buffer.concat(writes).equals(Buffer.concat(parts))).toBe(true);
  expect([reported, writer.waitingBytes]).toEqual([[0, 1, 2, 3, 4], 0]);
  expect(writes.every(({ length }) => length <= 16_000)).toBe(!isEnded);
});

it("does not report a part as written after the socket has failed", async () => {
  const socket = new Writable({ write: (_, __, done) => done(new Error("broken")) }).on("error", () => {});
  const reported: number[] = [];
  new RecordWriter(socket).write(parts[1] as Buffer, () => reported.push(1));
  await new Promise((resolve) => setImmediate(resolve));
  expect(reported).toEqual([]);
});
