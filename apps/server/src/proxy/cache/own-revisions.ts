/**
 * The most revisions that wait for an earlier one. Beyond this, the missing revision is assumed to be another writer's.
 */
const outOfOrderMax = 1_000;

/** Tracks the latest range of consecutive revisions that were all created by writes through this proxy. */
export class OwnRevisions {
  #from = 0n;
  #to = 0n;
  #outOfOrder = new Set<bigint>();

  /** Records a revision that a write through this proxy has created. Responses may arrive out of order. */
  recordOwnWrite(revision: bigint): void {
    if (revision <= this.#to) return;
    this.#outOfOrder.add(revision);
    this.#catchUp();
    if (this.#outOfOrder.size > outOfOrderMax) this.#outOfOrder = new Set();
  }

  /**
   * Records a revision of the store. One beyond the tracked range may be another writer's, so a new range starts there.
   */
  recordStoreRevision(revision: bigint): void {
    if (revision <= this.#to) return;
    this.#from = revision;
    this.#to = revision;
    this.#catchUp();
  }

  /** Whether all revisions in (`after`, `upTo`] were created through this proxy. */
  areAllOwn(after: bigint, upTo: bigint): boolean {
    return upTo <= after || (after >= this.#from && upTo <= this.#to);
  }

  #catchUp(): void {
    while (this.#outOfOrder.delete(this.#to + 1n)) this.#to += 1n;
  }
}
