// The wire format of a batch of Raft messages: a CRC-32C, then each message with a 32-bit big-endian length prefix.
import { crc32c } from "@quorate/common/internal/crc32c";

const lengthBytes = 4;
/**
 * The header holds the CRC-32C of the rest. Without TLS, nothing else detects corruption that TCP's checksum misses.
 */
export const batchHeaderBytes = 4;

/** Bytes that a message of `length` bytes takes in a batch. */
export function framedBytes(length: number): number {
  return lengthBytes + length;
}

/** Writes a message with its length prefix. @returns the offset after it. */
export function writeFrame(target: Buffer, at: number, parts: readonly Uint8Array[], length: number): number {
  let end = target.writeUInt32BE(length, at);
  for (const part of parts) {
    target.set(part, end);
    end += part.length;
  }
  return end;
}

/** Writes the checksum of a batch whose messages are complete. */
export function sealBatch(batch: Buffer): Buffer {
  batch.writeUInt32BE(crc32c(batch.subarray(batchHeaderBytes)), 0);
  return batch;
}

/**
 * Passes each message of a batch to `onMessage`, as a view of the batch.
 * @returns false, without passing any message, if the checksum or the lengths are wrong.
 */
export function readFrames(batch: Uint8Array, onMessage: (message: Uint8Array) => void): boolean {
  const bytes = batch instanceof Buffer ? batch : Buffer.from(batch.buffer, batch.byteOffset, batch.length);
  if (!isValidBatch(bytes)) return false;
  for (let at = batchHeaderBytes; at < bytes.length;) {
    const start = at + lengthBytes;
    at = start + bytes.readUInt32BE(at);
    onMessage(bytes.subarray(start, at));
  }
  return true;
}

function isValidBatch(bytes: Buffer): boolean {
  if (bytes.length < batchHeaderBytes || bytes.readUInt32BE(0) !== crc32c(bytes.subarray(batchHeaderBytes)))
    return false;
  let at = batchHeaderBytes;
  while (at + lengthBytes <= bytes.length) at += lengthBytes + bytes.readUInt32BE(at);
  return at === bytes.length;
}
