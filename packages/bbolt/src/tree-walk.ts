import { corrupt, type LeafElement, type Pages, parseTreePage, type TreePage, type TreeRoot } from "./pages.js";

/** No valid tree that fits on a disk is deeper. */
const depthMax = 32;

/** The keys allowed in a subtree: from `low`, inclusive, to `high`, exclusive. */
type Span = Readonly<{ low: Buffer | undefined; high: Buffer | undefined }>;
type Step = Readonly<{ page: number; tree: TreePage; span: Span }> & { next: number };

/** An element and the number of its page, which is 0 in an inline bucket. */
export type PlacedElement = Readonly<{ page: number; element: LeafElement }>;

/**
 * Traverses a tree in key order. The keys of each page must be sorted, and within the bounds that its parent sets. So a
 * corrupt file causes an error instead of an endless loop.
 */
export class TreeWalk {
  readonly #pages: Pages;
  readonly #root: TreeRoot;
  readonly #seen: (page: number, pages: number) => void;

  /** @param seen is called for every page that is read, with its length in pages. */
  constructor(pages: Pages, root: TreeRoot, seen: (page: number, pages: number) => void = () => {}) {
    this.#pages = pages;
    this.#root = root;
    this.#seen = seen;
  }

  /** @param from the first key; undefined: all. @throws BoltError "bolt/corrupt". */
  *elements(from: Buffer | undefined): Generator<PlacedElement> {
    const path = [this.#open(this.#root, { low: undefined, high: undefined }, from)];
    for (;;) {
      const step = path.at(-1);
      if (step === undefined) return;
      if (step.next === step.tree.elements.length) {
        path.pop();
      } else if (step.tree.kind === "leaf") {
        yield { page: step.page, element: step.tree.elements[step.next++] as LeafElement };
      } else {
        if (path.length === depthMax) throw corrupt(step.page, "the tree is too deep");
        const { elements } = step.tree;
        const { key, child } = elements[step.next++] as (typeof elements)[number];
        const span = { low: key, high: elements[step.next]?.key ?? step.span.high };
        path.push(this.#open({ kind: "page", page: child }, span, from));
      }
    }
  }

  #open(root: TreeRoot, span: Span, from: Buffer | undefined): Step {
    const page = root.kind === "page" ? root.page : 0;
    const tree = root.kind === "inline" ? root.tree : this.#read(root.page);
    checkOrder(page, tree, span);
    return { page, tree, span, next: from === undefined ? 0 : firstPlace(tree, from) };
  }

  #read(page: number): TreePage {
    const { header, bytes } = this.#pages.read(page);
    this.#seen(page, 1 + header.overflow);
    return parseTreePage(page, header, bytes);
  }
}

function checkOrder(page: number, tree: TreePage, { low, high }: Span): void {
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
function firstPlace(tree: TreePage, key: Buffer): number {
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
