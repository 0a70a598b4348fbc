import { assert } from "@quorate/common";
import type { KeyRange } from "../record/key-range.js";
import { bytesFromLatin1, latin1FromBytes, spanContains } from "../record/key-range.js";
import { type Interval, IntervalTree } from "./interval-tree.js";

/** An item of a `WatcherIndex`. It can be in only one index at a time. */
export interface IndexItem {
  readonly watchedRange: WatchedRange;
  /** Its position in the group of items with the same range, or undefined while it is in no index. */
  groupPosition: number | undefined;
}

/** A watched key or range as latin1 strings, which the index can look up directly. */
export type WatchedRange =
  | { readonly kind: "key"; readonly key: string }
  | { readonly kind: "span"; readonly start: string; readonly end: string | undefined };

/** Converts a range to the form that the index uses. */
export function watchedRangeOf(range: KeyRange): WatchedRange {
  if (range.kind === "key") return { kind: "key", key: latin1FromBytes(range.key) };
  const end = range.end === undefined ? undefined : latin1FromBytes(range.end);
  return { kind: "span", start: latin1FromBytes(range.start), end };
}

/** The inverse of `watchedRangeOf`. */
export function rangeOf(watchedRange: WatchedRange): KeyRange {
  if (watchedRange.kind === "key") return { kind: "key", key: bytesFromLatin1(watchedRange.key) };
  const end = watchedRange.end === undefined ? undefined : bytesFromLatin1(watchedRange.end);
  return { kind: "span", start: bytesFromLatin1(watchedRange.start), end };
}

export function isSameRange(a: WatchedRange, b: WatchedRange): boolean {
  if (a.kind === "key") return b.kind === "key" && a.key === b.key;
  return b.kind === "span" && a.start === b.start && a.end === b.end;
}

export function containsKey(watchedRange: WatchedRange, key: string): boolean {
  return watchedRange.kind === "key" ? key === watchedRange.key : spanContains(watchedRange, key);
}

type SpanGroup<Item> = Interval & { readonly members: Item[] };

/**
 * Finds the watchers of a key. As in etcd's watcherGroup, single keys are in a hash table and ranges in an interval
 * tree. Watchers with the same range form one group. A lookup does not visit the watchers that do not match.
 */
export class WatcherIndex<Item extends IndexItem> {
  readonly #keys = new Map<string, Item[]>();
  readonly #spans = new IntervalTree<SpanGroup<Item>>();
  readonly #found: SpanGroup<Item>[] = [];
  #size = 0;

  get size(): number {
    return this.#size;
  }

  add(item: Item): void {
    assert(item.groupPosition === undefined, "a watcher is in one index only");
    const { watchedRange } = item;
    const members = this.#membersOf(watchedRange);
    item.groupPosition = members?.length ?? 0;
    // A push onto an empty array would make V8 reserve 17 elements, and most ranges have one watcher.
    if (members !== undefined) members.push(item);
    else if (watchedRange.kind === "key") this.#keys.set(watchedRange.key, [item]);
    else this.#spans.add({ start: watchedRange.start, end: watchedRange.end, members: [item] });
    this.#size += 1;
  }

  /** Removes an item. The last item of its group takes over its position. */
  remove(item: Item): void {
    const { watchedRange, groupPosition } = item;
    const members = this.#membersOf(watchedRange);
    assert(groupPosition !== undefined && members?.[groupPosition] === item, "a watcher is in its index, at its place");
    item.groupPosition = undefined;
    this.#size -= 1;
    const last = members.pop() as Item;
    if (last !== item) {
      members[groupPosition] = last;
      last.groupPosition = groupPosition;
    }
    if (members.length > 0) return;
    if (watchedRange.kind === "key") this.#keys.delete(watchedRange.key);
    else this.#spans.remove(watchedRange);
  }

  /** Calls `visit` with each group that watches `key`. `visit` must not change the index. */
  match(key: string, visit: (members: readonly Item[]) => void): void {
    const members = this.#keys.get(key);
    if (members !== undefined) visit(members);
    if (this.#spans.size === 0) return;
    this.#spans.collect(key, this.#found);
    for (const group of this.#found) visit(group.members);
    this.#found.length = 0;
  }

  /** All items: those of single keys in insertion order, and then those of ranges in key order. */
  members(): Item[] {
    const all = [...this.#keys.values()].flat();
    for (const group of this.#spans.items()) all.push(...group.members);
    return all;
  }

  #membersOf(watchedRange: WatchedRange): Item[] | undefined {
    return watchedRange.kind === "key" ? this.#keys.get(watchedRange.key) : this.#spans.find(watchedRange)?.members;
  }
}
