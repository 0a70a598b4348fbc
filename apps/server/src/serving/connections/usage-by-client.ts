/** `largest` examines at most this many clients, starting with those that have held an item the longest. */
const searchedMax = 256;
const none: ReadonlySet<never> = new Set();

/**
 * Groups items, such as connections, by client, oldest first, and sums their bytes. An item's fields must not change
 * while it is in the collection.
 */
export class UsageByClient<Item extends Readonly<{ client: string; bytes: number }>> {
  bytes = 0;
  readonly #byClient = new Map<string, Set<Item>>();

  add(item: Item): void {
    this.#byClient.set(item.client, (this.#byClient.get(item.client) ?? new Set<Item>()).add(item));
    this.bytes += item.bytes;
  }

  delete(item: Item): void {
    const items = this.#byClient.get(item.client);
    if (items?.delete(item) !== true) return;
    if (items.size === 0) this.#byClient.delete(item.client);
    this.bytes -= item.bytes;
  }

  of(client: string): ReadonlySet<Item> {
    return this.#byClient.get(client) ?? none;
  }

  /** The items of the client that has the most. */
  largest(): ReadonlySet<Item> {
    let largest: ReadonlySet<Item> = none;
    let searched = 0;
    for (const items of this.#byClient.values()) {
      if (items.size > largest.size) largest = items;
      if (++searched === searchedMax) break;
    }
    return largest;
  }
}
