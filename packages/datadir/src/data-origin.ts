import { statSync } from "node:fs";
import type { MemberId } from "@quorate/common";
import type { Fingerprint } from "./fingerprint.js";
import { memberFilesOf } from "./member-files/member-files.js";

/**
 * The origin is what a member records about data that came from a restore or an import, and not through its cluster's
 * log. A cluster that was bootstrapped empty has no such record.
 */
export type DataOrigin = Readonly<{
  /** The snapshot that was restored. Absent if the data was imported from an etcd member that had run. */
  snapshot?: Fingerprint | undefined;
  /** The applied index of the restored database. */
  restoredIndex?: number | undefined;
  /** The `fileStampOf` the database whose fingerprint the restore has taken. The first start removes it. */
  fileStamp?: string | undefined;
  /** Tells apart clusters that were restored from the same snapshot. Absent until the first request is applied. */
  generation?: string | undefined;
  /** The cluster has had a member that records no origin: etcd, or an early release. */
  isMixed?: boolean | undefined;
  /** The members whose data is still to be compared with this member's. Absent until a quorum has the same data. */
  unverified?: readonly MemberId[] | undefined;
}>;

/** A text that changes when a file is written to or replaced, but not when it is renamed. @throws the system's error. */
export function fileStampOf(path: string): string {
  const { ino, size, mtimeNs } = statSync(path, { bigint: true });
  return `${ino}-${size}-${mtimeNs}`;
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
