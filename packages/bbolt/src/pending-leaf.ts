import { bucketFlag, elementBytes, PageFlag, pageHeaderBytes, writePageHeader } from "./layout.js";

/** A value that writes itself directly into its page, which saves a copy. `writeTo` fills exactly `length` bytes. */
export type DeferredValue = Readonly<{ length: number; writeTo(target: Uint8Array): void }>;

/** The leaf page that is being filled. Its elements and their content are added separately. */
export class PendingLeaf {
  count = 0;
  /** The size of the page so far. */
  bytes = pageHeaderBytes;
  /** Three numbers for each element: its flags, and the lengths of its key and its value. */
  readonly #elements: number[] = [];
  /** The keys and values in order. A chunk may hold several entries. */
  #chunks: (Uint8Array | DeferredValue)[] = [];
  /** Holds the copies that `copyContent` makes, and is reused for the next page. */
  #copies = new Uint8Array(0);
  #copiedBytes = 0;

  addElement(keyBytes: number, valueBytes: number, isBucket: boolean): void {
    const at = 3 * this.count++;
    this.#elements[at] = isBucket ? bucketFlag : 0;
    this.#elements[at + 1] = keyBytes;
    this.#elements[at + 2] = valueBytes;
    this.bytes += elementBytes + keyBytes + valueBytes;
  }

  /** Adds content that does not change until the page is written. */
  addContent(chunk: Uint8Array | DeferredValue): void {
    if (chunk.length > 0) this.#chunks.push(chunk);
  }

  /** Adds content that may change after the call. */
  copyContent(chunk: Uint8Array): void {
    const end = this.#copiedBytes + chunk.length;
    // Earlier copies keep the old memory alive until the page is written.
    if (end > this.#copies.length) this.#copies = new Uint8Array(Math.ceil(1.25 * end));
    this.#copies.set(chunk, this.#copiedBytes);
    this.addContent(this.#copies.subarray(this.#copiedBytes, end));
    this.#copiedBytes = end;
  }

  /** A copy of the first key, for the branch page above. It consists of zeros if no content was added. */
  firstKey(): Uint8Array {
    const key = new Uint8Array(this.count === 0 ? 0 : (this.#elements[1] as number));
    const [chunk] = this.#chunks;
    if (chunk !== undefined) key.set((chunk as Uint8Array).subarray(0, key.length));
    return key;
  }

  writeTo(page: Buffer, header: { id: number; overflow: number }): void {
    const { count } = this;
    writePageHeader(page, { id: header.id, overflow: header.overflow, flags: PageFlag.leaf, count });
    const contentStart = pageHeaderBytes + count * elementBytes;
    for (let i = 0, content = contentStart; i < count; i++) {
      const element = pageHeaderBytes + i * elementBytes;
      const keyBytes = this.#elements[3 * i + 1] as number;
      const valueBytes = this.#elements[3 * i + 2] as number;
      page.writeUInt32LE(this.#elements[3 * i] as number, element);
      page.writeUInt32LE(content - element, element + 4);
      page.writeUInt32LE(keyBytes, element + 8);
      page.writeUInt32LE(valueBytes, element + 12);
      content += keyBytes + valueBytes;
    }
    let at = contentStart;
    for (const chunk of this.#chunks) {
      if ("writeTo" in chunk) chunk.writeTo(page.subarray(at, at + chunk.length));
      else page.set(chunk, at);
      at += chunk.length;
    }
  }

  clear(): void {
    this.count = this.#copiedBytes = 0;
    this.bytes = pageHeaderBytes;
    this.#chunks = [];
  }
}
