import { batchRecordBytes, putRecord, recordBytes, recordDataBytesMax, RecordType } from "./format.js";
import type { WalBatch, WalSnapshot } from "./wal.js";
import { WalError } from "./wal-error.js";

/** The size to which a batch buffer shrinks after a burst. */
export const batchBufferBytes = 1 << 20;
/** The size of a new buffer. A lightly loaded log never needs more. */
const initialBytes = 64 << 10;
/** A buffer that has grown over this is dropped after use. */
const keptBytesMax = 8 << 20;

/** Makes memory for a buffer. */
export type AllocateBytes = (length: number) => Uint8Array;

/**
 * Collects the records of one group commit. The caller's bytes are copied only once, into this buffer. Space for the
 * batch header is reserved at the start.
 */
export class BatchBuffer {
  readonly #allocate: AllocateBytes;
  readonly #pendingBytesMax: number;
  #bytes: Uint8Array;
  /** The number of bytes of `#bytes` that the batch fills. */
  #used = batchRecordBytes;
  #entries = 0;

  constructor(options: { pendingBytesMax: number }, allocate: AllocateBytes) {
    this.#allocate = allocate;
    this.#pendingBytesMax = options.pendingBytesMax;
    this.#bytes = allocate(initialBytes);
  }

  /** The underlying memory, of which `[0, used)` is valid. */
  get bytes(): Uint8Array {
    return this.#bytes;
  }

  /** The size of the batch, including its header. */
  get used(): number {
    return this.#used;
  }

  /** The number of log entries in the batch. */
  get entries(): number {
    return this.#entries;
  }

  get isEmpty(): boolean {
    return this.#used === batchRecordBytes;
  }

  /** Whether the buffer has grown so large that `reset` will replace it with a small one. */
  get isOversized(): boolean {
    return this.#bytes.length > keptBytesMax;
  }

  /**
   * Adds the batch's records: its reset (a received snapshot that replaces the log), its entries and its opaque state,
   * such as Raft's hard state. @throws WalError "wal/too-much-pending"; nothing was added then.
   */
  add(batch: WalBatch): void {
    const { reset } = batch;
    // `entry.head` is an optional prefix of an entry's data, which is stored in the same record.
    let needed = this.#used + (batch.state === undefined ? 0 : recordBytes(checkedLength(batch.state)));
    if (reset !== undefined) needed += recordBytes(checkedLength(reset.data));
    for (const entry of batch.entries) needed += recordBytes(checkedLength(entry.data, entry.head?.length));
    this.#reserve(needed);
    let at = this.#used;
    if (reset !== undefined) at = putRecord(this.#bytes, at, RecordType.reset, reset.index, reset.data);
    for (const entry of batch.entries) {
      at = putRecord(this.#bytes, at, RecordType.entry, entry.index, entry.data, entry.head);
    }
    if (batch.state !== undefined) at = putRecord(this.#bytes, at, RecordType.state, 0, batch.state);
    this.#used = at;
    this.#entries += batch.entries.length;
  }

  /** Adds the record of a snapshot. @throws WalError "wal/too-much-pending". */
  addSnapshot(snapshot: WalSnapshot): void {
    this.#reserve(this.#used + recordBytes(checkedLength(snapshot.data)));
    this.#used = putRecord(this.#bytes, this.#used, RecordType.snapshot, snapshot.index, snapshot.data);
  }

  /** Adds the metadata record, with which every segment begins. */
  addMetadata(metadata: Uint8Array): void {
    this.#reserve(this.#used + recordBytes(checkedLength(metadata)));
    this.#used = putRecord(this.#bytes, this.#used, RecordType.metadata, 0, metadata);
  }

  /** Makes the buffer empty for the next batch, and small again after a burst. */
  reset(): void {
    this.#used = batchRecordBytes;
    this.#entries = 0;
    if (this.isOversized) this.#bytes = this.#allocate(batchBufferBytes);
  }

  #reserve(needed: number): void {
    if (needed <= this.#bytes.length) return;
    if (needed > this.#pendingBytesMax) {
      throw new WalError({
        code: "wal/too-much-pending",
        pendingBytes: needed,
        pendingBytesMax: this.#pendingBytesMax,
      });
    }
    const grown = this.#allocate(Math.min(Math.max(needed, this.#bytes.length * 2), this.#pendingBytesMax));
    grown.set(this.#bytes.subarray(0, this.#used));
    this.#bytes = grown;
  }
}

function checkedLength(data: Uint8Array, prefixBytes = 0): number {
  const pendingBytes = prefixBytes + data.length;
  if (pendingBytes < recordDataBytesMax) return pendingBytes;
  throw new WalError({ code: "wal/too-much-pending", pendingBytes, pendingBytesMax: recordDataBytesMax });
}
