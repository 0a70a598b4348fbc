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

/** A value that is produced in its page, which saves a copy. `writeTo` fills exactly `length` bytes. */
export type DeferredValue = Readonly<{ length: number; writeTo(target: Uint8Array): void }>;

type Leaf = Readonly<{ key: Uint8Array; value: Uint8Array | DeferredValue; isBucket: boolean }>;
type Branch = Readonly<{ key: Uint8Array; child: number }>;
/** The page of a level that is being filled. */
type Draft<Element> = { elements: Element[]; bytes: number };

/** With fewer elements a branch would lead nowhere else than its child. */
const branchElementsMin = 2;
/** A leaf grows beyond one page rather than leave more than this share of itself unused, up to so many pages. */
const unusedShareMax = 1 / 16;
const leafPagesMax = 16;

/**
 * One bucket's tree, made from the left to the right: a page is written as soon as it is full, and
 * the level above learns its first key and its number. So the whole tree takes the memory of one
 * page for each level.
 */
export class TreeBuilder {
  readonly #output: PageOutput;
  readonly #leaf: Draft<Leaf> = { elements: [], bytes: pageHeaderBytes };
  /** The levels above the leaves, the lowest first. */
  readonly #branches: Draft<Branch>[] = [];
  #lastKey: Uint8Array | undefined;
  #hasBuckets = false;

  constructor(output: PageOutput) {
    this.#output = output;
  }

  /** The key that was added last. */
  get lastKey(): Uint8Array | undefined {
    return this.#lastKey;
  }

  /** Adds an entry behind all others. Its bytes are copied when the page is full, or at the end. */
  add(entry: Leaf): void {
    const leaf = this.#leaf;
    const size = elementBytes + entry.key.length + entry.value.length;
    if (leaf.elements.length > 0 && this.#endsLeaf(size)) this.#raise(0, this.#writeLeaf());
    leaf.elements.push(entry);
    leaf.bytes += size;
    this.#lastKey = entry.key;
    this.#hasBuckets ||= entry.isBucket;
  }

  /**
   * The value that a bucket with this tree has in the bucket above: small ones lie in it whole, as
   * bbolt writes them.
   */
  finishAsValue(): Uint8Array {
    const { bytes } = this.#leaf;
    const isSmall = this.#branches.length === 0 && !this.#hasBuckets && bytes <= this.#output.pageBytes / 4;
    const value = Buffer.alloc(bucketHeaderBytes + (isSmall ? bytes : 0));
    if (isSmall) fillLeaf(value.subarray(bucketHeaderBytes), { id: 0, overflow: 0 }, this.#leaf.elements);
    else writeUint64(value, 0, this.finish());
    return value;
  }

  /** Writes the rest. @returns the page of the root. */
  finish(): number {
    let top = this.#writeLeaf();
    // Raising a page may add a level, so their number is asked for each time.
    for (let level = 0; level < this.#branches.length; level++) {
      this.#raise(level, top);
      top = this.#writeBranch(level);
    }
    return top.child;
  }

  /** Whether an entry of this size has to begin a new leaf. */
  #endsLeaf(size: number): boolean {
    const { bytes, elements } = this.#leaf;
    const { pageBytes } = this.#output;
    const room = Math.ceil(bytes / pageBytes) * pageBytes;
    if (bytes + size <= room) return elements.length === elementsMax;
    // Like bbolt, it keeps leaves of many small entries to one page: etcd rewrites a whole leaf for each change in it.
    const isLarge = size > pageBytes / 4 && bytes > elements.length * (pageBytes / 4);
    return !isLarge || room - bytes <= room * unusedShareMax || bytes + size > leafPagesMax * pageBytes;
  }

  /** Tells the level above of a page. */
  #raise(level: number, page: Branch): void {
    this.#branches[level] ??= { elements: [], bytes: pageHeaderBytes };
    const draft = this.#branches[level];
    const size = elementBytes + page.key.length;
    const isFull = draft.bytes + size > this.#output.pageBytes || draft.elements.length === elementsMax;
    if (isFull && draft.elements.length > branchElementsMin) {
      // The last one stays, so that the next page has two, whatever comes.
      const last = draft.elements.pop() as Branch;
      this.#raise(level + 1, this.#writeBranch(level));
      draft.elements.push(last);
      draft.bytes += elementBytes + last.key.length;
    }
    draft.elements.push(page);
    draft.bytes += size;
  }

  #writeLeaf(): Branch {
    const { elements, bytes } = this.#leaf;
    const { page, overflow, room } = this.#output.take(bytes);
    if (room !== undefined) fillLeaf(room, { id: page, overflow }, elements);
    const key = copyOf(elements[0]?.key);
    this.#leaf.elements = [];
    this.#leaf.bytes = pageHeaderBytes;
    return { key, child: page };
  }

  #writeBranch(level: number): Branch {
    const draft = this.#branches[level] as Draft<Branch>;
    const { elements } = draft;
    const bytes = elements.reduce((sum, { key }) => sum + elementBytes + key.length, pageHeaderBytes);
    const { page, overflow, room } = this.#output.take(bytes);
    if (room !== undefined) fillBranch(room, { id: page, overflow }, elements);
    draft.elements = [];
    draft.bytes = pageHeaderBytes;
    return { key: (elements[0] as Branch).key, child: page };
  }
}

function fillBranch(room: Buffer, place: { id: number; overflow: number }, elements: readonly Branch[]): void {
  writePageHeader(room, { ...place, flags: PageFlag.branch, count: elements.length });
  let element = pageHeaderBytes;
  let content = pageHeaderBytes + elements.length * elementBytes;
  for (const { key, child } of elements) {
    room.writeUInt32LE(content - element, element);
    room.writeUInt32LE(key.length, element + 4);
    writeUint64(room, element + 8, child);
    room.set(key, content);
    element += elementBytes;
    content += key.length;
  }
}

function fillLeaf(room: Buffer, place: { id: number; overflow: number }, elements: readonly Leaf[]): void {
  writePageHeader(room, { ...place, flags: PageFlag.leaf, count: elements.length });
  let element = pageHeaderBytes;
  let content = pageHeaderBytes + elements.length * elementBytes;
  for (const { key, value, isBucket } of elements) {
    room.writeUInt32LE(isBucket ? bucketFlag : 0, element);
    room.writeUInt32LE(content - element, element + 4);
    room.writeUInt32LE(key.length, element + 8);
    room.writeUInt32LE(value.length, element + 12);
    room.set(key, content);
    content += key.length;
    if ("writeTo" in value) value.writeTo(room.subarray(content, content + value.length));
    else room.set(value, content);
    element += elementBytes;
    content += value.length;
  }
}

/** A key that outlives the page it stands on must not hold on to the memory that it came in. */
const copyOf = (key: Uint8Array | undefined): Uint8Array => new Uint8Array(key ?? []);
