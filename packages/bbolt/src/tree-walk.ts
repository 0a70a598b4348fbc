import { corrupt } from "./bolt-error.js";
import type { Pages } from "./pages.js";
import { TreePage, type TreeRoot } from "./tree-page.js";

/** No valid tree that fits on a disk is deeper. */
const depthMax = 32;

/** The keys allowed in a subtree: from `low`, inclusive, to `high`, exclusive. */
type KeyBounds = Readonly<{ low: Buffer | undefined; high: Buffer | undefined }>;
/** A page on the path from the root. `next` is the index of its next element to visit. */
type PathFrame = Readonly<{ tree: TreePage; bounds: KeyBounds }> & { next: number };

/**
 * Traverses a tree in key order. The keys of each page must be sorted, and within the bounds that its parent sets. So a
 * corrupt file causes an error instead of an endless loop.
 */
export class TreeWalk {
  readonly #pages: Pages;
  readonly #root: TreeRoot;
  readonly #onPage: (page: number, pages: number) => void;

  /** @param onPage is called for every page that is read, with its length in pages. */
  constructor(pages: Pages, root: TreeRoot, onPage: (page: number, pages: number) => void = () => {}) {
    this.#pages = pages;
    this.#root = root;
    this.#onPage = onPage;
  }

  /**
   * Yields each leaf, with the index of its first element that is not below `from`.
   * @throws BoltError "bolt/corrupt".
   */
  *leaves(from?: Buffer): Generator<Readonly<{ tree: TreePage; next: number }>> {
    const path = [this.#open(this.#root, { low: undefined, high: undefined }, from)];
    for (let frame = path.at(-1); frame !== undefined; frame = path.at(-1)) {
      const { tree } = frame;
      if (tree.isLeaf) yield frame;
      if (tree.isLeaf || frame.next === tree.count) {
        path.pop();
        continue;
      }
      if (path.length === depthMax) throw corrupt(tree.page, "the tree is too deep");
      const index = frame.next++;
      const bounds = { low: tree.key(index), high: frame.next < tree.count ? tree.key(frame.next) : frame.bounds.high };
      path.push(this.#open({ kind: "page", page: tree.child(index) }, bounds, from));
    }
  }

  #open(root: TreeRoot, bounds: KeyBounds, from: Buffer | undefined): PathFrame {
    const tree = root.kind === "inline" ? root.tree : this.#read(root.page);
    checkBounds(tree, bounds);
    return { tree, bounds, next: from === undefined ? 0 : tree.seek(from) };
  }

  #read(page: number): TreePage {
    const { header, bytes } = this.#pages.read(page);
    this.#onPage(page, 1 + header.overflow);
    return new TreePage(page, bytes);
  }
}

function checkBounds(tree: TreePage, { low, high }: KeyBounds): void {
  if (tree.count === 0) return;
  // The first key of a page may be the one that the page above names.
  if (low !== undefined && low.compare(tree.key(0)) > 0) throw corrupt(tree.page, "element 0 is out of order");
  if (high !== undefined && high.compare(tree.key(tree.count - 1)) <= 0) {
    throw corrupt(tree.page, "its last key belongs to the next page");
  }
}
