import type { DiskFile } from "@quorate/common";

/** Where a database is written to. */
export type BoltSink = Pick<DiskFile, "write">;

/** Pages are gathered into writes of about this size. */
const blockBytes = 1024 * 1024;

/** Hands out pages in ascending order and writes each of them once. */
export class PageOutput {
  readonly pageBytes: number;
  readonly #sink: BoltSink;
  readonly isLayoutOnly: boolean;
  /** Gathers consecutive pages for one write. Its first `#blockUsed` bytes have been handed out. */
  readonly #block = Buffer.alloc(blockBytes);
  #blockUsed = 0;
  /** Holds an allocation that is too large for `#block`. */
  #large: Buffer | undefined;
  /** The first two pages are the meta pages, which are written last. */
  #nextPage = 2;

  constructor(sink: BoltSink, pageBytes: number, options: { isLayoutOnly?: boolean | undefined } = {}) {
    this.isLayoutOnly = options.isLayoutOnly === true;
    this.#sink = sink;
    this.pageBytes = pageBytes;
  }

  /** The page that is handed out next. */
  get nextPage(): number {
    return this.#nextPage;
  }

  /**
   * Allocates enough consecutive, zeroed pages for `bytes`. The caller must fill them before the next call. `buffer` is
   * undefined if only the layout is computed.
   */
  allocate(bytes: number): { page: number; overflow: number; buffer: Buffer | undefined } {
    const pages = Math.ceil(bytes / this.pageBytes);
    const size = pages * this.pageBytes;
    if (this.#large !== undefined || this.#blockUsed + size > blockBytes) this.flush();
    const page = this.#nextPage;
    this.#nextPage += pages;
    if (this.isLayoutOnly) return { page, overflow: pages - 1, buffer: undefined };
    if (size > blockBytes) {
      // Written with the next flush, which comes before anything else is handed out.
      this.#large = Buffer.alloc(size);
      return { page, overflow: pages - 1, buffer: this.#large };
    }
    const buffer = this.#block.subarray(this.#blockUsed, this.#blockUsed + size).fill(0);
    this.#blockUsed += size;
    return { page, overflow: pages - 1, buffer };
  }

  /** Writes what was handed out. */
  flush(): void {
    const bytes = this.#large ?? this.#block.subarray(0, this.#blockUsed);
    if (bytes.length > 0) this.#sink.write(this.#nextPage * this.pageBytes - bytes.length, [bytes]);
    this.#large = undefined;
    this.#blockUsed = 0;
  }

  /** Writes the two meta pages. */
  writeMetaPages(bytes: Buffer): void {
    this.#sink.write(0, [bytes]);
  }
}
