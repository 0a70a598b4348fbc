/** Revisions that readers in progress still need. Physical compaction stays at or below the smallest. */
export class Pins {
  readonly #pinned = new Map<object, number>();
  readonly #freezes = new Set<{ awaited: () => void }>();
  readonly #released: () => void;

  /** @param released runs when a pin went. */
  constructor(released: () => void) {
    this.#released = released;
  }

  /** True when rows that only revisions below `revision` can see may go. */
  allow(revision: number): boolean {
    for (const pinned of this.#pinned.values()) if (pinned < revision) return false;
    return true;
  }

  /** For work that is about to remove or rewrite rows of the history. False: it has to wait, and the copies are told. */
  mayRewrite(): boolean {
    for (const { awaited } of this.#freezes) awaited();
    return this.#freezes.size === 0;
  }

  /**
   * Keeps all rows as they are, for a copy.
   * @param awaited is called whenever other work has to wait for that.
   * @returns what ends it.
   */
  freeze(awaited: () => void = () => {}): () => void {
    const freeze = { awaited };
    this.#freezes.add(freeze);
    return () => {
      if (this.#freezes.delete(freeze)) this.#released();
    };
  }

  /** @returns what releases the pin; calling it again does nothing. */
  add(revision: number): () => void {
    const token = {};
    this.#pinned.set(token, revision);
    return () => {
      if (this.#pinned.delete(token)) this.#released();
    };
  }
}
