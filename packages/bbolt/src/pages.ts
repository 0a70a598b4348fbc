import type { DiskFile } from "@quorate/common";
import { BoltError, corrupt } from "./bolt-error.js";
import { type FoundMeta, formatVersion, type Meta, type PageHeader, readMeta, readPageHeader } from "./layout.js";

/** Where a database is read from. */
export type BoltSource = Pick<DiskFile, "size" | "read">;

/** The limit of a read that fetches the following pages too. */
const readAheadBytesMax = 65_536;

/** The page sizes at which the second meta page is sought if the first is corrupt. */
const pageBytesGuesses = [1024, 2048, 4096, 8192, 16_384, 32_768, 65_536];

/** Reads the pages of a file by number, and validates their headers. */
export class Pages {
  readonly meta: Meta;
  readonly #source: BoltSource;
  /** The bytes of the last read, and their position in the file. */
  #window: Buffer = Buffer.alloc(0);
  #windowAt = 0;

  /** @throws BoltError "bolt/not-a-database", "bolt/newer-version", "bolt/truncated". */
  constructor(source: BoltSource) {
    this.#source = source;
    this.meta = findMeta(source);
    const expectedBytes = this.meta.endPage * this.meta.pageBytes;
    const foundBytes = source.size();
    if (foundBytes < expectedBytes) throw new BoltError({ code: "bolt/truncated", foundBytes, expectedBytes });
  }

  /** A page with its overflow pages. @throws BoltError "bolt/corrupt". */
  read(page: number): { header: PageHeader; bytes: Buffer } {
    const { pageBytes, endPage } = this.meta;
    if (page < 2 || page >= endPage) throw corrupt(page, `there are pages 2 to ${endPage - 1}`);
    const first = this.#fetch(page, pageBytes);
    const header = readPageHeader(first);
    if (header.id !== page) throw corrupt(page, `it says that it is page ${header.id}`);
    if (header.overflow === 0) return { header, bytes: first };
    if (page + header.overflow >= endPage) throw corrupt(page, "it goes on beyond the last page");
    return { header, bytes: this.#fetch(page, (1 + header.overflow) * pageBytes) };
  }

  /** Reads grow while they are consecutive, so that scattered pages cost no more than their own bytes. */
  #fetch(page: number, length: number): Buffer {
    const position = page * this.meta.pageBytes;
    let at = position - this.#windowAt;
    if (at < 0 || at + length > this.#window.length) {
      const isConsecutive = at > 0 && at <= this.#window.length;
      const readAhead = isConsecutive ? Math.min(2 * this.#window.length, readAheadBytesMax) : 0;
      this.#window = asBuffer(this.#source.read(position, Math.max(length, readAhead)));
      this.#windowAt = position;
      at = 0;
      if (this.#window.length < length) throw corrupt(page, "the file ends within it");
    }
    return this.#window.subarray(at, at + length);
  }
}

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** The valid meta page with the later transaction. */
function findMeta(source: BoltSource): Meta {
  const read = (at: number): FoundMeta => readMeta(asBuffer(source.read(at, 80)));
  const first = read(0);
  const secondMetaOffsets = first.kind === "meta" ? [first.meta.pageBytes] : pageBytesGuesses;
  const found = [first, ...secondMetaOffsets.map(read)];
  const metas = found.flatMap((one) => (one.kind === "meta" ? [one.meta] : []));
  const newest = metas.reduce<Meta | undefined>(
    (best, meta) => (best === undefined || meta.transaction > best.transaction ? meta : best),
    undefined,
  );
  if (newest !== undefined) {
    const { pageBytes } = newest;
    if (pageBytesGuesses.includes(pageBytes)) return newest;
    throw new BoltError({ code: "bolt/not-a-database", reason: `pages of ${pageBytes} bytes` });
  }
  for (const one of found) {
    if (one.kind !== "other-version") continue;
    throw new BoltError({ code: "bolt/newer-version", version: one.version, supported: formatVersion });
  }
  throw new BoltError({ code: "bolt/not-a-database", reason: "there is no valid meta page" });
}
