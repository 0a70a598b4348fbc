import { closeSync, fsyncSync, mkdirSync, openSync, writeSync } from "node:fs";
import { crc32c } from "@quorate/common/internal/crc32c";
import { Metadata, RaftpbEntry, RaftpbHardState, WalpbRecord, WalpbSnapshot } from "@quorate/proto";
import { asDatadirError } from "../datadir-error.js";
import type { MemberLog } from "../member-log.js";
import { lengthBytes, paddingOf, RecordKind, segmentFileName } from "./etcd-log-format.js";

/** A file that has reached this size is followed by another one. */
const segmentBytesMax = 64_000_000;

/**
 * Writes a log as WAL segments in etcd's format, for tools that read those.
 * @param directory must not exist.
 * @returns the number of segments.
 * @throws DatadirError "datadir/io".
 */
export function writeEtcdLog(directory: string, log: MemberLog): number {
  try {
    mkdirSync(directory, { mode: 0o700 });
    const writer = new EtcdLogWriter(directory, log);
    for (const entry of log.entries) writer.addEntry(entry);
    return writer.finish();
  } catch (error) {
    throw asDatadirError(error, directory);
  }
}

class EtcdLogWriter {
  readonly #directory: string;
  readonly #metadata: Uint8Array;
  /** The encoded hard state, with which every segment ends. */
  readonly #state: Uint8Array;
  #file: number | undefined;
  /** The size of the current segment. */
  #bytes = 0;
  #sequence = 0;
  #checksum = 0;
  #lastIndex = 0;

  constructor(directory: string, log: MemberLog) {
    this.#directory = directory;
    this.#metadata = Metadata.encode({ NodeID: log.member, ClusterID: log.cluster });
    const { term = 0, vote = 0n, commit = 0 } = log.hardState ?? {};
    this.#state = RaftpbHardState.encode({ term: BigInt(term), vote: vote ?? 0n, commit: BigInt(commit) });
    this.#beginSegment(0);
    // Readers start from a snapshot record. Every etcd log has one at index 0.
    this.#add(RecordKind.snapshot, WalpbSnapshot.encode({ index: 0n, term: 0n }));
    const { snapshot } = log;
    if (snapshot === undefined) return;
    const entryId = { index: BigInt(snapshot.index), term: BigInt(snapshot.term) };
    this.#add(RecordKind.snapshot, WalpbSnapshot.encode(entryId));
  }

  addEntry(entry: RaftpbEntry): void {
    if (this.#bytes >= segmentBytesMax) {
      this.#endSegment();
      this.#beginSegment(this.#lastIndex + 1);
    }
    this.#add(RecordKind.entry, RaftpbEntry.encode(entry));
    this.#lastIndex = Number(entry.Index ?? 0n);
  }

  finish(): number {
    this.#endSegment();
    return this.#sequence;
  }

  #beginSegment(firstIndex: number): void {
    const path = `${this.#directory}/${segmentFileName(this.#sequence, firstIndex)}`;
    this.#file = openSync(path, "wx", 0o600);
    this.#sequence++;
    this.#bytes = 0;
    this.#write({ type: BigInt(RecordKind.checksum), crc: this.#checksum });
    this.#add(RecordKind.metadata, this.#metadata);
  }

  #endSegment(): void {
    const file = this.#file as number;
    this.#add(RecordKind.state, this.#state);
    fsyncSync(file);
    closeSync(file);
  }

  #add(type: number, data: Uint8Array): void {
    this.#checksum = crc32c(data, this.#checksum);
    this.#write({ type: BigInt(type), crc: this.#checksum, data });
  }

  #write(record: Partial<WalpbRecord>): void {
    const bytes = WalpbRecord.encode(record);
    const padding = paddingOf(bytes.length);
    const frame = Buffer.alloc(lengthBytes + bytes.length + padding);
    frame.writeUIntLE(bytes.length, 0, 6);
    // The top byte of the length field holds the size of the padding.
    if (padding > 0) frame[7] = 0x80 | padding;
    frame.set(bytes, lengthBytes);
    writeSync(this.#file as number, frame);
    this.#bytes += frame.length;
  }
}
