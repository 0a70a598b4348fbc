/** Records that are noted before those are dropped that are no more; later twice as many as were left. */
const notedMin = 128;

/**
 * Large records in answers that are on their way: another answer takes the same memory instead of reading and holding them once more.
 * They are gone when the last of these answers has been sent, so this keeps nothing alive.
 */
export class LentRecords {
  readonly #records = new Map<number, WeakRef<Uint8Array>>();
  #notedMax = notedMin;

  /** The record in a place of the history, while an answer has it. */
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
