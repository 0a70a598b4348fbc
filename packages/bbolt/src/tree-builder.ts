import {
  bucketHeaderBytes,
  elementBytes,
  elementsMax,
  PageFlag,
  pageHeaderBytes,
  writePageHeader,
  writeUint64,
} from "./layout.js";
import type { PackedEntries } from "./packed-entries.js";
import type { PageOutput } from "./page-output.js";
import { type DeferredValue, PendingLeaf } from "./pending-leaf.js";

type Leaf = Readonly<{ key: Uint8Array; value: Uint8Array | DeferredValue; isBucket: boolean }>;
type Branch = Readonly<{ key: Uint8Array; child: number }>;
/** The branch page of a level that is being filled. */
type PendingBranch = { elements: Branch[]; bytes: number };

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
  readonly #leaf = new PendingLeaf();
  /** The levels above the leaves, the lowest first. */
  readonly #branches: PendingBranch[] = [];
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
  add({ key, value, isBucket }: Leaf): void {
    const leaf = this.#leaf;
    if (this.#endsLeaf(elementBytes + key.length + value.length)) this.#addToBranch(0, this.#writeLeaf());
    leaf.addElement(key.length, value.length, isBucket);
    leaf.addContent(key);
    leaf.addContent(value);
    this.#lastKey = key;
    this.#hasBuckets ||= isBucket;
  }

  /** Appends at least one entry, with one copy for each page. Their bytes may change after the call. */
  addPacked({ bytes, offsets }: PackedEntries): void {
    const leaf = this.#leaf;
    const hasBytes = !this.#output.isLayoutOnly;
    let contentStart = offsets[0] as number;
    for (let i = 0; i + 1 < offsets.length; i += 2) {
      const start = offsets[i] as number;
      const valueStart = offsets[i + 1] as number;
      const end = offsets[i + 2] as number;
      if (this.#endsLeaf(elementBytes + end - start)) {
        if (hasBytes) leaf.addContent(bytes.subarray(contentStart, start));
        this.#addToBranch(0, this.#writeLeaf());
        contentStart = start;
      }
      leaf.addElement(valueStart - start, end - valueStart, false);
    }
    if (!hasBytes) return;
    leaf.copyContent(bytes.subarray(contentStart, offsets.at(-1)));
    this.#lastKey = new Uint8Array(bytes.subarray(offsets.at(-3), offsets.at(-2)));
  }

  /** Finishes the tree, and returns the bucket's value for its parent. As in bbolt, a small bucket is stored inline. */
  finishAsValue(): Uint8Array {
    const { bytes } = this.#leaf;
    const isInline = this.#branches.length === 0 && !this.#hasBuckets && bytes <= this.#output.pageBytes / 4;
    const value = Buffer.alloc(bucketHeaderBytes + (isInline ? bytes : 0));
    if (isInline) this.#leaf.writeTo(value.subarray(bucketHeaderBytes), { id: 0, overflow: 0 });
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
    const { bytes, count } = this.#leaf;
    if (count === 0) return false;
    const { pageBytes } = this.#output;
    /** The capacity in bytes of the pages that the leaf already occupies. */
    const buffer = Math.ceil(bytes / pageBytes) * pageBytes;
    if (bytes + size <= buffer) return count === elementsMax;
    // Like bbolt, it keeps leaves of many small entries to one page: etcd rewrites a whole leaf for each change in it.
    const isLarge = size > pageBytes / 4 && bytes > count * (pageBytes / 4);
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
    const leaf = this.#leaf;
    const { page, overflow, buffer } = this.#output.allocate(leaf.bytes);
    if (buffer !== undefined) leaf.writeTo(buffer, { id: page, overflow });
    const key = leaf.firstKey();
    leaf.clear();
    return { key, child: page };
  }

  #writeBranch(level: number): Branch {
    const pending = this.#branches[level] as PendingBranch;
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
