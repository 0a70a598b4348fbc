import type { RangeSort } from "../mvcc.js";
import { latin1FromBytes, latin1FromSlice } from "../record/key-range.js";
import { parseRecord } from "../record/record.js";

/** A record's sort key. `position` is its index in key order, which breaks ties. */
export type Rank = Readonly<{ value: number | string; position: number }>;

/** The record is a latin1 string: a view would keep alive the buffer that it was read into. */
export type Selected = Rank & Readonly<{ record: string }>;

/** The memory of an entry in addition to its record. */
const entryBytes = 112;

/** Bytes that a record takes in a selection. */
export function selectedBytes(record: Uint8Array | string, { target }: RangeSort): number {
  return entryBytes + record.length * (target === "value" ? 2 : 1);
}

/**
 * A top-k selection in bounded memory. Records are offered in key order, and it keeps the first ones of the sort order:
 * up to `count` and `bytes`, but at least one. A larger result takes several passes, each of which begins after the
 * last record of the previous one.
 */
export class TopKSelection {
  readonly #sort: RangeSort;
  readonly #sign: number;
  readonly #bounds: Readonly<{ after: Rank | undefined; count: number; bytes: number }>;
  /** A binary heap, with the entry that comes last at its top. */
  readonly #heap: Selected[] = [];
  #bytes = 0;
  /** The first record that was dropped. Nothing after it may be kept, or the result would have a gap. */
  #dropped: Rank | undefined;

  constructor(sort: RangeSort, bounds: Readonly<{ after: Rank | undefined; count: number; bytes: number }>) {
    this.#sort = sort;
    this.#sign = sort.order === "descend" ? -1 : 1;
    this.#bounds = bounds;
  }

  offer(record: Uint8Array, position: number): void {
    const value = sortValueOf(record, position, this.#sort);
    const rank = { value, position };
    const { after, count, bytes } = this.#bounds;
    if (after !== undefined && !this.#isBefore(after, rank)) return;
    if (this.#dropped !== undefined && !this.#isBefore(rank, this.#dropped)) return;
    this.#push({ value, position, record: latin1FromBytes(record) });
    while (this.#heap.length > count || (this.#bytes > bytes && this.#heap.length > 1)) this.#dropped = this.takeLast();
  }

  /** Removes the record that comes last. */
  takeLast(): Selected | undefined {
    const heap = this.#heap;
    const top = heap[0];
    const moved = heap.pop();
    if (top === undefined || moved === undefined) return undefined;
    this.#bytes -= selectedBytes(top.record, this.#sort);
    if (heap.length === 0) return top;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      const right = heap[child + 1];
      if (right !== undefined && this.#isBefore(heap[child] as Selected, right)) child++;
      if (!this.#isBefore(moved, heap[child] as Selected)) break;
      heap[at] = heap[child] as Selected;
      at = child;
    }
    heap[at] = moved;
    return top;
  }

  #push(entry: Selected): void {
    const heap = this.#heap;
    this.#bytes += selectedBytes(entry.record, this.#sort);
    let at = heap.length;
    while (at > 0) {
      const parent = (at - 1) >>> 1;
      if (!this.#isBefore(heap[parent] as Selected, entry)) break;
      heap[at] = heap[parent] as Selected;
      at = parent;
    }
    heap[at] = entry;
  }

  #isBefore(a: Rank, b: Rank): boolean {
    if (a.value === b.value) return a.position < b.position;
    return a.value < b.value === (this.#sign === 1);
  }
}

/** The value by which a record is sorted. `position` is its index in key order. */
export function sortValueOf(record: Uint8Array, position: number, { target }: RangeSort): Rank["value"] {
  if (target === "key") return position;
  const parsed = parseRecord(record);
  if (target === "value") return latin1FromSlice(record, parsed.valueStart, parsed.valueEnd);
  return target === "version" ? parsed.version : target === "create" ? parsed.createRevision : parsed.modRevision;
}
