/** Dead entries are swept when the map reaches this size, or twice its size after the last sweep if that is more. */
const sweepThresholdMin = 128;

/**
 * Weak references to the large records in responses that are still being sent. Another response can share such a record
 * instead of reading and holding a second copy. The record is freed with the last of these responses.
 */
export class InFlightRecords {
  readonly #records = new Map<number, WeakRef<Uint8Array>>();
  #sweepThreshold = sweepThresholdMin;

  /** The record with this row ID, if a response still holds it. */
  find(rowId: number): Uint8Array | undefined {
    const record = this.#records.get(rowId)?.deref();
    return record === undefined || record.length === 0 ? undefined : record;
  }

  add(rowId: number, record: Uint8Array): void {
    this.#records.set(rowId, new WeakRef(record));
    if (this.#records.size < this.#sweepThreshold) return;
    for (const knownRowId of this.#records.keys())
      if (this.find(knownRowId) === undefined) this.#records.delete(knownRowId);
    this.#sweepThreshold = Math.max(this.#records.size * 2, sweepThresholdMin);
  }
}
