import { readdirSync } from "node:fs";
import type { ClusterId, LogIndex, MemberId, Term } from "@quorate/common";
import { crc32c } from "@quorate/common/internal/crc32c";
import {
  InternalRaftRequest,
  Metadata,
  RaftpbEntry,
  RaftpbEntryType,
  RaftpbHardState,
  WalpbRecord,
  WalpbSnapshot,
} from "@quorate/proto";
import type { EntryId, HardState } from "@quorate/raft";
import { FileWindow } from "./file-window.js";
import { asDatadirError, DatadirError } from "../datadir-error.js";
import { lengthBytes, paddingOf, parseSegmentFileName, RecordKind } from "./etcd-log-format.js";

/** The content of a stopped etcd member's WAL. */
export type EtcdLog = Readonly<{
  member: MemberId;
  cluster: ClusterId;
  /** Undefined: the member has not voted or heard of a leader yet. */
  hardState: HardState | undefined;
  /** The snapshot records in the log, oldest first. */
  snapshots: readonly EntryId[];
  /** The contiguous entries from the requested index on, untranslated. */
  entries: readonly RaftpbEntry[];
  /**
   * All entries, whatever their index, that change the members, their names or the cluster version, and all v2
   * requests.
   */
  membershipAndV2Entries: readonly RaftpbEntry[];
}>;

/** The first byte of a v2 request, which begins with its ID. All other requests begin with a message field. */
const v2RequestTag = 0x08;
/** The first byte of the tags of the header and of cluster requests. Writes of keys begin with other bytes. */
const clusterRequestTags = [0xa2, 0xaa];
/** A sector is written whole or not at all. */
const sectorBytes = 512;

/**
 * Reads etcd's WAL, segment by segment. A torn write at the end of the last segment is ignored, because it was never
 * acknowledged.
 * @param from the first index to return in `entries`.
 * @throws DatadirError "datadir/missing", "datadir/corrupt", "datadir/io".
 */
export function readEtcdLog(directory: string, from: number): EtcdLog {
  const names = segmentNames(directory);
  const reader = new EtcdLogReader(directory, from);
  for (const [segmentIndex, name] of names.entries()) {
    const path = `${directory}/${name}`;
    let file: FileWindow | undefined;
    try {
      file = new FileWindow(path);
      reader.addFile(path, file, segmentIndex === names.length - 1);
    } catch (error) {
      throw asDatadirError(error, path);
    } finally {
      file?.close();
    }
  }
  return reader.finish();
}

/** The files of a log in their order. @throws DatadirError "datadir/missing", "datadir/corrupt". */
export function segmentNames(directory: string): readonly string[] {
  let names: string[];
  try {
    names = readdirSync(directory).filter((name) => parseSegmentFileName(name) !== undefined);
  } catch (error) {
    throw asDatadirError(error, directory);
  }
  if (names.length === 0) throw new DatadirError({ code: "datadir/missing", path: `${directory}/*.wal` });
  names.sort();
  const sequences = names.map((name) => parseSegmentFileName(name)?.sequence as number);
  const gap = sequences.findIndex((sequence, i) => i > 0 && sequence !== (sequences[i - 1] as number) + 1);
  if (gap > 0) {
    const reason = `the file between ${names[gap - 1]} and ${names[gap]} is missing`;
    throw new DatadirError({ code: "datadir/corrupt", path: directory, reason });
  }
  return names;
}

class EtcdLogReader {
  readonly #directory: string;
  readonly #from: number;
  #checksum: number | undefined;
  #metadata: Metadata | undefined;
  #hardState: HardState | undefined;
  readonly #snapshots: EntryId[] = [];
  #entries: RaftpbEntry[] = [];
  readonly #membershipOrV2Entries: RaftpbEntry[] = [];

  constructor(directory: string, from: number) {
    this.#directory = directory;
    this.#from = from;
  }

  addFile(path: string, file: FileWindow, isLast: boolean): void {
    for (let at = 0; at + lengthBytes <= file.size;) {
      const lengthField = file.read(at, at + lengthBytes);
      const length = lengthField.readUIntLE(0, 6) + (lengthField[6] as number) * 2 ** 48;
      if (length === 0 && lengthField[7] === 0) return;
      const start = at + lengthBytes;
      const end = start + length;
      const isCutShort = end > file.size;
      if (isCutShort || !this.#addRecord(path, file.read(start, end), at)) {
        if (isLast && (isCutShort || hasEmptySector(file, start, end))) return;
        throw this.#corrupt(path, at, "a record is damaged");
      }
      at = end + paddingOf(length);
    }
  }

  finish(): EtcdLog {
    const metadata = this.#metadata;
    if (metadata === undefined) throw this.#corrupt(this.#directory, 0, "it does not say whose log it is");
    return {
      member: (metadata.NodeID ?? 0n) as MemberId,
      cluster: (metadata.ClusterID ?? 0n) as ClusterId,
      hardState: this.#hardState,
      snapshots: this.#snapshots,
      entries: this.#entries,
      membershipAndV2Entries: this.#membershipOrV2Entries,
    };
  }

  /** @returns false if the record cannot be decoded or fails its checksum. */
  #addRecord(path: string, bytes: Buffer, at: number): boolean {
    const record = tryDecode(() => WalpbRecord.decode(bytes));
    if (record === undefined) return false;
    const { type, crc, data = new Uint8Array(0) } = record;
    if (Number(type) === RecordKind.checksum) {
      const expected = Number(crc ?? 0) >>> 0;
      if (this.#checksum !== undefined && this.#checksum !== expected) {
        throw this.#corrupt(path, at, "it does not follow the file before");
      }
      this.#checksum = expected;
      return true;
    }
    const checksum = crc32c(data, this.#checksum ?? 0);
    if (checksum !== Number(crc ?? 0) >>> 0) return false;
    this.#checksum = checksum;
    this.#handleRecord(path, at, Number(type), data);
    return true;
  }

  #handleRecord(path: string, at: number, type: number, data: Uint8Array): void {
    switch (type) {
      case RecordKind.metadata:
        this.#metadata = Metadata.decode(data);
        return;
      case RecordKind.entry:
        return this.#handleEntry(path, at, RaftpbEntry.decode(data));
      case RecordKind.state: {
        const { term = 0n, vote = 0n, commit = 0n } = RaftpbHardState.decode(data);
        const voted = vote === 0n ? undefined : (vote as MemberId);
        this.#hardState = { term: Number(term) as Term, vote: voted, commit: Number(commit) as LogIndex };
        return;
      }
      case RecordKind.snapshot: {
        const { index = 0n, term = 0n } = WalpbSnapshot.decode(data);
        this.#snapshots.push({ index: Number(index) as LogIndex, term: Number(term) as Term });
        return;
      }
      default:
        throw this.#corrupt(path, at, `there is no record of type ${type}`);
    }
  }

  /** As in Raft, an entry replaces an earlier one with the same index, and all that followed that one. */
  #handleEntry(path: string, at: number, entry: RaftpbEntry): void {
    const index = Number(entry.Index ?? 0n);
    while (Number(this.#membershipOrV2Entries.at(-1)?.Index ?? 0n) >= index) this.#membershipOrV2Entries.pop();
    if (isMembershipOrV2Entry(entry)) this.#membershipOrV2Entries.push(copyEntry(entry));
    if (index < this.#from) return;
    const first = Number(this.#entries[0]?.Index ?? index);
    if (index < first) this.#entries = [];
    else if (index - first > this.#entries.length)
      throw this.#corrupt(path, at, `entry ${index} does not follow the last one`);
    else this.#entries.length = index - first;
    this.#entries.push(copyEntry(entry));
  }

  #corrupt(path: string, at: number, reason: string): DatadirError {
    return new DatadirError({ code: "datadir/corrupt", path, reason: `${reason} (at byte ${at})` });
  }
}

function isMembershipOrV2Entry({ Type, Data = new Uint8Array(0) }: RaftpbEntry): boolean {
  if (Type !== RaftpbEntryType.EntryNormal || Data[0] === v2RequestTag) return true;
  if (!clusterRequestTags.includes(Data[0] ?? 0)) return false;
  const request = tryDecode(() => InternalRaftRequest.decode(Data));
  return (request?.clusterMemberAttrSet ?? request?.clusterVersionSet) !== undefined;
}

/** An entry that does not hold on to the memory of its file. */
function copyEntry(entry: RaftpbEntry): RaftpbEntry {
  return { ...entry, Data: new Uint8Array(entry.Data ?? []) };
}

function tryDecode<T>(run: () => T): T | undefined {
  try {
    return run();
  } catch {
    return undefined; // The caller decides whether this is corruption.
  }
}

/** Whether a sector of the record is all zeros, which indicates a torn write. */
function hasEmptySector(file: FileWindow, start: number, end: number): boolean {
  for (let at = start; at < end;) {
    const sectorEnd = Math.min(at - (at % sectorBytes) + sectorBytes, end);
    if (file.read(at, sectorEnd).every((byte) => byte === 0)) return true;
    at = sectorEnd;
  }
  return false;
}
