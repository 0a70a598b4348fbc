import { corrupt, type LeafElement, type Pages, parseTreePage, type TreePage, type TreeRoot } from "./pages.js";

/** No valid tree that fits on a disk is deeper. */
const depthMax = 32;

/** The keys allowed in a subtree: from `low`, inclusive, to `high`, exclusive. */
type KeyBounds = Readonly<{ low: Buffer | undefined; high: Buffer | undefined }>;
/** A page on the path from the root. `next` is the index of its next element to visit. */
type PathFrame = Readonly<{ page: number; tree: TreePage; bounds: KeyBounds }> & { next: number };

/** An element and the number of its page, which is 0 in an inline bucket. */
export type ElementWithPage = Readonly<{ page: number; element: LeafElement }>;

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

  /** @param from the first key; undefined: all. @throws BoltError "bolt/corrupt". */
  *elements(from: Buffer | undefined): Generator<ElementWithPage> {
    const path = [this.#open(this.#root, { low: undefined, high: undefined }, from)];
    for (;;) {
      const frame = path.at(-1);
      if (frame === undefined) return;
      if (frame.next === frame.tree.elements.length) {
        path.pop();
      } else if (frame.tree.kind === "leaf") {
        yield { page: frame.page, element: frame.tree.elements[frame.next++] as LeafElement };
      } else {
        if (path.length === depthMax) throw corrupt(frame.page, "the tree is too deep");
        const { elements } = frame.tree;
        const { key, child } = elements[frame.next++] as (typeof elements)[number];
        const bounds = { low: key, high: elements[frame.next]?.key ?? frame.bounds.high };
        path.push(this.#open({ kind: "page", page: child }, bounds, from));
      }
    }
  }

  #open(root: TreeRoot, bounds: KeyBounds, from: Buffer | undefined): PathFrame {
    const page = root.kind === "page" ? root.page : 0;
    const tree = root.kind === "inline" ? root.tree : this.#read(root.page);
    checkOrder(page, tree, bounds);
    return { page, tree, bounds, next: from === undefined ? 0 : seekIndex(tree, from) };
  }

  #read(page: number): TreePage {
    const { header, bytes } = this.#pages.read(page);
    this.#onPage(page, 1 + header.overflow);
    return parseTreePage(page, header, bytes);
  }
}

function checkOrder(page: number, tree: TreePage, { low, high }: KeyBounds): void {
  const { elements } = tree;
  let before = low;
  for (let i = 0; i < elements.length; i++) {
    const { key } = elements[i] as { key: Buffer };
    // The first key of a page may be the one that the page above names.
    if (before !== undefined) {
      const order = before.compare(key);
      if (order > 0 || (order === 0 && i > 0)) throw corrupt(page, `element ${i} is out of order`);
    }
    before = key;
  }
  if (high !== undefined && before !== undefined && elements.length > 0 && before.compare(high) >= 0) {
    throw corrupt(page, "its last key belongs to the next page");
  }
}

/** The index of a leaf's first element that is not below `key`, or of the branch's child that may contain `key`. */
function seekIndex(tree: TreePage, key: Buffer): number {
  const { elements } = tree;
  let low = 0;
  let high = elements.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const order = (elements[middle] as { key: Buffer }).key.compare(key);
    if (order < 0 || (order === 0 && tree.kind === "branch")) low = middle + 1;
    else high = middle;
  }
  return tree.kind === "leaf" ? low : Math.max(0, low - 1);
}
