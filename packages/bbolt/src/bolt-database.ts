import { checkBytes } from "@quorate/common";
import { asBuffer, type BoltSource, Pages, type TreeRoot, treeRootOf } from "./pages.js";
import { TreeWalk } from "./tree-walk.js";

export type { BoltSource } from "./pages.js";

/** An entry of a bucket: a value or a nested bucket. Keys and values are views of memory that is never modified. */
export type BoltEntry =
  | Readonly<{ kind: "value"; key: Uint8Array; value: Uint8Array }>
  | Readonly<{ kind: "bucket"; key: Uint8Array; bucket: BoltBucket }>;

/** A collection of entries, sorted by key. Iterating holds one page in memory for each level of the tree. */
export interface BoltBucket {
  /**
   * All entries, or those from a key on.
   * @throws BoltError "bolt/corrupt" when it reaches a corrupt page.
   */
  entries(from?: Uint8Array): IterableIterator<BoltEntry>;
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
    for (const { page, element } of walk.elements(from === undefined ? undefined : asBuffer(from))) {
      const { key, value, isBucket } = element;
      if (isBucket) yield { kind: "bucket", key, bucket: new Bucket(this.#pages, treeRootOf(value, page)) };
      else yield { kind: "value", key, value };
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
