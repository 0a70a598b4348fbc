import { BoltDatabase, BoltFile, checkPages } from "@quorate/bbolt";
import { asDatadirError, DatadirError } from "./datadir-error.js";
import type { BucketEntry, EtcdDatabase } from "./etcd-database.js";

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

  *entries(bucket: string): Generator<BucketEntry> {
    this.#walkedBytes = 0;
    try {
      for (const entry of this.#database.bucket(bucket)?.entries() ?? []) {
        if (entry.kind === "value") this.#walkedBytes += entry.key.length + entry.value.length;
        if (entry.kind === "value") yield [entry.key, entry.value];
        else
          throw new DatadirError({ code: "datadir/corrupt", path: this.#path, reason: `a bucket in bucket ${bucket}` });
      }
    } catch (error) {
      throw asDatadirError(error, this.#path);
    }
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
}
