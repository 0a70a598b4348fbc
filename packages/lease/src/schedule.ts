import { assert } from "@quorate/common";

/** An item of a `Schedule`. It can be in only one at a time. */
export interface Appointment {
  /** When it is due, in milliseconds of the caller's monotonic clock. Changed only by `Schedule.set`. */
  dueMs: number;
  /** The item's index in the heap array, or undefined while it is in no heap. */
  slot: number | undefined;
}

/**
 * An indexed binary min-heap, ordered by due time. Each item stores its own index, so it can be moved or removed
 * without a search. `set` and `remove` cost O(log n), and `first` O(1). Ties are broken deterministically, by the
 * sequence of calls.
 */
export class Schedule<Item extends Appointment> {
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
    if (item.slot === undefined) {
      item.slot = this.#heap.length;
      this.#heap.push(item);
      this.#rise(item, item.slot);
      return;
    }
    this.#settle(item, item.slot);
  }

  /** Removes `item` if it is in the heap. */
  remove(item: Item): void {
    const slot = item.slot;
    if (slot === undefined) return;
    assert(this.#heap[slot] === item, "an appointment is in one schedule only, at its slot");
    item.slot = undefined;
    const last = this.#heap.pop();
    if (last === undefined || last === item) return;
    this.#settle(last, slot);
  }

  clear(): void {
    for (const item of this.#heap) item.slot = undefined;
    this.#heap.length = 0;
  }

  #settle(item: Item, slot: number): void {
    const parent = this.#heap[(slot - 1) >> 1];
    if (slot > 0 && parent !== undefined && parent.dueMs > item.dueMs) this.#rise(item, slot);
    else this.#sink(item, slot);
  }

  #rise(item: Item, from: number): void {
    let slot = from;
    while (slot > 0) {
      const above = (slot - 1) >> 1;
      const parent = this.#heap[above] as Item;
      if (parent.dueMs <= item.dueMs) break;
      this.#place(parent, slot);
      slot = above;
    }
    this.#place(item, slot);
  }

  #sink(item: Item, from: number): void {
    const heap = this.#heap;
    let slot = from;
    for (;;) {
      let below = 2 * slot + 1;
      if (below >= heap.length) break;
      const right = heap[below + 1];
      if (right !== undefined && right.dueMs < (heap[below] as Item).dueMs) below += 1;
      const child = heap[below] as Item;
      if (child.dueMs >= item.dueMs) break;
      this.#place(child, slot);
      slot = below;
    }
    this.#place(item, slot);
  }

  #place(item: Item, slot: number): void {
    this.#heap[slot] = item;
    item.slot = slot;
  }
}
