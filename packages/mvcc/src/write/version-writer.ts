import { assert, type Revision } from "@quorate/common";
import type { ByteSlab } from "@quorate/common/internal";
import { type HeadLayer, HeadVersion } from "../head/head-layer.js";
import type { KeyPut } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import type { ReadView } from "../read/read-view.js";
import { type LongRecord, mayStay } from "../record/long-record.js";
import {
  encodeLongRecord,
  type FoundKey,
  keyFieldBytes,
  recordBytesOf,
  type RecordNumbers,
  recordValue,
  writeKey,
  writeRecord,
} from "../record/record.js";
import type { RecordMemory } from "../record/record-memory.js";
import { runHeadBytes, writeRunHead } from "../record/run.js";

/**
 * The parts of the store that a `VersionWriter` uses: memory for records, and the position after the last transaction.
 */
export interface VersionHost {
  readonly view: Pick<ReadView, "recordOf">;
  readonly memory: RecordMemory;
  /** Memory for the fields before and after a long value. */
  readonly slab: ByteSlab;
  readonly revision: Revision;
  /** The last row ID that was assigned. */
  readonly lastSeq: number;
}

/**
 * Assigns revisions and row IDs to the changes of one transaction, and encodes their records. The caller appends them
 * to a memtable.
 */
export class VersionWriter {
  /** The revision of the next change. */
  revision: Revision;
  /** The `seq` of the last change. */
  seq: number;
  readonly #host: VersionHost;
  #sub = 0;

  constructor(host: VersionHost) {
    this.#host = host;
    this.revision = (host.revision + 1) as Revision;
    this.seq = host.lastSeq;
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
  put(layer: HeadLayer, put: KeyPut, found: FoundKey | undefined): HeadVersion {
    assert(put.key.length > 0, "no key is empty");
    if (found === undefined && (put.value === "keep" || put.lease === "keep")) {
      throw new MvccError({ code: "mvcc/key-not-found" });
    }
    const { key } = put;
    const { memory, slab, view } = this.#host;
    const value = put.value === "keep" ? recordValue(view.recordOf(found as FoundKey)) : put.value;
    const lease = put.lease === "keep" ? found?.lease : put.lease;
    const createRevision = found === undefined ? this.revision : found.createRevision;
    const version = found === undefined ? 1 : found.version + 1;
    const numbers = { createRevision, modRevision: this.revision, version, lease };
    const previousSeq = found === undefined ? 0 : found.seq;
    if (mayStay(value)) {
      const { front, long } = encodeLongRecord(slab, key, value, numbers);
      return this.#version(layer, front, 0, front.length, numbers, previousSeq, long);
    }
    const length = recordBytesOf(key, value, numbers);
    const start = memory.reserve(length);
    writeRecord(memory.bytes, start, key, value, numbers);
    return this.#placed(layer, start, start + length, numbers, previousSeq);
  }

  /** @param key as bytes, or as a latin1 string. */
  delete(
    layer: HeadLayer,
    key: Uint8Array | string,
    found: Readonly<{ seq: number; createRevision: number }>,
  ): HeadVersion {
    const { memory } = this.#host;
    const start = memory.reserve(keyFieldBytes(key));
    const end = writeKey(memory.bytes, start, key);
    const createRevision = found.createRevision as Revision;
    const numbers = { createRevision, modRevision: this.revision, version: 0, lease: undefined };
    return this.#placed(layer, start, end, numbers, found.seq);
  }

  /** Creates the version for a record in `RecordMemory`, and fills in the change header before the record. */
  #placed(layer: HeadLayer, start: number, end: number, numbers: RecordNumbers, previousSeq: number): HeadVersion {
    const { memory } = this.#host;
    const version = this.#version(layer, memory.bytes, start, end, numbers, previousSeq, undefined);
    writeRunHead(memory.view, start - runHeadBytes, end - start, version);
    return version;
  }

  #version(
    layer: HeadLayer,
    memory: Uint8Array,
    start: number,
    end: number,
    numbers: RecordNumbers,
    previousSeq: number,
    long: LongRecord | undefined,
  ): HeadVersion {
    const { createRevision, modRevision, version, lease } = numbers;
    const [sub, seq] = [this.#sub++, ++this.seq];
    return new HeadVersion(
      layer,
      memory,
      start,
      end,
      modRevision,
      sub,
      seq,
      previousSeq,
      createRevision,
      version,
      lease,
      long,
    );
  }
}
