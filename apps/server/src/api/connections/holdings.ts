/** A search for the largest holder ends after this many. Those that have held something longest come first. */
const searchedMax = 256;
const none: ReadonlySet<never> = new Set();

/** Items by their holder, each holder's oldest first. An item's fields must not change while it is here. */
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

  /** The items of whoever holds the most. */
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
