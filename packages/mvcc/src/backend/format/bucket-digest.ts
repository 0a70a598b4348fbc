// Detects a lost write to the side tables, which hold leases, members and users as etcd's buckets do. Row checksums
// cannot, because the page then holds older rows with valid checksums. The sum of those checksums, the digest, is
// therefore committed in `meta`, together with the applied index. An older release advances the applied index without
// the sum, which invalidates the sum.
import type { Connection } from "./schema.js";

export const digestNames = { sum: "bucket_digest", index: "bucket_digest_index" } as const;

/**
 * The side tables that only log entries change. The tools of older releases edit others without an entry.
 * This list is part of the file format: a release with another one would take the stored sum for corruption.
 */
const digested = ["alarm", "auth", "authRoles", "authUsers", "lease", "members", "members_removed"];

/** @param checksum negative for a row that is removed. */
export function addToDigest(digest: number, bucket: string, checksum: number): number {
  return digested.includes(bucket) ? (digest + checksum) >>> 0 : digest;
}

export function storedDigest(meta: ReadonlyMap<string, number>, appliedIndex: number): number | undefined {
  return meta.get(digestNames.index) === appliedIndex ? meta.get(digestNames.sum) : undefined;
}

export function computeDigest(db: Connection): number {
  let digest = 0;
  for (const row of db.prepare("SELECT name, checksum FROM bucket").raw().iterate()) {
    digest = addToDigest(digest, ...(row as [string, number]));
  }
  return digest;
}
