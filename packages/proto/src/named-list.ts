/** A read-only map of items by their `name`. The items are created on first access. */
export class NamedList<T extends { readonly name: string }> implements ReadonlyMap<string, T> {
  readonly #make: () => readonly T[];
  #made: ReadonlyMap<string, T> | undefined;

  constructor(make: () => readonly T[]) {
    this.#make = make;
  }

  get size(): number {
    return this.#all.size;
  }

  get(name: string): T | undefined {
    return this.#all.get(name);
  }

  has(name: string): boolean {
    return this.#all.has(name);
  }

  forEach(run: (value: T, name: string, map: ReadonlyMap<string, T>) => void): void {
    for (const [name, value] of this.#all) run(value, name, this);
  }

  keys(): MapIterator<string> {
    return this.#all.keys();
  }

  values(): MapIterator<T> {
    return this.#all.values();
  }

  entries(): MapIterator<[string, T]> {
    return this.#all.entries();
  }

  [Symbol.iterator](): MapIterator<[string, T]> {
    return this.#all[Symbol.iterator]();
  }

  get #all(): ReadonlyMap<string, T> {
    this.#made ??= new Map(this.#make().map((one) => [one.name, one]));
    return this.#made;
  }
}
