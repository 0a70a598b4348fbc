/** Smaller pieces are no trouble to the garbage collector. */
const bytesMin = 65_536;
/** A stored record has a trailer of a few bytes, which nobody else holds. */
const unusedBytesMax = 16;
const holders = Symbol("answers that hold this memory");

type Memory = ArrayBufferLike & { [holders]?: number };

/**
 * Says that nobody but the answer into which it goes holds this memory, if it is large. Until the garbage collector finds such pieces
 * they add up to several times what is in use, and it runs for them all the time. Called once for each answer that shares it.
 */
export function giveAway(bytes: Uint8Array): Uint8Array {
  const memory: Memory = bytes.buffer;
  const isWhole = memory.byteLength - bytes.length <= unusedBytesMax;
  if (bytes.length >= bytesMin && isWhole) memory[holders] = (memory[holders] ?? 0) + 1;
  return bytes;
}

/** Frees memory that was given away, once the last answer that holds it has been sent. Other memory stays. */
export function free(bytes: Uint8Array): void {
  if (bytes.length < bytesMin) return;
  const memory: Memory = bytes.buffer;
  const count = memory[holders];
  if (count === undefined || !(memory instanceof ArrayBuffer)) return;
  memory[holders] = count - 1;
  if (count === 1) memory.transfer(0);
}
