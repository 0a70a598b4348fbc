import { statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { MemberId } from "@quorate/common";
import { inheritOwner } from "@quorate/common/internal";
import { membershipOf } from "../build-database.js";
import { type BucketEntry, type EtcdDatabase, parseRecordKey, readMeta } from "../etcd-database.js";
import { v2StoreJson } from "./v2-store-json.js";
import { clusterVersionOf, minorOf } from "../etcd-version.js";
import { viewForEtcd } from "../etcd-view.js";
import { memberFromEtcdJson, memberToEtcdJson } from "../member-json.js";
import { QuorateDatabase } from "../quorate-database.js";
import { writeEtcdFile } from "../write-etcd-file.js";
import { checkFreeSpace } from "./free-space.js";

/** A copy of Quorate's database that is to go to an etcd member. */
export type QuorateSnapshot = Readonly<{
  from: string;
  /** Must not exist. */
  to: string;
  /** The receiver's release, such as `3.4.23`, if it is known. */
  release: string | undefined;
  /**
   * Learners that the other etcd members list as voters. The receiver must list them as voters too, so that it accepts
   * and rejects the same membership changes, such as a promotion.
   */
  mislistedLearners?: readonly MemberId[];
}>;

/** etcd's file is at most this much larger: a record that fills half a page takes a whole one. */
const growthMax = 2;
const usualGrowth = 1.3;

/** By minor version, the first patch release whose compaction keeps a deletion at its own revision. */
const keepsLastDeletionFrom: Readonly<Record<number, number>> = { 4: 34, 5: 16 };

/**
 * Writes the file of a snapshot as an etcd leader of the cluster's version would send it.
 * @returns the JSON of the v2 store, which goes into the snapshot's message.
 * @throws DatadirError, MvccError, the system's error. The caller removes the file.
 */
export function snapshotToEtcd({ from, to, release, mislistedLearners = [] }: QuorateSnapshot): Uint8Array {
  const { size } = statSync(from);
  checkFreeSpace(dirname(to), size * growthMax, () => size * usualGrowth);
  using database = new QuorateDatabase(from);
  const clusterVersion = clusterVersionOf(database);
  const clusterMinor = minorOf(clusterVersion) ?? minorOf(release) ?? 4;
  const minor = Math.min(clusterMinor, minorOf(release) ?? clusterMinor);
  writeFileSync(to, "", { flag: "wx", mode: 0o600 });
  inheritOwner(to);
  const listed = listingAsVoters(database, mislistedLearners);
  writeEtcdFile(viewFor(listed, minor, keepsLastDeletion(release ?? `3.${minor}.0`)), to);
  return v2StoreJson({ ...membershipOf(listed, from), clusterVersion });
}

/** A view of the database whose member records show the learners `ids` as voters. */
function listingAsVoters(database: EtcdDatabase, ids: readonly MemberId[]): EtcdDatabase {
  const asListed = ([key, value]: BucketEntry): BucketEntry => {
    const id = ids.find((one) => one.toString(16) === Buffer.from(key).toString());
    if (id === undefined) return [key, value];
    const member = memberFromEtcdJson(id, Buffer.from(value).toString());
    return [key, Buffer.from(memberToEtcdJson({ ...member, isLearner: false }))];
  };
  return {
    names: database.names,
    entries: (bucket) =>
      bucket === "members" ? [...database.entries(bucket)].map(asListed) : database.entries(bucket),
  };
}

function keepsLastDeletion(release: string): boolean {
  return Number.parseInt(release.split(".")[2] ?? "0", 10) >= (keepsLastDeletionFrom[minorOf(release) ?? 4] ?? 0);
}

/** @param keepsDeletion whether the receiver's compaction keeps a deletion at the compacted revision itself. */
function viewFor(database: EtcdDatabase, minor: number, keepsDeletion: boolean): EtcdDatabase {
  const { scheduledCompaction, finishedCompaction } = readMeta(database);
  // `dropped` is the revision whose deletions are left out of the view. They stay after an unfinished compaction, which
  // may have left records that they hide. etcd completes that compaction itself.
  const dropped = !keepsDeletion && scheduledCompaction === finishedCompaction ? finishedCompaction : undefined;
  const view = viewForEtcd(database, minor);
  return {
    names: database.names,
    *entries(bucket) {
      for (const entry of view.entries(bucket)) {
        if (bucket !== "key" || !isDeletionAt(entry[0], dropped)) yield entry;
      }
    },
  };
}

function isDeletionAt(key: Uint8Array, revision: number | undefined): boolean {
  if (revision === undefined) return false;
  const recordId = parseRecordKey(key);
  return recordId?.isDeletion === true && recordId.main === revision;
}
