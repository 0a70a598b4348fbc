import { readdirSync } from "node:fs";
import { crc32c } from "@node-rs/crc32";
import type { ClusterId, LogIndex, MemberId, Term } from "@quorate/common";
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

/** A log that a stopped member of etcd has left. */
export type EtcdLog = Readonly<{
  member: MemberId;
  cluster: ClusterId;
  /** Undefined: the member has not voted or heard of a leader yet. */
  hardState: HardState | undefined;
  /** Where snapshots stand that the log knows of, oldest first. */
  snapshots: readonly EntryId[];
  /** Entries from the index asked for on, without a gap, as they are. */
  entries: readonly RaftpbEntry[];
  /**
   * Of all entries that are left, those that change the members, their names or the cluster
   * version, and all requests of the v2 API.
   */
  aboutMembers: readonly RaftpbEntry[];
}>;

/** Requests of etcd's second API begin with their id, all others with a message. */
const formerRequestTag = 0x08;
/** The first byte of the tags of the header and of these requests. Writes of keys begin otherwise. */
const clusterRequestTags = [0xa2, 0xaa];
/** A sector is written whole or not at all. */
const sectorBytes = 512;

/**
 * Reads etcd's log, one file after the other. The end of the last file may be torn: what was being
 * written when its member died was never acknowledged.
 * @param from the first entry that is wanted; what comes before is looked at and forgotten.
 * @throws DatadirError "datadir/missing", "datadir/corrupt", "datadir/io".
 */
export function readEtcdLog(directory: string, from: number): EtcdLog {
  const names = segmentNames(directory);
  const reading = new LogReading(directory, from);
  for (const [place, name] of names.entries()) {
    const path = `${directory}/${name}`;
    let file: FileWindow | undefined;
    try {
      file = new FileWindow(path);
      reading.addFile(path, file, place === names.length - 1);
    } catch (error) {
      throw asDatadirError(error, path);
    } finally {
      file?.close();
    }
  }
  return reading.finish();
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

class LogReading {
  readonly #directory: string;
  readonly #from: number;
  #checksum: number | undefined;
  #metadata: Metadata | undefined;
  #hardState: HardState | undefined;
  readonly #snapshots: EntryId[] = [];
  #entries: RaftpbEntry[] = [];
  readonly #aboutMembers: RaftpbEntry[] = [];

  constructor(directory: string, from: number) {
    this.#directory = directory;
    this.#from = from;
  }

  addFile(path: string, file: FileWindow, isLast: boolean): void {
    for (let at = 0; at + lengthBytes <= file.size; ) {
      const head = file.read(at, at + lengthBytes);
      const length = head.readUIntLE(0, 6) + (head[6] as number) * 2 ** 48;
      if (length === 0 && head[7] === 0) return;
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
      aboutMembers: this.#aboutMembers,
    };
  }

  /** @returns false when the record is not what was written. */
  #addRecord(path: string, bytes: Buffer, at: number): boolean {
    const record = decoded(() => WalpbRecord.decode(bytes));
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
    this.#take(path, at, Number(type), data);
    return true;
  }

  #take(path: string, at: number, type: number, data: Uint8Array): void {
    switch (type) {
      case RecordKind.metadata:
        this.#metadata = Metadata.decode(data);
        return;
      case RecordKind.entry:
        return this.#takeEntry(path, at, RaftpbEntry.decode(data));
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

  /**
   * A later entry takes the place of an earlier one with its index, and of all that came after it.
   */
  #takeEntry(path: string, at: number, entry: RaftpbEntry): void {
    const index = Number(entry.Index ?? 0n);
    while (Number(this.#aboutMembers.at(-1)?.Index ?? 0n) >= index) this.#aboutMembers.pop();
    if (isAboutMembers(entry)) this.#aboutMembers.push(ownCopy(entry));
    if (index < this.#from) return;
    const first = Number(this.#entries[0]?.Index ?? index);
    if (index < first) this.#entries = [];
    else if (index - first > this.#entries.length)
      throw this.#corrupt(path, at, `entry ${index} does not follow the last one`);
    else this.#entries.length = index - first;
    this.#entries.push(ownCopy(entry));
  }

  #corrupt(path: string, at: number, reason: string): DatadirError {
    return new DatadirError({ code: "datadir/corrupt", path, reason: `${reason} (at byte ${at})` });
  }
}

function isAboutMembers({ Type, Data = new Uint8Array(0) }: RaftpbEntry): boolean {
  if (Type !== RaftpbEntryType.EntryNormal || Data[0] === formerRequestTag) return true;
  if (!clusterRequestTags.includes(Data[0] ?? 0)) return false;
  const request = decoded(() => InternalRaftRequest.decode(Data));
  return (request?.clusterMemberAttrSet ?? request?.clusterVersionSet) !== undefined;
}

/** An entry that does not hold on to the memory of its file. */
function ownCopy(entry: RaftpbEntry): RaftpbEntry {
  return { ...entry, Data: new Uint8Array(entry.Data ?? []) };
}

function decoded<T>(run: () => T): T | undefined {
  try {
    return run();
  } catch {
    return undefined; // what cannot be decoded is damaged, which the caller judges
  }
}

/** True when a sector of what was being written is still as it was before: all zero. */
function hasEmptySector(file: FileWindow, start: number, end: number): boolean {
  for (let at = start; at < end; ) {
    const sectorEnd = Math.min(at - (at % sectorBytes) + sectorBytes, end);
    if (file.read(at, sectorEnd).every((byte) => byte === 0)) return true;
    at = sectorEnd;
  }
  return false;
}
