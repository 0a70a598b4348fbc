// The on-disk layout of bbolt, etcd's B+tree store. All integers are little endian.

/** The first field of a meta page, after the page header. */
const magic = 0xed0cdaed;
/** The version of the format that is read and written. */
export const formatVersion = 2;

/** Kinds of pages. */
export const PageFlag = { branch: 0x01, leaf: 0x02, meta: 0x04, freelist: 0x10 } as const;
/** The flag of a leaf element whose value is the header of a bucket. */
export const bucketFlag = 0x01;

export const pageHeaderBytes = 16;
/** The size of an element's header, in both leaf and branch pages. */
export const elementBytes = 16;
/** A bucket's value begins with its root page and its sequence number. */
export const bucketHeaderBytes = 16;
export const keyBytesMax = 32_768;
export const valueBytesMax = 2 ** 31 - 2;
/** The number of elements of a page is two bytes long. */
export const elementsMax = 0xffff;

const metaBytes = 64;
const noFreelist = 0xffffffffffffffffn;

/** The content of a meta page. */
export type Meta = Readonly<{
  pageBytes: number;
  rootPage: number;
  /** Undefined if the freelist is not stored. Every page that no tree uses is then free. */
  freelistPage: number | undefined;
  /** The first page that was never used. */
  endPage: number;
  transaction: number;
}>;

/**
 * The beginning of a page. `count` is the number of elements, and `overflow` that of the further pages that it
 * occupies.
 */
export type PageHeader = Readonly<{ id: number; flags: number; count: number; overflow: number }>;

export function readUint64(bytes: Buffer, at: number): number {
  return bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32;
}

export function writeUint64(bytes: Buffer, at: number, value: number): void {
  bytes.writeUInt32LE(value >>> 0, at);
  bytes.writeUInt32LE(Math.floor(value / 2 ** 32), at + 4);
}

export function readPageHeader(page: Buffer): PageHeader {
  return {
    id: readUint64(page, 0),
    flags: page.readUInt16LE(8),
    count: page.readUInt16LE(10),
    overflow: page.readUInt32LE(12),
  };
}

export function writePageHeader(page: Buffer, { id, flags, count, overflow }: PageHeader): void {
  writeUint64(page, 0, id);
  page.writeUInt16LE(flags, 8);
  page.writeUInt16LE(count, 10);
  page.writeUInt32LE(overflow, 12);
}

/** The result of parsing a meta page: its content, an unsupported format version, or no valid meta page. */
export type FoundMeta = { kind: "meta"; meta: Meta } | { kind: "other-version"; version: number } | { kind: "none" };

/** Reads a meta page. @param page at least its first 80 bytes. */
export function readMeta(page: Buffer): FoundMeta {
  if (page.length < pageHeaderBytes + metaBytes) return { kind: "none" };
  const fields = page.subarray(pageHeaderBytes, pageHeaderBytes + metaBytes);
  if (fields.readUInt32LE(0) !== magic) return { kind: "none" };
  if (fields.readBigUInt64LE(56) !== fnv1a(fields.subarray(0, 56))) return { kind: "none" };
  const version = fields.readUInt32LE(4);
  if (version !== formatVersion) return { kind: "other-version", version };
  const freelist = fields.readBigUInt64LE(32);
  const meta = {
    pageBytes: fields.readUInt32LE(8),
    rootPage: readUint64(fields, 16),
    freelistPage: freelist === noFreelist ? undefined : Number(freelist),
    endPage: readUint64(fields, 40),
    transaction: readUint64(fields, 48),
  };
  return { kind: "meta", meta };
}

/** Writes a meta page. @param id its page number, 0 or 1. */
export function writeMeta(page: Buffer, id: number, meta: Meta): void {
  writePageHeader(page, { id, flags: PageFlag.meta, count: 0, overflow: 0 });
  const fields = page.subarray(pageHeaderBytes, pageHeaderBytes + metaBytes);
  fields.writeUInt32LE(magic, 0);
  fields.writeUInt32LE(formatVersion, 4);
  fields.writeUInt32LE(meta.pageBytes, 8);
  writeUint64(fields, 16, meta.rootPage);
  fields.writeBigUInt64LE(meta.freelistPage === undefined ? noFreelist : BigInt(meta.freelistPage), 32);
  writeUint64(fields, 40, meta.endPage);
  writeUint64(fields, 48, meta.transaction);
  fields.writeBigUInt64LE(fnv1a(fields.subarray(0, 56)), 56);
}

/** The 64-bit FNV-1a hash. */
function fnv1a(bytes: Uint8Array): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}
