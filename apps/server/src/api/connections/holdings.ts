/** `largest` examines at most this many clients, starting with those that have held an item the longest. */
const searchedMax = 256;
const none: ReadonlySet<never> = new Set();

/**
 * Groups items by client, oldest first, and sums their bytes. An item's fields must not change while it is a member.
 */
export class Holdings<Item extends Readonly<{ holder: string; bytes: number }>> {
  bytes = 0;
  readonly #byHolder = new Map<string, Set<Item>>();

  add(item: Item): void {
    this.#byHolder.set(item.holder, (this.#byHolder.get(item.holder) ?? new Set<Item>()).add(item));
    this.bytes += item.bytes;
  }

  delete(item: Item): void {
    const items = this.#byHolder.get(item.holder);
    if (items?.delete(item) !== true) return;
    if (items.size === 0) this.#byHolder.delete(item.holder);
    this.bytes -= item.bytes;
  }

  of(holder: string): ReadonlySet<Item> {
    return this.#byHolder.get(holder) ?? none;
  }

  /** The items of the client that has the most. */
  largest(): ReadonlySet<Item> {
    let largest: ReadonlySet<Item> = none;
    let searched = 0;
    for (const items of this.#byHolder.values()) {
      if (items.size > largest.size) largest = items;
      if (++searched === searchedMax) break;
    }
    return largest;
  }
}
