import { assert, checkBytes } from "@quorate/common";
import { BoltError } from "./bolt-error.js";
import { keyBytesMax, valueBytesMax, writeMeta } from "./layout.js";
import { compareKeys, type PackedEntries } from "./packed-entries.js";
import { type BoltSink, PageOutput } from "./page-output.js";
import type { DeferredValue } from "./pending-leaf.js";
import { TreeBuilder } from "./tree-builder.js";

export type { BoltSink } from "./page-output.js";

export type BoltWriterOptions = Readonly<{
  /**
   * A power of two from 1024 to 65536. Default 4096, which is what bbolt has on nearly all
   * machines.
   */
  pageBytes?: number | undefined;
  /**
   * Only computes where everything would lie: the sink gets the meta pages alone, and `finish` gives the size.
   * Both depend only on the keys and on the lengths of the values.
   */
  isLayoutOnly?: boolean | undefined;
}>;

/** A bucket that is still receiving entries. */
type OpenBucket = Readonly<{ tree: TreeBuilder; name: Uint8Array }>;

/** The transaction IDs of the two meta pages. bbolt keeps even IDs on page 0 and odd ones on page 1. */
const transactions = [2, 1] as const;
const unsorted = "a key does not come behind the last one";

/**
 * Writes a new database in a single pass. Entries must be added in key order, so that each page is written once and
 * only one page per open tree level is in memory. The file is invalid until `finish` writes the meta pages.
 */
export class BoltWriter {
  readonly #output: PageOutput;
  /** The root and the buckets that are open, each in the one before. */
  readonly #openBuckets: OpenBucket[];
  #isFinished = false;

  constructor(sink: BoltSink, options: BoltWriterOptions = {}) {
    const pageBytes = options.pageBytes ?? 4096;
    assert(
      pageBytes >= 1024 && pageBytes <= 65_536 && Number.isInteger(Math.log2(pageBytes)),
      "pages are of a usual size",
    );
    this.#output = new PageOutput(sink, pageBytes, options);
    this.#openBuckets = [{ tree: new TreeBuilder(this.#output), name: new Uint8Array(0) }];
  }

  /**
   * Begins a bucket in the bucket that is open, or in the root.
   * @throws BoltError "bolt/bad-entry".
   */
  beginBucket(name: Uint8Array | string): void {
    const key = typeof name === "string" ? Buffer.from(name) : name;
    checkBytes(key, "a name that is not a string");
    checkKey(key, this.#top.tree.lastKey);
    this.#openBuckets.push({ tree: new TreeBuilder(this.#output), name: key });
  }

  /**
   * Adds an entry to the bucket that is open. Key and value must not change before the bucket has
   * ended.
   * @param value the bytes, or a `DeferredValue`, which writes them straight into the page when that is built.
   * @throws BoltError "bolt/bad-entry" for one that the format cannot hold, or that does not come
   * behind the last one.
   */
  put(key: Uint8Array, value: Uint8Array | DeferredValue): void {
    checkBytes(key, "key");
    if (typeof (value as Partial<DeferredValue> | undefined)?.writeTo !== "function") checkBytes(value, "value");
    assert(this.#openBuckets.length > 1, "an entry belongs to a bucket");
    const { tree } = this.#top;
    checkKey(key, tree.lastKey);
    checkValueBytes(value.length);
    tree.add({ key, value, isBucket: false });
  }

  /**
   * Like `put` for each entry, but faster, and their bytes may change after the call. With `isLayoutOnly`, only the
   * offsets are read.
   * @throws as `put`, and adds no entry then.
   */
  putPacked(entries: PackedEntries): void {
    assert(this.#openBuckets.length > 1, "an entry belongs to a bucket");
    const { bytes, offsets } = entries;
    const { tree } = this.#top;
    const hasBytes = !this.#output.isLayoutOnly;
    assert(offsets.length % 2 === 1, "each packed entry has two offsets, and the last one an end");
    assert(!hasBytes || (offsets.at(-1) as number) <= bytes.length, "packed entries lie within their bytes");
    if (offsets.length === 1) return;
    if (hasBytes) checkKey(bytes.subarray(offsets[0], offsets[1]), tree.lastKey);
    for (let i = 0; i + 1 < offsets.length; i += 2) {
      const start = offsets[i] as number;
      const end = offsets[i + 1] as number;
      assert(start >= 0 && start <= end && end <= (offsets[i + 2] as number), "the offsets of packed entries ascend");
      checkKeyBytes(end - start);
      checkValueBytes((offsets[i + 2] as number) - end);
      if (
        hasBytes &&
        i > 0 &&
        compareKeys(bytes, offsets[i - 2] as number, offsets[i - 1] as number, start, end) >= 0
      ) {
        throw badEntry(unsorted);
      }
    }
    tree.addPacked(entries);
  }

  /** Ends the bucket that was begun last. */
  endBucket(): void {
    assert(this.#openBuckets.length > 1, "a bucket that ends was begun");
    const { tree, name } = this.#openBuckets.pop() as OpenBucket;
    this.#top.tree.add({ key: name, value: tree.finishAsValue(), isBucket: true });
  }

  /**
   * Writes the rest and makes the file a database. Syncing it is up to the caller.
   * @returns the size of the file.
   */
  finish(): { bytes: number } {
    assert(this.#openBuckets.length === 1 && !this.#isFinished, "all buckets have ended, and the file once");
    this.#isFinished = true;
    const rootPage = this.#top.tree.finish();
    const endPage = this.#output.nextPage;
    this.#output.flush();
    const { pageBytes } = this.#output;
    const metaPages = Buffer.alloc(2 * pageBytes);
    for (const [id, transaction] of transactions.entries()) {
      const page = metaPages.subarray(id * pageBytes, (id + 1) * pageBytes);
      writeMeta(page, id, { pageBytes, rootPage, freelistPage: undefined, endPage, transaction });
    }
    this.#output.writeMetaPages(metaPages);
    return { bytes: endPage * pageBytes };
  }

  get #top(): OpenBucket {
    return this.#openBuckets.at(-1) as OpenBucket;
  }
}

function checkKey(key: Uint8Array, last: Uint8Array | undefined): void {
  checkKeyBytes(key.length);
  if (last !== undefined && Buffer.compare(last, key) >= 0) throw badEntry(unsorted);
}

function checkKeyBytes(length: number): void {
  if (length === 0) throw badEntry("a key is empty");
  if (length > keyBytesMax) throw badEntry(`a key of ${length} bytes is too long`);
}

function checkValueBytes(length: number): void {
  if (length > valueBytesMax) throw badEntry(`a value of ${length} bytes is too large`);
}

function badEntry(reason: string): BoltError {
  return new BoltError({ code: "bolt/bad-entry", reason });
}
