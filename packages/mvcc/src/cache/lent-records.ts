/** Dead entries are swept when the map reaches this size, or twice its size after the last sweep if that is more. */
const notedMin = 128;

/**
 * Weak references to the large records in responses that are still being sent. Another response can share such a record
 * instead of reading and holding a second copy. The record is freed with the last of these responses.
 */
export class LentRecords {
  readonly #records = new Map<number, WeakRef<Uint8Array>>();
  #notedMax = notedMin;

  /** The record with this row ID, if a response still holds it. */
  find(seq: number): Uint8Array | undefined {
    const record = this.#records.get(seq)?.deref();
    return record === undefined || record.length === 0 ? undefined : record;
  }

  note(seq: number, record: Uint8Array): void {
    this.#records.set(seq, new WeakRef(record));
    if (this.#records.size < this.#notedMax) return;
    for (const noted of this.#records.keys()) if (this.find(noted) === undefined) this.#records.delete(noted);
    this.#notedMax = Math.max(this.#records.size * 2, notedMin);
  }
}
