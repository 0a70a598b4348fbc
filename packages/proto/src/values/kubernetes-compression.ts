import { type ByteString, fromArray, toArray } from "./byte-string.js";

const magic = "\0k8s";
/** The magic, the algorithm and a checksum. */
const headerBytes = 9;
const Algorithm = { stored: 0, deflate: 1 } as const;
/** Deflated data is preceded by its uncompressed length, as a varint of at most this many bytes. */
const lengthBytesMax = 3;

/** Whether Kubernetes' storage compression (KEP-6264) has written the value. */
export function isCompressed(value: ByteString): boolean {
  return value.startsWith(magic) && value.length >= headerBytes;
}

/**
 * Decompresses such a value, without verifying its checksum. Returns undefined for an unknown algorithm or malformed
 * data.
 * @see k8s.io/apiserver: pkg/storage/value/compression
 */
export async function decompress(value: ByteString): Promise<ByteString | undefined> {
  const algorithm = value.charCodeAt(magic.length);
  const payload = value.slice(headerBytes) as ByteString;
  if (algorithm !== Algorithm.deflate) return algorithm === Algorithm.stored ? payload : undefined;
  for (let at = 0, length = 0; at < lengthBytesMax; at++) {
    const byte = payload.charCodeAt(at);
    length += (byte & 0x7f) << (7 * at);
    if (byte < 0x80) return inflate(payload.slice(at + 1) as ByteString, length).catch(() => undefined);
  }
  return undefined;
}

async function inflate(bytes: ByteString, length: number): Promise<ByteString | undefined> {
  // Feeding small chunks bounds the memory that a value with a false length can take.
  const chunkBytes = 4096;
  let at = 0;
  const chunks = new ReadableStream<Uint8Array<ArrayBuffer>>({
    pull(controller) {
      controller.enqueue(toArray(bytes.slice(at, at + chunkBytes) as ByteString));
      at += chunkBytes;
      if (at >= bytes.length) controller.close();
    },
  });
  const reader = chunks.pipeThrough(new DecompressionStream("deflate-raw")).getReader();
  for (let plain = ""; plain.length <= length;) {
    const { done, value } = await reader.read();
    if (done) return plain.length === length ? (plain as ByteString) : undefined;
    plain += fromArray(value);
  }
  await reader.cancel();
  return undefined;
}
