import {
  bucketFlag,
  bucketHeaderBytes,
  elementBytes,
  elementsMax,
  PageFlag,
  pageHeaderBytes,
  writePageHeader,
  writeUint64,
} from "./layout.js";
import type { PageOutput } from "./page-output.js";

/** A value that writes itself directly into its page, which saves a copy. `writeTo` fills exactly `length` bytes. */
export type DeferredValue = Readonly<{ length: number; writeTo(target: Uint8Array): void }>;

type Leaf = Readonly<{ key: Uint8Array; value: Uint8Array | DeferredValue; isBucket: boolean }>;
type Branch = Readonly<{ key: Uint8Array; child: number }>;
/** The page of a level that is being filled. */
type PendingPage<Element> = { elements: Element[]; bytes: number };

/** The minimum number of children of a branch page. */
const branchElementsMin = 2;
/** A leaf takes overflow pages, up to `leafPagesMax` in all, instead of leaving more than this fraction unused. */
const unusedFractionMax = 1 / 16;
const leafPagesMax = 16;

/**
 * Bulk-loads the B+tree of one bucket from left to right. A page is written as soon as it is full, and its first key
 * and page number are added to the level above. So only one page per level is in memory.
 */
export class TreeBuilder {
  readonly #output: PageOutput;
  readonly #leaf: PendingPage<Leaf> = { elements: [], bytes: pageHeaderBytes };
  /** The levels above the leaves, the lowest first. */
  readonly #branches: PendingPage<Branch>[] = [];
  #lastKey: Uint8Array | undefined;
  #hasBuckets = false;

  constructor(output: PageOutput) {
    this.#output = output;
  }

  /** The key that was added last. */
  get lastKey(): Uint8Array | undefined {
    return this.#lastKey;
  }

  /** Appends an entry. Its bytes are copied only when its page is written. */
  add(entry: Leaf): void {
    const leaf = this.#leaf;
    const size = elementBytes + entry.key.length + entry.value.length;
    if (leaf.elements.length > 0 && this.#endsLeaf(size)) this.#addToBranch(0, this.#writeLeaf());
    leaf.elements.push(entry);
    leaf.bytes += size;
    this.#lastKey = entry.key;
    this.#hasBuckets ||= entry.isBucket;
  }

  /** Finishes the tree, and returns the bucket's value for its parent. As in bbolt, a small bucket is stored inline. */
  finishAsValue(): Uint8Array {
    const { bytes } = this.#leaf;
    const isInline = this.#branches.length === 0 && !this.#hasBuckets && bytes <= this.#output.pageBytes / 4;
    const value = Buffer.alloc(bucketHeaderBytes + (isInline ? bytes : 0));
    if (isInline) fillLeaf(value.subarray(bucketHeaderBytes), { id: 0, overflow: 0 }, this.#leaf.elements);
    else writeUint64(value, 0, this.finish());
    return value;
  }

  /** Writes the rest. @returns the page of the root. */
  finish(): number {
    let top = this.#writeLeaf();
    // `#addToBranch` may add a level, so the length is read in each iteration.
    for (let level = 0; level < this.#branches.length; level++) {
      this.#addToBranch(level, top);
      top = this.#writeBranch(level);
    }
    return top.child;
  }

  /** Whether an entry of this size has to begin a new leaf. */
  #endsLeaf(size: number): boolean {
    const { bytes, elements } = this.#leaf;
    const { pageBytes } = this.#output;
    /** The capacity in bytes of the pages that the leaf already occupies. */
    const buffer = Math.ceil(bytes / pageBytes) * pageBytes;
    if (bytes + size <= buffer) return elements.length === elementsMax;
    // Like bbolt, it keeps leaves of many small entries to one page: etcd rewrites a whole leaf for each change in it.
    const isLarge = size > pageBytes / 4 && bytes > elements.length * (pageBytes / 4);
    return !isLarge || buffer - bytes <= buffer * unusedFractionMax || bytes + size > leafPagesMax * pageBytes;
  }

  /** Adds a page that has been written to the pending branch page of a level. */
  #addToBranch(level: number, page: Branch): void {
    this.#branches[level] ??= { elements: [], bytes: pageHeaderBytes };
    const pending = this.#branches[level];
    const size = elementBytes + page.key.length;
    const isFull = pending.bytes + size > this.#output.pageBytes || pending.elements.length === elementsMax;
    if (isFull && pending.elements.length > branchElementsMin) {
      // The last element is held back, so that the next page is sure to have two.
      const last = pending.elements.pop() as Branch;
      this.#addToBranch(level + 1, this.#writeBranch(level));
      pending.elements.push(last);
      pending.bytes += elementBytes + last.key.length;
    }
    pending.elements.push(page);
    pending.bytes += size;
  }

  #writeLeaf(): Branch {
    const { elements, bytes } = this.#leaf;
    const { page, overflow, buffer } = this.#output.allocate(bytes);
    if (buffer !== undefined) fillLeaf(buffer, { id: page, overflow }, elements);
    const key = copyOf(elements[0]?.key);
    this.#leaf.elements = [];
    this.#leaf.bytes = pageHeaderBytes;
    return { key, child: page };
  }

  #writeBranch(level: number): Branch {
    const pending = this.#branches[level] as PendingPage<Branch>;
    const { elements } = pending;
    const bytes = elements.reduce((sum, { key }) => sum + elementBytes + key.length, pageHeaderBytes);
    const { page, overflow, buffer } = this.#output.allocate(bytes);
    if (buffer !== undefined) fillBranch(buffer, { id: page, overflow }, elements);
    pending.elements = [];
    pending.bytes = pageHeaderBytes;
    return { key: (elements[0] as Branch).key, child: page };
  }
}

function fillBranch(buffer: Buffer, header: { id: number; overflow: number }, elements: readonly Branch[]): void {
  writePageHeader(buffer, { ...header, flags: PageFlag.branch, count: elements.length });
  let element = pageHeaderBytes;
  let content = pageHeaderBytes + elements.length * elementBytes;
  for (const { key, child } of elements) {
    buffer.writeUInt32LE(content - element, element);
    buffer.writeUInt32LE(key.length, element + 4);
    writeUint64(buffer, element + 8, child);
    buffer.set(key, content);
    element += elementBytes;
    content += key.length;
  }
}

function fillLeaf(buffer: Buffer, header: { id: number; overflow: number }, elements: readonly Leaf[]): void {
  writePageHeader(buffer, { ...header, flags: PageFlag.leaf, count: elements.length });
  let element = pageHeaderBytes;
  let content = pageHeaderBytes + elements.length * elementBytes;
  for (const { key, value, isBucket } of elements) {
    buffer.writeUInt32LE(isBucket ? bucketFlag : 0, element);
    buffer.writeUInt32LE(content - element, element + 4);
    buffer.writeUInt32LE(key.length, element + 8);
    buffer.writeUInt32LE(value.length, element + 12);
    buffer.set(key, content);
    content += key.length;
    if ("writeTo" in value) value.writeTo(buffer.subarray(content, content + value.length));
    else buffer.set(value, content);
    element += elementBytes;
    content += value.length;
  }
}

/** Copies a key for a branch page, so that it does not retain the buffer that it came from. */
const copyOf = (key: Uint8Array | undefined): Uint8Array => new Uint8Array(key ?? []);
