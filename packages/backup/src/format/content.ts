// The content of backup objects before compression and encryption: metadata as JSON, then a copy of the database in a
// *base*, or log entries in a *segment*.
import { createHash } from "node:crypto";
import { decodeEntry, type Entry } from "@quorate/raft";
import { encodeEntryHeader } from "@quorate/raft/internal";
import { corrupt } from "../archive-error.js";
import type { ChunkReader } from "./chunk-reader.js";
import type { Mark } from "./names.js";

/** A result of HashKV on the member that uploaded. */
export type RecordedHash = Readonly<{ revision: number; compactRevision: number | undefined; hash: number }>;

/**
 * The index and digest of the latest request in a history, which identify that history. Request IDs are unique, whereas
 * empty entries and initial members are the same in every cluster that has the same settings.
 */
export type RequestLink = Readonly<{ index: number; digest: string }>;

/**
 * How a cluster that was migrating from etcd deviated from the usual rules for one entry, to keep the same state as its
 * etcd members. It rejected the entry, or applied it without checking alarms, permissions, or the key range of a
 * granted permission.
 */
export type Departure = "refused" | "alarms" | "permissions" | "grantRange";

/** The entries that have deviations, in ascending order. */
export type EtcdDeviations = readonly (readonly [index: number, departures: readonly Departure[]])[];

/** With these names, a reader notices the loss of a base although the segments that name it in `base` are corrupt. */
export type FirstBases = Readonly<{
  /**
   * The first base since the last gap, also if it has been lost or deleted, or null if there has been none. Release
   * 0.7.0 does not record it.
   */
  firstBase?: string | null | undefined;
  /** The earliest base before a gap that the uploader knows of. Releases up to 0.8.0 do not record it. */
  baseBeforeGap?: string | undefined;
}>;

export type Metadata = FirstBases &
  Readonly<{
    /** The one setting on which applying an entry depends. */
    minLeaseTtlSeconds: number;
    /** The uploader's latest segment and base, so that a reader can name them when they are missing. */
    previous?: string | undefined;
    base?: string | undefined;
    hashes: readonly RecordedHash[];
  }>;

export type SegmentMetadata = Metadata &
  Readonly<{
    /** The last request before the first entry. Absent at the start of a cluster's archived history and after a gap. */
    link?: RequestLink | undefined;
    /** The revision and time after some of the entries, including the last. */
    marks: readonly (readonly [index: number, revision: number, timeMs: number])[];
    /** The indexes of marks whose changes were made at an unknown time since the mark before. */
    untimed?: readonly number[] | undefined;
    /** The other marks whose changes may have been made before the mark's time, and by how much at most. */
    late?: readonly (readonly [index: number, lateMs: number])[] | undefined;
    departures?: EtcdDeviations | undefined;
  }>;

export type Segment = Readonly<{
  name: string;
  metadata: SegmentMetadata;
  marks: readonly Mark[];
  entries: readonly Entry[];
}>;

/** A reader holds one whole segment in memory. */
export const segmentBytesMax = 256 << 20;

export function requestLinkOf(entry: Entry): RequestLink {
  const digest = createHash("sha256").update(encodeEntryHeader(entry)).update(entry.data).digest("hex").slice(0, 32);
  return { index: entry.index, digest };
}

/** The link to the last request up to index `upTo`, or `before` if `entries` has none. */
export function lastRequestLink(
  before: RequestLink | undefined,
  entries: readonly Entry[],
  upTo = Number.POSITIVE_INFINITY,
): RequestLink | undefined {
  const request = entries.findLast(({ index, kind, data }) => index <= upTo && kind === "normal" && data.length > 0);
  return request === undefined ? before : requestLinkOf(request);
}

export function encodeMetadata(metadata: Metadata | SegmentMetadata): Buffer {
  const json = Buffer.from(JSON.stringify(metadata));
  const length = Buffer.alloc(4);
  length.writeUInt32BE(json.length);
  return Buffer.concat([length, json]);
}

export async function readMetadata<T extends Metadata>(name: string, content: ChunkReader): Promise<T> {
  const lengthField = await content.read(4);
  const length = lengthField.length === 4 ? lengthField.readUInt32BE() : 0;
  const json = await content.read(Math.min(length, segmentBytesMax));
  try {
    return JSON.parse(json.toString()) as T;
  } catch (error) {
    throw corrupt(name, "its metadata cannot be read", error);
  }
}

export function encodeEntries(entries: readonly Entry[]): Buffer {
  const entryHeaders = entries.map(encodeEntryHeader);
  const bytes = Buffer.allocUnsafe(
    entries.reduce((sum, { data }, at) => sum + 4 + (entryHeaders[at]?.length ?? 0) + data.length, 0),
  );
  let offset = 0;
  entries.forEach(({ data }, at) => {
    const entryHeader = entryHeaders[at] as Uint8Array;
    offset = bytes.writeUInt32BE(entryHeader.length + data.length, offset);
    bytes.set(entryHeader, offset);
    bytes.set(data, offset + entryHeader.length);
    offset += entryHeader.length + data.length;
  });
  return bytes;
}

export function decodeEntries(name: string, bytes: Buffer): Entry[] {
  const entries: Entry[] = [];
  try {
    for (let offset = 0; offset < bytes.length;) {
      const length = bytes.readUInt32BE(offset);
      entries.push(decodeEntry(new Uint8Array(bytes.buffer, bytes.byteOffset + offset + 4, length)));
      offset += 4 + length;
    }
  } catch (error) {
    throw corrupt(name, "an entry cannot be read", error);
  }
  return entries;
}
