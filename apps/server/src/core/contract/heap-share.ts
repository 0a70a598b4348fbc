import type { MemoryGauge } from "./core-options.js";

/** Decides whether one more of something that stays in the V8 heap, such as a lease, is taken. */
export class HeapShare {
  readonly #countMax: number;
  readonly #shareBytes: number;
  readonly #gauge: MemoryGauge | undefined;

  /** @param bounds `shareBytes` are always granted. More is granted while the process has memory to spare, up to `countMax`. */
  constructor(
    bounds: Readonly<{ countMax: number | undefined; shareBytes: number | undefined }>,
    ports: Readonly<{ memoryGauge?: MemoryGauge | undefined }>,
  ) {
    this.#countMax = bounds.countMax ?? Number.POSITIVE_INFINITY;
    this.#shareBytes = bounds.shareBytes ?? Number.POSITIVE_INFINITY;
    this.#gauge = ports.memoryGauge;
  }

  /** @param count those that are there, which take `bytes`. */
  takes(count: number, bytes: number): boolean {
    return count < this.#countMax && (bytes < this.#shareBytes || this.#gauge?.pressure() === "none");
  }
}
