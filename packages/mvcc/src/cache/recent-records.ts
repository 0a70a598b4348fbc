/**
 * The memory that the newest records were written into: kept for some time, so that they can be read there. The oldest piece
 * goes first. Pieces have numbers from 1 on.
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

  /** The number of a piece of memory. Records come in the order in which they were made, so it is mostly the last one. */
  numberOf(chunk: Uint8Array): number {
    if (this.#chunks[this.#chunks.length - 1] !== chunk) {
      this.#chunks.push(chunk);
      this.#bytes += chunk.length;
    }
    return this.#first + this.#chunks.length - 1;
  }

  /** The bytes of a piece; undefined when it is gone, or was never there. */
  chunk(number: number): Uint8Array | undefined {
    return number < this.#first ? undefined : this.#chunks[number - this.#first];
  }

  /** Lets go of what is too much. */
  trim(bytesMax = this.#bytesMax): void {
    while (this.#bytes > bytesMax) {
      this.#bytes -= (this.#chunks.shift() as Uint8Array).length;
      this.#first++;
    }
  }
}
