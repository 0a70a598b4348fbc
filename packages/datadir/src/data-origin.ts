import { createHash } from "node:crypto";
import type { PackedEntries } from "@quorate/bbolt";
import type { MemberId } from "@quorate/common";
import { compactionOf, type EtcdDatabase, readMeta, uint64Bytes, writeUint64 } from "./etcd-database.js";
import { memberFilesOf } from "./member-files/member-files.js";
import { packed, RecordCursor } from "./packed-records.js";
import { sideTablesWhere } from "./side-tables.js";

/** Identifies the content of a restored database, whichever tool and file format it came from. */
export type Fingerprint = Readonly<{ digest: string; revision: number }>;

/**
 * The origin is what a member records about data that came from a restore or an import, and not through its cluster's
 * log. A cluster that was bootstrapped empty has no such record.
 */
export type DataOrigin = Readonly<{
  /** The snapshot that was restored. Absent if the data was imported from an etcd member that had run. */
  snapshot?: Fingerprint | undefined;
  /** The applied index of the restored database. */
  restoredIndex?: number | undefined;
  /** Tells apart clusters that were restored from the same snapshot. Absent until the first request is applied. */
  generation?: string | undefined;
  /** The cluster has had a member that records no origin: etcd, or an early release. */
  isMixed?: boolean | undefined;
  /** The members whose data is still to be compared with this member's. Absent until a quorum has the same data. */
  unverified?: readonly MemberId[] | undefined;
}>;

// Side tables are the buckets other than `key`. Both lists are hashed, but only the first makes a database non-empty.
const dataBuckets = ["key", ...sideTablesWhere(({ digest }) => digest === "data")];
const settingsBuckets = sideTablesWhere(({ digest }) => digest === "settings");
const digestCharacters = 32;

/** Reads the whole database. @returns undefined when it holds nothing, like that of a new cluster. */
export function fingerprintOf(database: EtcdDatabase): Fingerprint | undefined {
  const hash = createHash("sha256");
  const compacted = compactionOf(readMeta(database)) ?? 0;
  let revision = Math.max(1, compacted);
  let isEmpty = true;
  hash.update(uint64Bytes(compacted));
  for (const bucket of [...dataBuckets, ...settingsBuckets]) {
    const isData = dataBuckets.includes(bucket);
    hash.update(bucket);
    for (const batch of packed(database.entries(bucket))) {
      hash.update(withLengths(batch));
      if (isData && batch.offsets.length > 1) isEmpty = false;
      if (bucket !== "key") continue;
      for (const cursor = new RecordCursor(batch); cursor.next();) {
        if (cursor.isRecord) revision = Math.max(revision, cursor.id.main);
      }
    }
  }
  return isEmpty && revision === 1 ? undefined : { digest: hash.digest("hex").slice(0, digestCharacters), revision };
}

/** The keys and values of a batch, each after its length in eight bytes. */
function withLengths({ bytes, offsets }: PackedEntries): Uint8Array {
  const [first, parts] = [offsets[0] as number, offsets.length - 1];
  const out = Buffer.allocUnsafe((offsets[parts] as number) - first + 8 * parts);
  // Each part moves from the end of the buffer to its place, which needs no view of it.
  out.set(bytes.subarray(first, offsets[parts]), 8 * parts);
  for (let i = 0; i < parts; i++) {
    const start = (offsets[i] as number) - first;
    const end = (offsets[i + 1] as number) - first;
    writeUint64(out, start + 8 * i, end - start);
    out.copyWithin(start + 8 * (i + 1), start + 8 * parts, end + 8 * parts);
  }
  return out;
}

/** Reads the contents of a member's file `origin`. */
export function decodeOrigin(text: string | undefined): DataOrigin | undefined {
  if (text === undefined) return undefined;
  try {
    const read = JSON.parse(text) as Omit<DataOrigin, "unverified"> & { unverified?: string[] };
    return { ...read, unverified: read.unverified?.map((id) => BigInt(`0x${id}`) as MemberId) };
  } catch {
    return {}; // It says nothing of the origin, so the data is compared as after an import.
  }
}

export function encodeOrigin(origin: DataOrigin | undefined): string | undefined {
  return origin && `${JSON.stringify({ ...origin, unverified: origin.unverified?.map((id) => id.toString(16)) })}\n`;
}

/** @returns undefined when the database has no record. @throws the system's error. */
export function readOrigin(databasePath: string): DataOrigin | undefined {
  return decodeOrigin(memberFilesOf(databasePath).read("origin"));
}

/** Replaces the record atomically and durably; undefined removes it. @throws the system's error. */
export function writeOrigin(databasePath: string, origin: DataOrigin | undefined): void {
  const files = memberFilesOf(databasePath);
  if (origin !== undefined || files.has("origin")) files.writeNow("origin", encodeOrigin(origin));
}
