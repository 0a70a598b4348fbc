const bitsPerChunk = 1 << 15;

/** A set of row IDs, as a sparse bitmap whose chunks are allocated on demand. */
export class RowIdSet {
  readonly #chunks = new Map<number, Uint8Array>();

  /** The memory that it takes. */
  get bytes(): number {
    return (this.#chunks.size * bitsPerChunk) / 8;
  }

  /** Its members in ascending order. */
  *ascending(): Generator<number, undefined> {
    for (const [chunk, bits] of [...this.#chunks].sort(([a], [b]) => a - b)) {
      for (let at = 0; at < bits.length; at++) {
        for (let rest = bits[at] as number; rest !== 0; rest &= rest - 1) {
          yield chunk * bitsPerChunk + at * 8 + (31 - Math.clz32(rest & -rest));
        }
      }
    }
  }

  /** The number of runs of consecutive members. */
  countRuns(): number {
    let runs = 0;
    for (const bits of this.#chunks.values()) {
      for (let at = 0; at < bits.length; at++) {
        const byte = bits[at] as number;
        for (let firsts = byte & ~((byte << 1) | ((bits[at - 1] ?? 0) >> 7)); firsts !== 0; firsts &= firsts - 1)
          runs++;
      }
    }
    return runs;
  }

  add(rowId: number): void {
    const chunk = Math.floor(rowId / bitsPerChunk);
    let bits = this.#chunks.get(chunk);
    if (bits === undefined) {
      bits = new Uint8Array(bitsPerChunk / 8);
      this.#chunks.set(chunk, bits);
    }
    const bit = rowId % bitsPerChunk;
    bits[bit >>> 3] = (bits[bit >>> 3] as number) | (1 << (bit & 7));
  }

  has(rowId: number): boolean {
    const bit = rowId % bitsPerChunk;
    const byte = this.#chunks.get(Math.floor(rowId / bitsPerChunk))?.[bit >>> 3] ?? 0;
    return (byte & (1 << (bit & 7))) !== 0;
  }
}
