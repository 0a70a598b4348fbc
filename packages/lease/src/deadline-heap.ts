import { assert } from "@quorate/common";

/** An item of a `DeadlineHeap`. It can be in only one at a time. */
export interface DeadlineItem {
  /** When it is due, in milliseconds of the caller's monotonic clock. Changed only by `DeadlineHeap.set`. */
  dueMs: number;
  /** The item's index in the heap array, or undefined while it is in no heap. */
  heapIndex: number | undefined;
}

/**
 * An indexed binary min-heap, ordered by due time. Each item stores its own index, so it can be moved or removed
 * without a search. `set` and `remove` cost O(log n), and `first` O(1). Ties are broken deterministically, by the
 * sequence of calls.
 */
export class DeadlineHeap<Item extends DeadlineItem> {
  readonly #heap: Item[] = [];

  get size(): number {
    return this.#heap.length;
  }

  /** The one that is due first. */
  first(): Item | undefined {
    return this.#heap[0];
  }

  /** Inserts `item`, or changes its due time if it is in the heap. */
  set(item: Item, dueMs: number): void {
    item.dueMs = dueMs;
    if (item.heapIndex === undefined) {
      item.heapIndex = this.#heap.length;
      this.#heap.push(item);
      this.#siftUp(item, item.heapIndex);
      return;
    }
    this.#restoreHeapOrder(item, item.heapIndex);
  }

  /** Removes `item` if it is in the heap. */
  remove(item: Item): void {
    const heapIndex = item.heapIndex;
    if (heapIndex === undefined) return;
    assert(this.#heap[heapIndex] === item, "an appointment is in one schedule only, at its slot");
    item.heapIndex = undefined;
    const last = this.#heap.pop();
    if (last === undefined || last === item) return;
    this.#restoreHeapOrder(last, heapIndex);
  }

  clear(): void {
    for (const item of this.#heap) item.heapIndex = undefined;
    this.#heap.length = 0;
  }

  #restoreHeapOrder(item: Item, heapIndex: number): void {
    const parent = this.#heap[(heapIndex - 1) >> 1];
    if (heapIndex > 0 && parent !== undefined && parent.dueMs > item.dueMs) this.#siftUp(item, heapIndex);
    else this.#siftDown(item, heapIndex);
  }

  #siftUp(item: Item, from: number): void {
    let heapIndex = from;
    while (heapIndex > 0) {
      const parentIndex = (heapIndex - 1) >> 1;
      const parent = this.#heap[parentIndex] as Item;
      if (parent.dueMs <= item.dueMs) break;
      this.#storeAt(parent, heapIndex);
      heapIndex = parentIndex;
    }
    this.#storeAt(item, heapIndex);
  }

  #siftDown(item: Item, from: number): void {
    const heap = this.#heap;
    let heapIndex = from;
    for (;;) {
      let childIndex = 2 * heapIndex + 1;
      if (childIndex >= heap.length) break;
      const right = heap[childIndex + 1];
      if (right !== undefined && right.dueMs < (heap[childIndex] as Item).dueMs) childIndex += 1;
      const child = heap[childIndex] as Item;
      if (child.dueMs >= item.dueMs) break;
      this.#storeAt(child, heapIndex);
      heapIndex = childIndex;
    }
    this.#storeAt(item, heapIndex);
  }

  #storeAt(item: Item, heapIndex: number): void {
    this.#heap[heapIndex] = item;
    item.heapIndex = heapIndex;
  }
}
