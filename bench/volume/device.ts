// The process behind a modelled volume: it serves one file from memory through FUSE, on descriptor 3, until that is unmounted.
// The main thread carries requests out at once. A second thread sends each response when `Ration` says, more exactly than a timer could.
// The layouts are those of linux/fuse.h, version 7.31.
import { readSync, writeSync } from "node:fs";
import { constants } from "node:os";
import { isMainThread, parentPort, Worker } from "node:worker_threads";
import { Ration, requestBytesMax } from "./ration.ts";

const channel = 3;
const volumeBytes = 64n << 30n;
const chunkBytes = 64 * 1024;
const opcodes = { forget: 2, getattr: 3, open: 14, read: 15, write: 16, init: 26, interrupt: 36, batchForget: 42 };
const unanswered = [opcodes.forget, opcodes.interrupt, opcodes.batchForget];
/** FUSE_ASYNC_READ, FUSE_BIG_WRITES, FUSE_ASYNC_DIO and FUSE_MAX_PAGES. */
const initFlags = 1 | (1 << 5) | (1 << 15) | (1 << 22);
/** FOPEN_DIRECT_IO and FOPEN_PARALLEL_DIRECT_WRITES. */
const openFlags = 1 | (1 << 6);
const [requestHeaderBytes, responseHeaderBytes, transferHeaderBytes] = [40, 16, 40];

const nowMs = (): number => Number(process.hrtime.bigint()) / 1e6;
const chunks = new Map<number, Buffer>();

/** Parts that were never written leave `bytes` as they are. */
function transfer(direction: "read" | "write", position: number, bytes: Buffer): void {
  for (let at = 0; at < bytes.length;) {
    const [number, offset] = [Math.floor((position + at) / chunkBytes), (position + at) % chunkBytes];
    if (direction === "read") chunks.get(number)?.copy(bytes, at, offset);
    else {
      const chunk = chunks.get(number) ?? Buffer.alloc(chunkBytes);
      chunks.set(number, chunk);
      bytes.copy(chunk, offset, at);
    }
    at += chunkBytes - offset;
  }
}

function respond(request: Buffer, ration: Ration): { response: Buffer<ArrayBuffer>; atMs: number } {
  const result = (bytes: number, fill: (body: Buffer) => void, atMs = 0) => {
    const response = Buffer.alloc(responseHeaderBytes + bytes);
    response.writeUInt32LE(response.length);
    request.copy(response, 8, 8, 16); // the request's ID
    fill(response.subarray(responseHeaderBytes));
    return { response, atMs };
  };
  const given = request.subarray(requestHeaderBytes);
  const [position, length] = [Number(given.readBigUInt64LE(8)), given.readUInt32LE(16)];
  switch (request.readUInt32LE(4)) {
    case opcodes.init:
      return result(64, (body) => {
        body.writeUInt32LE(7, 0);
        body.writeUInt32LE(31, 4);
        body.writeUInt32LE(initFlags, 12);
        body.writeUInt16LE(64, 16); // requests in flight
        body.writeUInt32LE(requestBytesMax, 20);
        body.writeUInt16LE(requestBytesMax / 4096, 28);
      });
    case opcodes.getattr:
      return result(104, (body) => {
        body.writeUInt32LE(86_400, 0); // seconds for which this is valid
        body.writeBigUInt64LE(volumeBytes, 24);
        body.writeUInt32LE(0o100600, 76);
        body.writeUInt32LE(1, 80); // links
      });
    case opcodes.open:
      return result(16, (body) => body.writeUInt32LE(openFlags, 8));
    case opcodes.read:
      return result(length, (body) => transfer("read", position, body), ration.completionMs(nowMs(), length));
    case opcodes.write: {
      const atMs = ration.completionMs(nowMs(), length);
      transfer("write", position, given.subarray(transferHeaderBytes, transferHeaderBytes + length));
      return result(8, (body) => body.writeUInt32LE(length), atMs);
    }
    default: {
      // For a sync, the kernel takes this as success. On a network volume, too, a completed write is durable.
      const rejection = result(0, () => {});
      rejection.response.writeInt32LE(-constants.errno.ENOSYS, 4);
      return rejection;
    }
  }
}

function serve(): never {
  const ration = new Ration(JSON.parse(process.argv[2] as string));
  const sender = new Worker(import.meta.filename);
  const request = Buffer.alloc(requestBytesMax + 4096);
  for (;;) {
    try {
      readSync(channel, request);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENODEV") process.exit(0); // It has been unmounted.
      throw error;
    }
    if (unanswered.includes(request.readUInt32LE(4))) continue;
    const due = respond(request, ration);
    sender.postMessage(due, [due.response.buffer]);
  }
}

if (isMainThread) serve();
const neverNotified = new Int32Array(new SharedArrayBuffer(4));
parentPort?.on("message", ({ response, atMs }: ReturnType<typeof respond>) => {
  Atomics.wait(neverNotified, 0, 0, atMs - nowMs());
  writeSync(channel, response);
});
