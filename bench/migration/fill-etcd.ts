import { randomBytes } from "node:crypto";
import { renameSync, writeFileSync } from "node:fs";
import { type BucketEntry, openDatabaseFile, writeEtcdFile } from "@quorate/datadir";
import { KeyValue } from "@quorate/proto";

/** Of a record in etcd's file, besides its value. */
const overheadBytes = 90;

/**
 * Appends the same keys to the databases of stopped etcd members, which takes seconds where puts
 * would take minutes. Keys are not in the order of their revisions.
 * @returns their number.
 */
export function fillEtcdFiles(paths: readonly string[], size: Readonly<{ bytes: number; valueBytes: number }>): number {
  const keys = Math.ceil(size.bytes / (size.valueBytes + overheadBytes));
  const value = randomBytes(size.valueBytes);
  function* records(earlier: Iterable<BucketEntry>): Generator<BucketEntry> {
    let revision = 1n;
    for (const entry of earlier) {
      revision = Buffer.from(entry[0]).readBigUInt64BE();
      yield entry;
    }
    for (let number = 0; number < keys; number++) {
      const place = Buffer.alloc(17);
      place.writeBigUInt64BE(++revision);
      place.write("_", 8);
      const key = Buffer.from(
        `/registry/objects/${(Math.imul(number, 0x9e3779b1) >>> 0).toString(16).padStart(8, "0")}`,
      );
      yield [place, KeyValue.encode({ key, value, createRevision: revision, modRevision: revision, version: 1n })];
    }
  }
  for (const path of paths) {
    const old = openDatabaseFile(path);
    const entries = (bucket: string) => (bucket === "key" ? records(old.entries(bucket)) : old.entries(bucket));
    writeFileSync(`${path}.filled`, "", { mode: 0o600 });
    writeEtcdFile({ names: old.names, entries }, `${path}.filled`);
    old.close();
    renameSync(`${path}.filled`, path);
  }
  return keys;
}
