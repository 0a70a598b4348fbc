import { BoltFile, BoltWriter, type PackedEntries } from "@quorate/bbolt";
import type { EtcdDatabase } from "./etcd-database.js";
import { packed } from "./packed-records.js";

/**
 * Writes a database as etcd keeps it, a bbolt file, in bounded memory.
 * @param path names a file that is empty.
 */
export function writeEtcdFile(database: EtcdDatabase, path: string): void {
  const file = BoltFile.fill(path);
  try {
    writeBuckets(database, new BoltWriter(file));
  } finally {
    file.close();
  }
}

/**
 * Writes all buckets of the database with a new `writer`, and finishes the file.
 * @param records replaces the database's own entries of the bucket `key`.
 */
export function writeBuckets(
  database: EtcdDatabase,
  writer: BoltWriter,
  records?: Iterable<PackedEntries>,
): { bytes: number } {
  for (const name of database.names) {
    writer.beginBucket(name);
    for (const batch of (name === "key" && records) || packed(database.entries(name))) writer.putPacked(batch);
    writer.endBucket();
  }
  return writer.finish();
}
