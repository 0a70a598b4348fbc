import { BoltDatabase, BoltFile, checkPages, type PackedEntries } from "@quorate/bbolt";
import { asDatadirError } from "./datadir-error.js";
import type { BucketEntry, EtcdDatabase } from "./etcd-database.js";
import { type PackableEntries, RecordCursor } from "./packed-records.js";

/** Reads etcd's bbolt file. The file must not be written to meanwhile. */
export class BoltFileDatabase implements EtcdDatabase {
  /** The names of the buckets. */
  readonly names: readonly string[];
  /** The size of the database's pages. The file may be longer. */
  readonly dataBytes: number;
  readonly #path: string;
  readonly #file: BoltFile;
  readonly #database: BoltDatabase;
  #walkedBytes = 0;

  /**
   * @throws DatadirError "datadir/missing", "datadir/not-a-database", "datadir/corrupt",
   * "datadir/io".
   */
  constructor(path: string) {
    this.#path = path;
    try {
      this.#file = BoltFile.open(path);
    } catch (error) {
      throw asDatadirError(error, path);
    }
    try {
      this.#database = new BoltDatabase(this.#file);
      this.names = [...this.#database.root.entries()].map(({ key }) => Buffer.from(key).toString());
      this.dataBytes = this.#database.pages * this.#database.pageBytes;
    } catch (error) {
      this.#file.close();
      throw asDatadirError(error, path);
    }
  }

  /** The fraction of the file that the last call of `entries` has read. Free pages keep it below 1. */
  get fractionRead(): number {
    return Math.min(1, this.#walkedBytes / this.dataBytes);
  }

  entries(bucket: string): PackableEntries {
    return { [Symbol.iterator]: () => this.#entries(bucket), packed: () => this.#packed(bucket) };
  }

  *#entries(bucket: string): Generator<BucketEntry> {
    for (const { bytes, offsets } of this.#packed(bucket)) {
      for (let i = 0; i + 1 < offsets.length; i += 2) {
        yield [bytes.subarray(offsets[i], offsets[i + 1]), bytes.subarray(offsets[i + 1], offsets[i + 2])];
      }
    }
  }

  *#packed(bucket: string): Generator<PackedEntries> {
    this.#walkedBytes = 0;
    try {
      for (const batch of this.#database.bucket(bucket)?.packedEntries() ?? []) {
        this.#walkedBytes += (batch.offsets.at(-1) as number) - (batch.offsets[0] as number);
        yield batch;
      }
    } catch (error) {
      throw asDatadirError(error, this.#path);
    }
  }

  /** Reads all records to find the revision of the last one. @returns 1 if there is none. */
  lastRevision(): number {
    let revision = 1;
    for (const batch of this.#packed("key")) {
      for (const cursor = new RecordCursor(batch); cursor.next();) if (cursor.isRecord) revision = cursor.id.main;
    }
    return revision;
  }

  /** Reads the whole file and verifies its structure. @throws DatadirError "datadir/corrupt". */
  check(): void {
    try {
      checkPages(this.#file);
    } catch (error) {
      throw asDatadirError(error, this.#path);
    }
  }

  close(): void {
    this.#file.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
