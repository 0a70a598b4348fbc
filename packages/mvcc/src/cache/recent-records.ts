/**
 * Keeps the buffers of recently written records alive after their flush, so that `RecentKeys` can serve reads from
 * them. The buffers are numbered from 1, and the oldest is evicted first.
 */
export class RecentRecords {
  readonly #bytesMax: number;
  /** Ordered by age. The first one has the number `#first`. */
  #chunks: Uint8Array[] = [];
  #first = 1;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Returns a buffer's number, and adds the buffer unless it is the last one. Records arrive in write order, so it
   * usually is.
   */
  numberOf(chunk: Uint8Array): number {
    if (this.#chunks[this.#chunks.length - 1] !== chunk) {
      this.#chunks.push(chunk);
      this.#bytes += chunk.length;
    }
    return this.#first + this.#chunks.length - 1;
  }

  /** The buffer with this number, or undefined if it has been evicted or never existed. */
  chunk(number: number): Uint8Array | undefined {
    return number < this.#first ? undefined : this.#chunks[number - this.#first];
  }

  /** Evicts the oldest buffers until the rest fit into `bytesMax`. */
  trim(bytesMax = this.#bytesMax): void {
    while (this.#bytes > bytesMax) {
      this.#bytes -= (this.#chunks.shift() as Uint8Array).length;
      this.#first++;
    }
  }
}
