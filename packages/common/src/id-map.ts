const slotsMin = 8;
const slotsMax = 8192;
/** A collision enlarges the table while it has fewer slots per entry than this. Callers may skip ids. */
const slotsPerEntry = 4;
const noId = Number.NaN;

/**
 * A map from increasing integer ids to requests in flight. Adding and deleting usually allocate nothing.
 *
 * A `Map` replaces its table after every few deletions. Once it is in V8's old generation its
 * replacements are too, and each discarded table keeps the requests it pointed to alive until the
 * next full collection. Here an id has one slot, which is overwritten in place. Only an entry that
 * is still present when a later id needs its slot moves to a `Map`.
 */
export class IdMap<Value extends NonNullable<unknown>> {
  #ids: number[] = new Array(slotsMin).fill(noId);
  #values: (Value | undefined)[] = new Array(slotsMin).fill(undefined);
  /** The entries that have lost their slot to a later id. */
  #displaced: Map<number, Value> | undefined;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(id: number): Value | undefined {
    const slot = id & (this.#ids.length - 1);
    return this.#ids[slot] === id ? this.#values[slot] : this.#displaced?.get(id);
  }

  has(id: number): boolean {
    return this.get(id) !== undefined;
  }

  set(id: number, value: Value): void {
    this.delete(id);
    const slots = this.#ids.length;
    const isTaken = this.#values[id & (slots - 1)] !== undefined;
    if (isTaken && slots < Math.min(this.#size * slotsPerEntry, slotsMax)) this.#grow();
    this.#insert(id, value);
    this.#size++;
  }

  /** @returns false when the id was not present. */
  delete(id: number): boolean {
    const slot = id & (this.#ids.length - 1);
    if (this.#ids[slot] === id) {
      this.#ids[slot] = noId;
      this.#values[slot] = undefined;
    } else if (this.#displaced?.delete(id) !== true) return false;
    this.#size--;
    return true;
  }

  /** Iterates in order of id. Entries that are added meanwhile, or deleted before they are reached, are skipped. */
  *entries(): Generator<[number, Value]> {
    if (this.#size === 0) return;
    const ids = [...(this.#displaced?.keys() ?? []), ...this.#ids.filter((id) => !Number.isNaN(id))];
    for (const id of ids.sort((one, other) => one - other)) {
      const value = this.get(id);
      if (value !== undefined) yield [id, value];
    }
  }

  *values(): Generator<Value> {
    for (const [, value] of this.entries()) yield value;
  }

  #insert(id: number, value: Value): void {
    const slot = id & (this.#ids.length - 1);
    const occupant = this.#values[slot];
    if (occupant !== undefined) {
      this.#displaced ??= new Map();
      this.#displaced.set(this.#ids[slot] as number, occupant);
    }
    this.#ids[slot] = id;
    this.#values[slot] = value;
  }

  #grow(): void {
    const [ids, values] = [this.#ids, this.#values];
    this.#ids = new Array(2 * ids.length).fill(noId);
    this.#values = new Array(2 * ids.length).fill(undefined);
    for (const [slot, value] of values.entries()) if (value !== undefined) this.#insert(ids[slot] as number, value);
  }
}
