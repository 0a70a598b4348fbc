import { crc32c } from "@node-rs/crc32";
import { compactionOf, type EtcdDatabase, parseRecordKey, readMeta } from "./etcd-database.js";
import { keyTextOf } from "./record-key.js";

/**
 * The hash of a store's history as etcd computes it. As in etcd, `compactRevision` is -1 if there was no compaction.
 */
export type HashKv = Readonly<{ hash: number; revision: number; compactRevision: number }>;
/** A revision that cannot be hashed. */
export type HashKvRefusal = Readonly<{ refusal: "compacted" | "future" }>;

const keyBucket = Buffer.from("key");

/**
 * Hashes all records up to a revision. A record at or below the compacted revision counts only if it is still live at
 * that revision, so the live keys are held in memory.
 * @param revision undefined: the last one.
 * @see etcd 3.7.1, HashKV.
 */
export function hashKvOf(database: EtcdDatabase, revision: number | undefined): HashKv | HashKvRefusal {
  const compacted = compactionOf(readMeta(database));
  const compactRevision = compacted ?? -1;
  if (revision !== undefined && revision < compactRevision) return { refusal: "compacted" };
  const upTo = revision ?? Number.POSITIVE_INFINITY;
  const liveRecordIds = compacted === undefined ? new Set<string>() : liveRecords(database, upTo);
  let hash = crc32c(keyBucket);
  let last = Math.max(1, compactRevision);
  for (const [key, value] of database.entries("key")) {
    const recordId = parseRecordKey(key);
    if (recordId === undefined) continue;
    last = Math.max(last, recordId.main);
    if (recordId.main > upTo) break;
    if (recordId.main <= compactRevision) {
      if (liveRecordIds.size > 0 && !liveRecordIds.has(`${recordId.main}/${recordId.sub}`)) continue;
      if (recordId.main === compactRevision && recordId.isDeletion) continue;
    }
    hash = crc32c(value, crc32c(key, hash));
  }
  if (revision !== undefined && revision > last) return { refusal: "future" };
  return { hash, revision: revision ?? last, compactRevision };
}

/** The `main/sub` revisions of the records that are live at a revision. */
function liveRecords(database: EtcdDatabase, upTo: number): Set<string> {
  const newest = new Map<string, string>();
  for (const [key, value] of database.entries("key")) {
    const recordId = parseRecordKey(key);
    if (recordId === undefined) continue;
    if (recordId.main > upTo) break;
    if (recordId.isDeletion) newest.delete(keyTextOf(value));
    else newest.set(keyTextOf(value), `${recordId.main}/${recordId.sub}`);
  }
  return new Set(newest.values());
}
