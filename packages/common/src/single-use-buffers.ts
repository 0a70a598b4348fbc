/** Smaller buffers are left to the garbage collector. */
const bytesMin = 65_536;
/** How much of the underlying buffer may lie outside the view. This allows for the trailer of a stored record. */
const unusedBytesMax = 16;
const referenceCount = Symbol("answers that hold this memory");

type Memory = ArrayBufferLike & { [referenceCount]?: number };

/**
 * Marks a large buffer as referenced only by a response, so that `free` can release it as soon as that is sent. Left to
 * the garbage collector, such buffers add up to several times the memory in use, and cause constant collections. Call
 * it once for each response that shares the buffer.
 */
export function giveAway(bytes: Uint8Array): Uint8Array {
  const memory: Memory = bytes.buffer;
  const coversBuffer = memory.byteLength - bytes.length <= unusedBytesMax;
  if (bytes.length >= bytesMin && coversBuffer) memory[referenceCount] = (memory[referenceCount] ?? 0) + 1;
  return bytes;
}

/** Drops a reference that `giveAway` has counted, and releases the buffer with the last one. Ignores other buffers. */
export function free(bytes: Uint8Array): void {
  if (bytes.length < bytesMin) return;
  const memory: Memory = bytes.buffer;
  const count = memory[referenceCount];
  if (count === undefined || !(memory instanceof ArrayBuffer)) return;
  memory[referenceCount] = count - 1;
  if (count === 1) memory.transfer(0);
}
