import { withCode } from "@quorate/common";
import { readPiece } from "../file/database-file.js";

/** Read at once where pages are wanted in order. It divides `checkedPieceBytes`, and any page divides it. */
export const extentBytes = 128 * 1024;
/** So many pages in a row, each near the one before, show that they are wanted in order. */
const nearReadsMin = 8;

export type PagedFile = Readonly<{ descriptor: number; sizeBytes: number }>;

type Extent = { readonly bytes: Buffer; number: number };

/**
 * Reads the pages of a file that does not change. Where they are wanted roughly in order, one system call fetches many.
 * Scattered ones are read singly.
 */
export class PageSource {
  readonly #file: PagedFile;
  readonly #pageBytes: number;
  readonly #seen: (position: number, bytes: Uint8Array) => void;
  /** One bit for each page that has been seen. */
  readonly #seenPages: PageSet;
  readonly #single: Buffer;
  /** The newest first. A row's overflow pages may lie before its leaf, so two are kept. */
  #extents: readonly [Extent, Extent];
  #lastPosition = 0;
  #nearReads = 0;

  /** @param seen gets each byte when it is first read. No call spans two extents. */
  constructor(file: PagedFile, pageBytes: number, seen: (position: number, bytes: Uint8Array) => void) {
    this.#file = file;
    this.#pageBytes = pageBytes;
    this.#seen = seen;
    this.#seenPages = new PageSet(file.sizeBytes / pageBytes);
    this.#single = Buffer.alloc(pageBytes);
    const empty = (): Extent => ({ bytes: Buffer.alloc(extentBytes), number: -1 });
    this.#extents = [empty(), empty()];
  }

  hasSeen(number: number): boolean {
    return this.#seenPages.has(number);
  }

  /** @returns a view that the next call may overwrite. @throws if the file lacks the page. */
  read(number: number): Buffer {
    const position = (number - 1) * this.#pageBytes;
    const [extentNumber, at] = [Math.floor(position / extentBytes), position % extentBytes];
    const isInFile = position >= 0 && position < this.#file.sizeBytes;
    if (!isInFile) throw missingPage();
    const [newer, older] = this.#extents;
    if (newer.number === extentNumber) return newer.bytes.subarray(at, at + this.#pageBytes);
    if (older.number === extentNumber) return older.bytes.subarray(at, at + this.#pageBytes);
    const isNear = Math.abs(position - this.#lastPosition) <= 2 * extentBytes;
    this.#nearReads = isNear ? this.#nearReads + 1 : 0;
    this.#lastPosition = position;
    if (this.#nearReads < nearReadsMin) return this.#fill(this.#single, position);
    const start = position - at;
    older.number = -1;
    this.#fill(older.bytes.subarray(0, Math.min(extentBytes, this.#file.sizeBytes - start)), start);
    older.number = extentNumber;
    this.#extents = [older, newer];
    return older.bytes.subarray(at, at + this.#pageBytes);
  }

  #fill(bytes: Buffer, position: number): Buffer {
    if (readPiece(this.#file.descriptor, bytes, position) !== bytes.length) throw missingPage();
    // Runs of new pages are reported together.
    let from = 0;
    for (let at = 0; at <= bytes.length; at += this.#pageBytes) {
      const number = (position + at) / this.#pageBytes + 1;
      if (at < bytes.length && !this.#seenPages.has(number)) this.#seenPages.add(number);
      else {
        if (from < at) this.#seen(position + from, bytes.subarray(from, at));
        from = at + this.#pageBytes;
      }
    }
    return bytes;
  }
}

/** One bit for each page, counted from 1. */
export class PageSet {
  readonly #bits: Uint8Array;

  constructor(pages: number) {
    this.#bits = new Uint8Array((pages >>> 3) + 1);
  }

  has(number: number): boolean {
    return ((this.#bits[number >>> 3] as number) & (1 << (number & 7))) !== 0;
  }

  add(number: number): void {
    this.#bits[number >>> 3] = (this.#bits[number >>> 3] as number) | (1 << (number & 7));
  }
}

function missingPage(): Error {
  return withCode("mvcc/corrupt", new Error("a page is missing"));
}
