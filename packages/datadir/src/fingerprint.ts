import { createHash } from "node:crypto";
import type { StoredRecord } from "@quorate/mvcc";
import {
  compactionOf,
  type EtcdDatabase,
  readMeta,
  recordKeyBytes,
  uint64Bytes,
  writeRecordKey,
  writeUint64,
} from "./etcd-database.js";
import { packed, RecordCursor } from "./packed-records.js";
import { sideTablesWhere } from "./side-tables.js";

/** Identifies the content of a restored database, whichever tool and file format it came from. */
export type Fingerprint = Readonly<{ digest: string; revision: number }>;

// Side tables are the buckets other than `key`. Both lists are hashed, but only the first makes a database non-empty.
const dataTables = sideTablesWhere(({ digest }) => digest === "data");
const settingsTables = sideTablesWhere(({ digest }) => digest === "settings");
const digestCharacters = 32;
const bufferBytes = 65_536;
const lengthBytes = 8;

/** Reads the whole database. @returns undefined when it holds nothing, like that of a new cluster. */
export function fingerprintOf(database: EtcdDatabase): Fingerprint | undefined {
  const hash = new FingerprintHash(compactionOf(readMeta(database)));
  for (const batch of packed(database.entries("key"))) {
    for (const cursor = new RecordCursor(batch); cursor.next();) {
      const { main, sub, isDeletion } = cursor.id;
      if (cursor.isRecord) hash.addRecord({ main, sub, isDeletion, record: cursor.record() });
      else hash.addEntry(batch.bytes.subarray(cursor.start, cursor.valueStart), cursor.record());
    }
  }
  return hash.finish(database);
}

/**
 * Computes a fingerprint from records as they pass. It hashes the compacted revision, and then each bucket's name, keys
 * and values. Each key and value follows its length.
 */
export class FingerprintHash {
  readonly #hash = createHash("sha256");
  readonly #compacted: number | undefined;
  /** Collects short parts, because a call of the hash costs more than hashing one. */
  readonly #buffer = Buffer.allocUnsafeSlow(bufferBytes);
  #end = 0;
  #revision: number;
  #isEmpty = true;

  constructor(compactedRevision: number | undefined) {
    this.#compacted = compactedRevision;
    this.#revision = compactedRevision ?? 1;
    this.#hash.update(uint64Bytes(compactedRevision ?? 0)).update("key");
  }

  addRecord(stored: StoredRecord): void {
    const keyBytes = recordKeyBytes(stored);
    this.#addLength(keyBytes);
    writeRecordKey(this.#buffer, this.#end, stored);
    this.#end += keyBytes;
    this.#add(stored.record);
    this.#revision = Math.max(this.#revision, stored.main);
    this.#isEmpty = false;
  }

  addEntry(key: Uint8Array, value: Uint8Array): void {
    this.#add(key);
    this.#add(value);
    this.#isEmpty = false;
  }

  /**
   * Adds the side tables of the database whose records have been added.
   * @returns undefined if it is empty, or has another compacted revision than the hash began with.
   */
  finish(database: EtcdDatabase): Fingerprint | undefined {
    if (compactionOf(readMeta(database)) !== this.#compacted) return undefined;
    for (const table of dataTables) this.#addTable(database, table);
    if (this.#isEmpty && this.#revision === 1) return undefined;
    for (const table of settingsTables) this.#addTable(database, table);
    this.#flush();
    return { digest: this.#hash.digest("hex").slice(0, digestCharacters), revision: this.#revision };
  }

  #addTable(database: EtcdDatabase, table: string): void {
    this.#flush();
    this.#hash.update(table);
    for (const [key, value] of database.entries(table)) this.addEntry(key, value);
  }

  #add(part: Uint8Array): void {
    this.#addLength(part.length);
    if (this.#end + part.length <= bufferBytes) {
      this.#buffer.set(part, this.#end);
      this.#end += part.length;
    } else {
      this.#flush();
      this.#hash.update(part);
    }
  }

  /** Leaves space for a part of this length, unless it is longer than the buffer. */
  #addLength(length: number): void {
    if (this.#end + lengthBytes + length > bufferBytes) this.#flush();
    writeUint64(this.#buffer, this.#end, length);
    this.#end += lengthBytes;
  }

  #flush(): void {
    this.#hash.update(this.#buffer.subarray(0, this.#end));
    this.#end = 0;
  }
}
