import { checkBytes } from "@quorate/common";
import { corrupt } from "./bolt-error.js";
import type { PackedEntries } from "./packed-entries.js";
import { asBuffer, type BoltSource, Pages } from "./pages.js";
import type { TreeRoot } from "./tree-page.js";
import { TreeWalk } from "./tree-walk.js";

export type { BoltSource } from "./pages.js";

/** An entry of a bucket: a value or a nested bucket. Keys and values are views of memory that is never modified. */
export type BoltEntry =
  | Readonly<{ kind: "value"; key: Uint8Array; value: Uint8Array }>
  | Readonly<{ kind: "bucket"; key: Uint8Array; bucket: BoltBucket }>;

/** A collection of entries, sorted by key. Iterating holds one read in memory for each level of the tree. */
export interface BoltBucket {
  /**
   * All entries, or those from a key on.
   * @throws BoltError "bolt/corrupt" when it reaches a corrupt page.
   */
  entries(from?: Uint8Array): IterableIterator<BoltEntry>;
  /**
   * All entries of a bucket without nested buckets, a page at a time.
   * @throws BoltError "bolt/corrupt", also at a nested bucket.
   */
  packedEntries(): IterableIterator<PackedEntries>;
  /**
   * The value of a key; undefined when there is none, or a bucket.
   * @throws BoltError "bolt/corrupt".
   */
  get(key: Uint8Array): Uint8Array | undefined;
  /** The bucket of that name below this one. @throws BoltError "bolt/corrupt". */
  bucket(name: Uint8Array | string): BoltBucket | undefined;
}

/** A bbolt file as its last transaction left it. Nobody may write to the file meanwhile. */
export class BoltDatabase {
  readonly pageBytes: number;
  /** The number of used and free pages, including the two meta pages. The rest of the file is ignored. */
  readonly pages: number;
  /** The number of the transaction that is read. */
  readonly transaction: number;
  /** The root bucket, which holds the top-level buckets. */
  readonly root: BoltBucket;

  /**
   * @throws BoltError "bolt/not-a-database", "bolt/newer-version", "bolt/truncated"; what the
   * source throws.
   */
  constructor(source: BoltSource) {
    const pages = new Pages(source);
    this.pageBytes = pages.meta.pageBytes;
    this.pages = pages.meta.endPage;
    this.transaction = pages.meta.transaction;
    this.root = new Bucket(pages, { kind: "page", page: pages.meta.rootPage });
  }

  /** A bucket of the root. */
  bucket(name: Uint8Array | string): BoltBucket | undefined {
    return this.root.bucket(name);
  }
}

class Bucket implements BoltBucket {
  readonly #pages: Pages;
  readonly #root: TreeRoot;

  constructor(pages: Pages, root: TreeRoot) {
    this.#pages = pages;
    this.#root = root;
  }

  *entries(from?: Uint8Array): IterableIterator<BoltEntry> {
    const walk = new TreeWalk(this.#pages, this.#root);
    for (const { tree, next } of walk.leaves(from === undefined ? undefined : asBuffer(from))) {
      for (let i = next; i < tree.count; i++) {
        const key = tree.key(i);
        if (tree.isBucket(i)) yield { kind: "bucket", key, bucket: new Bucket(this.#pages, tree.bucketRoot(i)) };
        else yield { kind: "value", key, value: tree.value(i) };
      }
    }
  }

  *packedEntries(): IterableIterator<PackedEntries> {
    for (const { tree } of new TreeWalk(this.#pages, this.#root).leaves()) {
      // bbolt leaves no gaps between the entries of a page, but the format allows them.
      for (let i = 0; i < tree.count;) {
        let at = tree.keyStart(i);
        const offsets = [at];
        for (; i < tree.count && tree.keyStart(i) === at; i++) {
          if (tree.isBucket(i)) throw corrupt(tree.page, `element ${i} is a bucket among values`);
          const valueStart = at + tree.keyBytes(i);
          at = valueStart + tree.valueBytes(i);
          offsets.push(valueStart, at);
        }
        yield { bytes: tree.bytes, offsets };
      }
    }
  }

  get(key: Uint8Array): Uint8Array | undefined {
    checkBytes(key, "key");
    const found = this.#find(key);
    return found?.kind === "value" ? found.value : undefined;
  }

  bucket(name: Uint8Array | string): BoltBucket | undefined {
    const found = this.#find(typeof name === "string" ? Buffer.from(name) : name);
    return found?.kind === "bucket" ? found.bucket : undefined;
  }

  #find(key: Uint8Array): BoltEntry | undefined {
    for (const entry of this.entries(key)) return Buffer.compare(entry.key, key) === 0 ? entry : undefined;
    return undefined;
  }
}
