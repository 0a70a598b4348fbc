import { assert } from "@quorate/common";
import type { KeyRange } from "../record/key-range.js";
import { bytesFromLatin1, latin1FromBytes, spanHas } from "../record/key-range.js";
import { type Interval, IntervalTree } from "./interval-tree.js";

/** An item of a `WatcherIndex`. It can be in only one index at a time. */
export interface Indexed {
  readonly interest: Interest;
  /** Its position in the group of items with the same range, or undefined while it is in no index. */
  place: number | undefined;
}

/** A watched key or range as latin1 strings, which the index can look up directly. */
export type Interest =
  | { readonly kind: "key"; readonly key: string }
  | { readonly kind: "span"; readonly start: string; readonly end: string | undefined };

/** Converts a range to the form that the index uses. */
export function interestOf(range: KeyRange): Interest {
  if (range.kind === "key") return { kind: "key", key: latin1FromBytes(range.key) };
  const end = range.end === undefined ? undefined : latin1FromBytes(range.end);
  return { kind: "span", start: latin1FromBytes(range.start), end };
}

/** The inverse of `interestOf`. */
export function rangeOf(interest: Interest): KeyRange {
  if (interest.kind === "key") return { kind: "key", key: bytesFromLatin1(interest.key) };
  const end = interest.end === undefined ? undefined : bytesFromLatin1(interest.end);
  return { kind: "span", start: bytesFromLatin1(interest.start), end };
}

export function isSameInterest(a: Interest, b: Interest): boolean {
  if (a.kind === "key") return b.kind === "key" && a.key === b.key;
  return b.kind === "span" && a.start === b.start && a.end === b.end;
}

export function isInterested(interest: Interest, key: string): boolean {
  return interest.kind === "key" ? key === interest.key : spanHas(interest, key);
}

type SpanGroup<Item> = Interval & { readonly members: Item[] };

/**
 * Finds the watchers of a key. As in etcd's watcherGroup, single keys are in a hash table and ranges in an interval
 * tree. Watchers with the same range form one group. A lookup does not visit the watchers that do not match.
 */
export class WatcherIndex<Item extends Indexed> {
  readonly #keys = new Map<string, Item[]>();
  readonly #spans = new IntervalTree<SpanGroup<Item>>();
  readonly #found: SpanGroup<Item>[] = [];
  #size = 0;

  get size(): number {
    return this.#size;
  }

  add(item: Item): void {
    assert(item.place === undefined, "a watcher is in one index only");
    const { interest } = item;
    const members = this.#membersOf(interest);
    item.place = members?.length ?? 0;
    // A push onto an empty array would make V8 reserve 17 elements, and most ranges have one watcher.
    if (members !== undefined) members.push(item);
    else if (interest.kind === "key") this.#keys.set(interest.key, [item]);
    else this.#spans.add({ start: interest.start, end: interest.end, members: [item] });
    this.#size += 1;
  }

  /** Removes an item. The last item of its group takes over its position. */
  remove(item: Item): void {
    const { interest, place } = item;
    const members = this.#membersOf(interest);
    assert(place !== undefined && members?.[place] === item, "a watcher is in its index, at its place");
    item.place = undefined;
    this.#size -= 1;
    const last = members.pop() as Item;
    if (last !== item) {
      members[place] = last;
      last.place = place;
    }
    if (members.length > 0) return;
    if (interest.kind === "key") this.#keys.delete(interest.key);
    else this.#spans.remove(interest);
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

  #membersOf(interest: Interest): Item[] | undefined {
    return interest.kind === "key" ? this.#keys.get(interest.key) : this.#spans.find(interest)?.members;
  }
}
