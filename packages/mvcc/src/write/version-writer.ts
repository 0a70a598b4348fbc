import { assert, type Revision } from "@quorate/common";
import type { ByteSlab } from "@quorate/common/internal";
import { type Memtable, BufferedVersion } from "../write-buffer/memtable.js";
import type { KeyPut } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import type { ReadView } from "../read/read-view.js";
import { type LongRecord, canReferenceValue } from "../record/long-record.js";
import {
  encodeLongRecord,
  type KeyState,
  keyFieldBytes,
  recordBytesOf,
  type RecordMetadata,
  recordValue,
  writeKey,
  writeRecord,
} from "../record/record.js";
import type { RecordArena } from "../record/record-arena.js";
import { changeHeaderBytes, writeChangeHeader } from "../record/flush-batch.js";

/**
 * The parts of the store that a `VersionWriter` uses: memory for records, and the position after the last transaction.
 */
export interface VersionHost {
  readonly view: Pick<ReadView, "recordOf">;
  readonly memory: RecordArena;
  /** Memory for the fields before and after a long value. */
  readonly slab: ByteSlab;
  readonly revision: Revision;
  /** The last row ID that was assigned. */
  readonly lastRowId: number;
}

/**
 * Assigns revisions and row IDs, which number all changes of the history, to the changes of one transaction, and
 * encodes their records. The caller appends them to a memtable.
 */
export class VersionWriter {
  /** The revision of the next change. */
  revision: Revision;
  /** The `rowId` of the last change. */
  rowId: number;
  readonly #host: VersionHost;
  /** The index of the next change within its revision: etcd's sub revision. */
  #sub = 0;

  constructor(host: VersionHost) {
    this.#host = host;
    this.revision = (host.revision + 1) as Revision;
    this.rowId = host.lastRowId;
  }

  /** True when a key was changed at the present revision. */
  get hasChanges(): boolean {
    return this.#sub > 0;
  }

  /** The store's revision after the changes so far. */
  get lastRevision(): Revision {
    return (this.hasChanges ? this.revision : this.revision - 1) as Revision;
  }

  nextRevision(): void {
    if (!this.hasChanges) return;
    this.revision = (this.revision + 1) as Revision;
    this.#sub = 0;
  }

  /**
   * @param found the key's current state, or undefined if it does not exist.
   * @throws MvccError "mvcc/key-not-found".
   */
  put(memtable: Memtable, put: KeyPut, found: KeyState | undefined): BufferedVersion {
    assert(put.key.length > 0, "no key is empty");
    if (found === undefined && (put.value === "keep" || put.lease === "keep")) {
      throw new MvccError({ code: "mvcc/key-not-found" });
    }
    const { key } = put;
    const { memory, slab, view } = this.#host;
    const value = put.value === "keep" ? recordValue(view.recordOf(found as KeyState)) : put.value;
    const lease = put.lease === "keep" ? found?.lease : put.lease;
    const createRevision = found === undefined ? this.revision : found.createRevision;
    const version = found === undefined ? 1 : found.version + 1;
    const numbers = { createRevision, modRevision: this.revision, version, lease };
    const previousRowId = found === undefined ? 0 : found.rowId;
    if (canReferenceValue(value)) {
      const { prefix, longRecord } = encodeLongRecord(slab, key, value, numbers);
      return this.#createVersion(memtable, prefix, 0, prefix.length, numbers, previousRowId, longRecord);
    }
    const length = recordBytesOf(key, value, numbers);
    const start = memory.reserve(length);
    writeRecord(memory.bytes, start, key, value, numbers);
    return this.#versionInArena(memtable, start, start + length, numbers, previousRowId);
  }

  /** @param key as bytes, or as a latin1 string. */
  delete(
    memtable: Memtable,
    key: Uint8Array | string,
    found: Readonly<{ rowId: number; createRevision: number }>,
  ): BufferedVersion {
    const { memory } = this.#host;
    const start = memory.reserve(keyFieldBytes(key));
    const end = writeKey(memory.bytes, start, key);
    const createRevision = found.createRevision as Revision;
    const numbers = { createRevision, modRevision: this.revision, version: 0, lease: undefined };
    return this.#versionInArena(memtable, start, end, numbers, found.rowId);
  }

  /** Creates the version for a record in `RecordArena`, and fills in the change header before the record. */
  #versionInArena(
    memtable: Memtable,
    start: number,
    end: number,
    numbers: RecordMetadata,
    previousRowId: number,
  ): BufferedVersion {
    const { memory } = this.#host;
    const version = this.#createVersion(memtable, memory.bytes, start, end, numbers, previousRowId, undefined);
    writeChangeHeader(memory.view, start - changeHeaderBytes, end - start, version);
    return version;
  }

  #createVersion(
    memtable: Memtable,
    memory: Uint8Array,
    start: number,
    end: number,
    numbers: RecordMetadata,
    previousRowId: number,
    longRecord: LongRecord | undefined,
  ): BufferedVersion {
    const { createRevision, modRevision, version, lease } = numbers;
    const [sub, rowId] = [this.#sub++, ++this.rowId];
    return new BufferedVersion(
      memtable,
      memory,
      start,
      end,
      modRevision,
      sub,
      rowId,
      previousRowId,
      createRevision,
      version,
      lease,
      longRecord,
    );
  }
}
