import { crc32c } from "@quorate/common/internal/crc32c";
import { compactionOf, type EtcdDatabase, readMeta } from "./etcd-database.js";
import { LiveKeys } from "./live-keys.js";
import { packed, RecordCursor } from "./packed-records.js";

/**
 * The hash of a store's history as etcd computes it. As in etcd, `compactRevision` is -1 if there was no compaction.
 */
export type HashKv = Readonly<{ hash: number; revision: number; compactRevision: number }>;
/** A revision that cannot be hashed. */
export type HashKvRefusal = Readonly<{ refusal: "compacted" | "future" }>;

const keyBucket = Buffer.from("key");

/**
 * Hashes all records up to a revision. A record at or below the compacted revision counts only if it is still live at
 * that revision, so the keys are held in memory.
 * @param revision undefined: the last one.
 * @see etcd 3.7.1, HashKV.
 */
export function hashKvOf(database: EtcdDatabase, revision: number | undefined): HashKv | HashKvRefusal {
  const compacted = compactionOf(readMeta(database));
  const compactRevision = compacted ?? -1;
  if (revision !== undefined && revision < compactRevision) return { refusal: "compacted" };
  const upTo = revision ?? Number.POSITIVE_INFINITY;
  const live = compacted === undefined ? new Float64Array(0) : livePositions(database, upTo);
  let hash = crc32c(keyBucket);
  let last = Math.max(1, compactRevision);
  let [position, nextLive] = [0, 0];
  for (const batch of packed(database.entries("key"))) {
    // Adjacent records that count are hashed with one call.
    let [start, end] = [0, 0];
    for (const cursor = new RecordCursor(batch); last <= upTo && cursor.next(); position++) {
      if (!cursor.isRecord) continue;
      const { main, isDeletion } = cursor.id;
      last = Math.max(last, main);
      if (main > upTo) break;
      if (main <= compactRevision) {
        if (live[nextLive] === position) nextLive++;
        else if (live.length > 0 || (main === compactRevision && isDeletion)) continue;
      }
      if (cursor.start !== end) {
        hash = crc32c(batch.bytes.subarray(start, end), hash);
        start = cursor.start;
      }
      end = cursor.end;
    }
    hash = crc32c(batch.bytes.subarray(start, end), hash);
    if (last > upTo) break;
  }
  if (revision !== undefined && revision > last) return { refusal: "future" };
  return { hash, revision: revision ?? last, compactRevision };
}

/** The ascending positions, among all entries, of the records that are live at a revision. */
function livePositions(database: EtcdDatabase, upTo: number): Float64Array {
  const keys = new LiveKeys();
  let position = 0;
  for (const batch of packed(database.entries("key"))) {
    for (const cursor = new RecordCursor(batch); cursor.next(); position++) {
      if (!cursor.isRecord) continue;
      if (cursor.id.main > upTo) return keys.positions();
      cursor.applyTo(keys, position);
    }
  }
  return keys.positions();
}
