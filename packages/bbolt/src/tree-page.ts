import { corrupt } from "./bolt-error.js";
import {
  bucketFlag,
  bucketHeaderBytes,
  elementBytes,
  PageFlag,
  pageHeaderBytes,
  readPageHeader,
  readUint64,
} from "./layout.js";
import { compareKeys } from "./packed-entries.js";

/** Where a bucket's tree begins: at a page of the file, or in the value itself when it is small. */
export type TreeRoot = { kind: "page"; page: number } | { kind: "inline"; tree: TreePage };

/** A leaf or branch page whose elements lie within it and are in order. Keys and values are views of its bytes. */
export class TreePage {
  /** The page's number, for messages. An inline bucket has that of the page which holds it. */
  readonly page: number;
  readonly bytes: Buffer;
  readonly isLeaf: boolean;
  readonly count: number;

  /** @throws BoltError "bolt/corrupt". */
  constructor(page: number, bytes: Buffer) {
    const { count, flags } = readPageHeader(bytes);
    this.page = page;
    this.bytes = bytes;
    this.isLeaf = flags === PageFlag.leaf;
    this.count = count;
    if (pageHeaderBytes + count * elementBytes > bytes.length) throw corrupt(page, "too many elements");
    if (!this.isLeaf && flags !== PageFlag.branch) throw corrupt(page, `it is no part of a tree (flags ${flags})`);
    if (!this.isLeaf && count === 0) throw corrupt(page, "a branch without children");
    for (let i = 0, lastStart = 0, lastEnd = 0; i < count; i++) {
      const start = this.keyStart(i);
      const end = start + this.keyBytes(i);
      if (end + (this.isLeaf ? this.valueBytes(i) : 0) > bytes.length) throw corrupt(page, `element ${i} lies outside`);
      if (i > 0 && compareKeys(bytes, lastStart, lastEnd, start, end) >= 0) {
        throw corrupt(page, `element ${i} is out of order`);
      }
      lastStart = start;
      lastEnd = end;
    }
  }

  keyStart(index: number): number {
    return pageHeaderBytes + index * elementBytes + this.#field(index, this.isLeaf ? 4 : 0);
  }

  keyBytes(index: number): number {
    return this.#field(index, this.isLeaf ? 8 : 4);
  }

  key(index: number): Buffer {
    const start = this.keyStart(index);
    return this.bytes.subarray(start, start + this.keyBytes(index));
  }

  /** In a leaf, the value follows its key. */
  valueBytes(index: number): number {
    return this.#field(index, 12);
  }

  value(index: number): Buffer {
    const start = this.keyStart(index) + this.keyBytes(index);
    return this.bytes.subarray(start, start + this.valueBytes(index));
  }

  isBucket(index: number): boolean {
    return (this.#field(index, 0) & bucketFlag) !== 0;
  }

  /** Parses the value of a leaf's element that is a bucket. @throws BoltError "bolt/corrupt". */
  bucketRoot(index: number): TreeRoot {
    const value = this.value(index);
    if (value.length < bucketHeaderBytes) throw corrupt(this.page, "a bucket without its header");
    const root = readUint64(value, 0);
    if (root !== 0) return { kind: "page", page: root };
    const inline = value.subarray(bucketHeaderBytes);
    if (inline.length < bucketHeaderBytes) throw corrupt(this.page, "a small bucket without its page");
    return { kind: "inline", tree: new TreePage(this.page, inline) };
  }

  /** The page to which a branch's element points. */
  child(index: number): number {
    return readUint64(this.bytes, pageHeaderBytes + index * elementBytes + 8);
  }

  /** The index of a leaf's first element that is not below `key`, or of the branch's child that may contain `key`. */
  seek(key: Buffer): number {
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const order = this.key(middle).compare(key);
      if (order < 0 || (order === 0 && !this.isLeaf)) low = middle + 1;
      else high = middle;
    }
    return this.isLeaf ? low : Math.max(0, low - 1);
  }

  #field(index: number, offset: number): number {
    const { bytes } = this;
    const at = pageHeaderBytes + index * elementBytes + offset;
    const low = (bytes[at] as number) | ((bytes[at + 1] as number) << 8) | ((bytes[at + 2] as number) << 16);
    return low + (bytes[at + 3] as number) * 0x100_0000;
  }
}
