import { randomInt } from "node:crypto";
import type { LeaseId, Revision } from "@quorate/common";
import type { Statement } from "better-sqlite3";
import type { Connection } from "../backend/format/schema.js";
import type { IndexedChanges } from "../backend/write/change-writer.js";
import { KeyList } from "../backend/write/sorted-keys.js";
import type { BackendWriter } from "../backend/write/writer.js";
import { kindOf } from "../record/flush-batch.js";
import { keyEndOf, keyOf, keyStartOf } from "../record/record.js";
import type { RecordNumbers } from "./check-record.js";

/** The offsets in the row of a change. A lease of 0 is stored as none. */
const field = { main: 0, createRevision: 8, version: 16, lease: 24, supersedes: 32 } as const;
const rowBytes = 33;
/** The memory of a change besides two copies of its key: its row, its slots, and its share of the sort. */
const changeBytes = 80;
const filterShare = 1 / 16;

/**
 * Collects the keys and numbers of the records that `DatabaseBuilder` adds, and indexes as many of them at once as
 * fit into its memory. Keys come in any order, so each such pass rewrites most pages of the index.
 */
export class PendingKeys implements IndexedChanges {
  readonly #writer: BackendWriter;
  readonly #latest: Statement;
  readonly #bytesMax: number;
  readonly #keys = new KeyList();
  readonly #rows: DataView;
  /** A hash table that is at most half full. A slot has the index of a key's last change, plus one. */
  readonly #slots: Int32Array;
  /** A Bloom filter of the keys in the index, with one hash. It spares most other keys a lookup there. */
  readonly #filter: Uint8Array;
  /** It is random, so that nobody can choose keys that collide. No result depends on it. */
  readonly #seed = randomInt(2 ** 31);
  #firstRowId: number;
  #count = 0;
  /** How many of the changes are in `#slots`. None is, as long as all are the first versions of their keys. */
  #hashed = 0;
  /** The offset of the row to which `moveTo` has moved. */
  #at = 0;

  constructor(db: Connection, writer: BackendWriter, bytesMax: number) {
    const changesMax = Math.max(1, Math.ceil(bytesMax / changeBytes));
    this.#writer = writer;
    this.#latest = db.prepare("SELECT seq FROM latest WHERE key = ?").pluck();
    this.#bytesMax = bytesMax;
    this.#rows = new DataView(new ArrayBuffer(changesMax * rowBytes));
    this.#slots = new Int32Array(2 * changesMax);
    this.#filter = new Uint8Array(Math.max(1, Math.ceil(bytesMax * filterShare)));
    this.#firstRowId = writer.state.lastRowId + 1;
    // The keys that a database already has are not known.
    if (this.#firstRowId > 1) this.#filter.fill(0xff);
  }

  /** Adds the change of the next row. @returns the row that it supersedes, or 0. */
  add(record: Uint8Array, main: number, { createRevision, version, lease }: RecordNumbers): number {
    if (this.#count * changeBytes + 2 * this.#keys.bytes >= this.#bytesMax) this.write();
    const [rows, at] = [this.#rows, this.#count++ * rowBytes];
    this.#keys.add(record, keyStartOf(record), keyEndOf(record));
    const previousRowId = version === 1 && this.#hashed === 0 ? 0 : this.#findSuperseded(record, version);
    rows.setFloat64(at + field.main, main, true);
    rows.setFloat64(at + field.createRevision, createRevision, true);
    rows.setFloat64(at + field.version, version, true);
    rows.setBigInt64(at + field.lease, lease ?? 0n, true);
    rows.setUint8(at + field.supersedes, previousRowId === 0 ? 0 : 1);
    return previousRowId;
  }

  /** Indexes the changes so far. */
  write(): void {
    if (this.#count === 0) return;
    this.#writer.flushKeys(this, this.#keys.sorted(), this.#firstRowId);
    this.#fillFilter();
    this.#firstRowId += this.#count;
    this.#count = 0;
    this.#keys.clear();
    if (this.#hashed > 0) this.#slots.fill(0);
    this.#hashed = 0;
  }

  moveTo(index: number): void {
    this.#at = index * rowBytes;
  }

  get kind(): number {
    return kindOf(this.#rows.getFloat64(this.#at + field.version, true));
  }

  get main(): number {
    return this.#rows.getFloat64(this.#at + field.main, true);
  }

  get supersedes(): boolean {
    return this.#rows.getUint8(this.#at + field.supersedes) === 1;
  }

  metadata(): RecordNumbers {
    const [rows, at] = [this.#rows, this.#at];
    const lease = rows.getBigInt64(at + field.lease, true);
    return {
      createRevision: rows.getFloat64(at + field.createRevision, true) as Revision,
      version: rows.getFloat64(at + field.version, true),
      lease: lease === 0n ? undefined : (lease as LeaseId),
    };
  }

  /** @returns the row of the put that the last change supersedes, or 0. */
  #findSuperseded(record: Uint8Array, version: number): number {
    let before = -1;
    while (this.#hashed < this.#count) before = this.#putInSlot(this.#hashed++);
    if (before >= 0) {
      const isDeleted = this.#rows.getFloat64(before * rowBytes + field.version, true) === 0;
      return isDeleted ? 0 : this.#firstRowId + before;
    }
    if (version === 1) return 0;
    const bit = this.#filterBitOf(this.#count - 1);
    if (((this.#filter[bit >>> 3] as number) & (1 << (bit & 7))) === 0) return 0;
    return (this.#latest.get(keyOf(record)) as number | undefined) ?? 0;
  }

  /** @returns the index of the change of the same key that the slot had, or -1. */
  #putInSlot(index: number): number {
    const slots = this.#slots;
    let slot = (this.#keys.hashAt(index, this.#seed) >>> 1) % slots.length;
    while (slots[slot] !== 0 && !this.#keys.areEqual((slots[slot] as number) - 1, index)) {
      slot = (slot + 1) % slots.length;
    }
    const before = (slots[slot] as number) - 1;
    slots[slot] = index + 1;
    return before;
  }

  #fillFilter(): void {
    for (let index = 0; index < this.#count; index++) {
      const bit = this.#filterBitOf(index);
      this.#filter[bit >>> 3] = (this.#filter[bit >>> 3] as number) | (1 << (bit & 7));
    }
  }

  #filterBitOf(index: number): number {
    return (this.#keys.hashAt(index, this.#seed) >>> 1) % (8 * this.#filter.length);
  }
}
