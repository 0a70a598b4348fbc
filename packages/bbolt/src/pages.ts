import type { DiskFile } from "@quorate/common";
import { BoltError } from "./bolt-error.js";
import {
  bucketFlag,
  bucketHeaderBytes,
  elementBytes,
  type FoundMeta,
  formatVersion,
  type Meta,
  PageFlag,
  type PageHeader,
  pageHeaderBytes,
  readMeta,
  readPageHeader,
  readUint64,
} from "./layout.js";

/** Where a database is read from. */
export type BoltSource = Pick<DiskFile, "size" | "read">;

/** One element of a leaf. The bytes are views of the page. */
export type LeafElement = Readonly<{ key: Buffer; value: Buffer; isBucket: boolean }>;
/** One element of a branch. */
export type BranchElement = Readonly<{ key: Buffer; child: number }>;
/** A parsed page of a tree. */
export type TreePage =
  | Readonly<{ kind: "leaf"; elements: readonly LeafElement[] }>
  | Readonly<{ kind: "branch"; elements: readonly BranchElement[] }>;

/** Where a bucket's tree begins: at a page of the file, or in the value itself when it is small. */
export type TreeRoot = { kind: "page"; page: number } | { kind: "inline"; tree: TreePage };

/** Parses the value of a bucket's entry. @param page the page that holds the entry, for error messages. */
export function treeRootOf(value: Buffer, page: number): TreeRoot {
  if (value.length < bucketHeaderBytes) throw corrupt(page, "a bucket without its header");
  const root = readUint64(value, 0);
  if (root !== 0) return { kind: "page", page: root };
  const inline = value.subarray(bucketHeaderBytes);
  if (inline.length < bucketHeaderBytes) throw corrupt(page, "a small bucket without its page");
  return { kind: "inline", tree: parseTreePage(page, readPageHeader(inline), inline) };
}

/** The page sizes at which the second meta page is sought if the first is corrupt. */
const pageBytesGuesses = [1024, 2048, 4096, 8192, 16_384, 32_768, 65_536];

/** Reads the pages of a file by number, and validates their headers. */
export class Pages {
  readonly meta: Meta;
  readonly #source: BoltSource;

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
    const first = asBuffer(this.#source.read(page * pageBytes, pageBytes));
    if (first.length < pageBytes) throw corrupt(page, "the file ends within it");
    const header = readPageHeader(first);
    if (header.id !== page) throw corrupt(page, `it says that it is page ${header.id}`);
    if (header.overflow === 0) return { header, bytes: first };
    if (page + header.overflow >= endPage) throw corrupt(page, "it goes on beyond the last page");
    const length = (1 + header.overflow) * pageBytes;
    const bytes = asBuffer(this.#source.read(page * pageBytes, length));
    if (bytes.length < length) throw corrupt(page, "the file ends within it");
    return { header, bytes };
  }
}

/**
 * Parses a leaf or branch page.
 * @param page its number, for messages.
 * @throws BoltError "bolt/corrupt".
 */
export function parseTreePage(page: number, header: PageHeader, bytes: Buffer): TreePage {
  if (pageHeaderBytes + header.count * elementBytes > bytes.length) throw corrupt(page, "too many elements");
  if (header.flags === PageFlag.leaf) return { kind: "leaf", elements: parseLeaf(page, header.count, bytes) };
  if (header.flags === PageFlag.branch) return { kind: "branch", elements: parseBranch(page, header.count, bytes) };
  throw corrupt(page, `it is no part of a tree (flags ${header.flags})`);
}

function parseLeaf(page: number, count: number, bytes: Buffer): LeafElement[] {
  const elements: LeafElement[] = [];
  for (let i = 0, at = pageHeaderBytes; i < count; i++, at += elementBytes) {
    const start = at + bytes.readUInt32LE(at + 4);
    const keyEnd = start + bytes.readUInt32LE(at + 8);
    const end = keyEnd + bytes.readUInt32LE(at + 12);
    if (end > bytes.length) throw corrupt(page, `element ${i} lies outside`);
    const isBucket = (bytes.readUInt32LE(at) & bucketFlag) !== 0;
    elements.push({ key: bytes.subarray(start, keyEnd), value: bytes.subarray(keyEnd, end), isBucket });
  }
  return elements;
}

function parseBranch(page: number, count: number, bytes: Buffer): BranchElement[] {
  if (count === 0) throw corrupt(page, "a branch without children");
  const elements: BranchElement[] = [];
  for (let i = 0, at = pageHeaderBytes; i < count; i++, at += elementBytes) {
    const start = at + bytes.readUInt32LE(at);
    const end = start + bytes.readUInt32LE(at + 4);
    if (end > bytes.length) throw corrupt(page, `element ${i} lies outside`);
    elements.push({ key: bytes.subarray(start, end), child: readUint64(bytes, at + 8) });
  }
  return elements;
}

export function corrupt(page: number, reason: string): BoltError {
  return new BoltError({ code: "bolt/corrupt", page, reason });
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
