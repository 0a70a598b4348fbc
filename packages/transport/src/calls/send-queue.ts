/** The queue of a call's unsent request bytes. Chunks are never copied or joined. */
export class SendQueue {
  /** The number of queued bytes. */
  length = 0;
  /** True once the request is complete, so that END_STREAM follows the queued bytes. */
  isLast = false;
  /** True once END_STREAM has been sent. */
  hasEnded = false;
  #chunks: Buffer[] = [];
  /** The index of the first unsent chunk. `#offset` is the number of its bytes that were already taken. */
  #first = 0;
  #offset = 0;

  /** Whether data or END_STREAM remains to be sent. */
  get hasPending(): boolean {
    return this.length > 0 || (this.isLast && !this.hasEnded);
  }

  push(chunk: Buffer): void {
    if (chunk.length === 0) return;
    this.#chunks.push(chunk);
    this.length += chunk.length;
  }

  /** Moves the next `size` bytes to the end of `target`. `size` must not exceed `length`. */
  take(size: number, target: Buffer[]): void {
    this.length -= size;
    for (let left = size; left > 0;) {
      const chunk = this.#chunks[this.#first] as Buffer;
      const end = Math.min(chunk.length, this.#offset + left);
      target.push(this.#offset === 0 && end === chunk.length ? chunk : chunk.subarray(this.#offset, end));
      left -= end - this.#offset;
      this.#offset = end;
      if (end < chunk.length) continue;
      this.#first++;
      this.#offset = 0;
    }
    if (this.length === 0) this.clear();
  }

  clear(): void {
    this.length = 0;
    this.#chunks = [];
    this.#first = 0;
    this.#offset = 0;
  }
}
