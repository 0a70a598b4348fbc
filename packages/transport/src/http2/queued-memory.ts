/** Smaller chunks count each time they are queued: a queue entry costs about as much as they do. */
const sharedBytesMin = 1024;

/**
 * The memory that unsent responses occupy. A chunk that many streams have queued, such as a large
 * event with thousands of watchers, counts once.
 */
export class QueuedMemory {
  bytes = 0;
  readonly #references = new Map<Uint8Array, number>();

  add(chunk: Uint8Array): void {
    if (chunk.length >= sharedBytesMin) {
      const references = this.#references.get(chunk) ?? 0;
      this.#references.set(chunk, references + 1);
      if (references > 0) return;
    }
    this.bytes += chunk.length;
  }

  /** The chunk must still have the length with which it was added. */
  remove(chunk: Uint8Array): void {
    if (chunk.length >= sharedBytesMin) {
      const references = this.#references.get(chunk) ?? 1;
      if (references > 1) {
        this.#references.set(chunk, references - 1);
        return;
      }
      this.#references.delete(chunk);
    }
    this.bytes -= chunk.length;
  }
}

/** The copies of larger chunks, so that the streams which share a chunk share its copy too. */
const copies = new WeakMap<Uint8Array, Uint8Array>();

/** Whether bytes are a small part of their buffer, such as a slab of Node's pool, all of which they keep alive. */
export function pinsMemory(length: number, buffer: ArrayBufferLike): boolean {
  return buffer.byteLength > 4 * length;
}

/** Returns the chunk, or a copy if it would keep far more memory alive than it counts for. */
export function unpinned(chunk: Uint8Array): Uint8Array {
  if (!pinsMemory(chunk.length, chunk.buffer)) return chunk;
  if (chunk.length < sharedBytesMin) return new Uint8Array(chunk);
  const copy = copies.get(chunk) ?? new Uint8Array(chunk);
  copies.set(chunk, copy);
  return copy;
}
