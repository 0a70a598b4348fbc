import { corrupt } from "./bolt-error.js";
import { PageFlag, pageHeaderBytes, readUint64 } from "./layout.js";
import { type BoltSource, Pages } from "./pages.js";
import type { TreeRoot } from "./tree-page.js";
import { TreeWalk } from "./tree-walk.js";

/** The totals of a verified file. */
export type BoltCheck = Readonly<{ pages: number; freePages: number; buckets: number; entries: number }>;

/**
 * Verifies a whole file: keys must be in order, and every page must be used once or be free. It needs one bit of memory
 * per page.
 * @throws BoltError for the first problem.
 */
export function checkPages(source: BoltSource): BoltCheck {
  return new PageCheck(source).run();
}

class PageCheck {
  readonly #pages: Pages;
  /** A bitmap of the pages that have been found in a tree or in the freelist. */
  readonly #used: Uint8Array;
  #usedPages = 0;
  #buckets = 0;
  #entries = 0;

  constructor(source: BoltSource) {
    this.#pages = new Pages(source);
    this.#used = new Uint8Array(Math.ceil(this.#pages.meta.endPage / 8));
  }

  run(): BoltCheck {
    const { rootPage, freelistPage, endPage } = this.#pages.meta;
    this.#markUsed(0, 2);
    this.#walk({ kind: "page", page: rootPage });
    if (freelistPage === undefined) return this.#result(endPage - this.#usedPages);
    const freePages = this.#readFreelist(freelistPage);
    for (let page = 0; page < endPage; page++) {
      if (!this.#isUsed(page)) throw corrupt(page, "it is neither used nor free");
    }
    return this.#result(freePages);
  }

  #result(freePages: number): BoltCheck {
    return { pages: this.#pages.meta.endPage, freePages, buckets: this.#buckets, entries: this.#entries };
  }

  #walk(root: TreeRoot): void {
    const walk = new TreeWalk(this.#pages, root, (page, pages) => this.#markUsed(page, pages));
    for (const { tree } of walk.leaves()) {
      for (let i = 0; i < tree.count; i++) {
        if (tree.isBucket(i)) {
          this.#buckets++;
          this.#walk(tree.bucketRoot(i));
        } else {
          this.#entries++;
        }
      }
    }
  }

  #readFreelist(page: number): number {
    const { header, bytes } = this.#pages.read(page);
    if (header.flags !== PageFlag.freelist) throw corrupt(page, "it is no list of free pages");
    this.#markUsed(page, 1 + header.overflow);
    // If the count does not fit the header's 16 bits, it is stored as the first element.
    const isLong = header.count === 0xffff;
    const start = pageHeaderBytes + (isLong ? 8 : 0);
    const count = isLong ? readUint64(bytes, pageHeaderBytes) : header.count;
    if (start + count * 8 > bytes.length) throw corrupt(page, "the list of free pages is longer than its page");
    for (let i = 0; i < count; i++) this.#markUsed(readUint64(bytes, start + i * 8), 1);
    return count;
  }

  #markUsed(first: number, pages: number): void {
    for (let page = first; page < first + pages; page++) {
      if (page >= this.#pages.meta.endPage) throw corrupt(page, "it lies beyond the last page");
      if (this.#isUsed(page)) throw corrupt(page, "it is used twice");
      (this.#used[page >>> 3] as number) |= 1 << (page & 7);
      this.#usedPages++;
    }
  }

  #isUsed(page: number): boolean {
    return ((this.#used[page >>> 3] as number) & (1 << (page & 7))) !== 0;
  }
}
