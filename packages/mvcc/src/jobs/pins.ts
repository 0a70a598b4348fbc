/** Revisions that readers in progress still need. Physical compaction stays at or below the smallest. */
export class Pins {
  /** A defragmentation is copying the rows. */
  isRewriting = false;
  readonly #pinned = new Map<object, number>();
  readonly #freezes = new Set<{ awaited: () => void }>();
  readonly #holds = new Set<object>();
  #claim: PromiseWithResolvers<void> | undefined;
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
    return this.#freezes.size === 0 && !this.isRewriting;
  }

  /** As `mayRewrite`, for a defragmentation: true when no copy or scrub has the file open. */
  mayReplaceFile(): boolean {
    for (const { awaited } of this.#freezes) awaited();
    if (this.isFileOpen()) this.#claim ??= Promise.withResolvers();
    else this.endClaim();
    return this.#claim === undefined;
  }

  /** The defragmentation no longer waits for the file. */
  endClaim(): void {
    this.#claim?.resolve();
    this.#claim = undefined;
  }

  /** Lets a defragmentation that has waited for the last reader start its job, so that readers in a row cannot starve it. */
  async yieldToClaim(): Promise<void> {
    if (!this.isFileOpen()) await this.#claim?.promise;
  }

  /** True while a copy or a scrub has the file open. */
  isFileOpen(): boolean {
    return this.#freezes.size > 0 || this.#holds.size > 0;
  }

  /** Keeps the file from being replaced, for a reader with a connection of its own. @returns what ends that. */
  holdFile(): () => void {
    const hold = {};
    this.#holds.add(hold);
    return () => {
      if (this.#holds.delete(hold)) this.#released();
    };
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
