import type { LogIndex } from "@quorate/common";
import { equalBytes } from "@quorate/common/internal";
import { RecordType, segmentHeaderBytes } from "./format.js";
import type { VerifiedRecords } from "./verified-records.js";
import type { LogTail } from "./segment-log.js";
import type { SegmentReader } from "./segment-reader.js";
import type { WalEntry, WalSnapshot } from "./wal.js";

/** Replays the records of a log's segments to reconstruct its metadata, state, snapshot and entries. */
export class LogContents {
  readonly #coveredUpTo: LogIndex | undefined;
  #metadata: Uint8Array | undefined;
  #state: Uint8Array | undefined;
  #snapshot: WalSnapshot | undefined;
  #entries: WalEntry[] = [];
  #lastIndex: LogIndex | undefined;

  /**
   * @param coveredUpTo the index of the log's last snapshot. Entries up to it are skipped; undefined keeps them all.
   */
  constructor(coveredUpTo: LogIndex | undefined) {
    this.#coveredUpTo = coveredUpTo;
  }

  /**
   * Replays a segment. Its first batch repeats the metadata, state and snapshot of earlier segments.
   * @throws WalError "wal/corrupt".
   */
  addSegment(reader: SegmentReader, records: VerifiedRecords): void {
    // The header of the first segment that is read determines the first index.
    this.#lastIndex ??= Math.max(0, reader.header.firstIndex - 1) as LogIndex;
    for (let record = 0; record < records.length; record++) this.#add(reader, records, record);
    if (this.#metadata === undefined) throw reader.corrupt(segmentHeaderBytes, "the segment has no metadata");
  }

  #add(reader: SegmentReader, records: VerifiedRecords, record: number): void {
    const at = records.batchOffsetAt(record);
    const type = records.typeAt(record);
    if (type === RecordType.metadata && at === segmentHeaderBytes) {
      this.#setMetadata(reader, records.dataAt(record));
      return;
    }
    switch (type) {
      case RecordType.entry:
        this.#addEntry(reader, records, record);
        return;
      case RecordType.state:
        this.#state = records.dataAt(record).slice();
        return;
      case RecordType.snapshot:
      case RecordType.reset:
        this.#addSnapshot(type, { index: records.indexAt(record), data: records.dataAt(record).slice() });
        return;
      default:
        throw reader.corrupt(at, `a record has the unknown type ${type}`);
    }
  }

  /** The values that the next segment must repeat at its start. */
  carriedState(): Pick<LogTail, "lastIndex" | "metadata" | "state" | "snapshot"> {
    return {
      lastIndex: this.#lastIndex ?? (0 as LogIndex),
      metadata: this.#metadata as Uint8Array,
      state: this.#state,
      snapshot: this.#snapshot,
    };
  }

  /** True if the entries start at index 1, including those that snapshots cover. */
  get hasAllEntries(): boolean {
    return this.#entries[0]?.index === 1;
  }

  /** The entries that the replay has kept so far. */
  get entries(): readonly WalEntry[] {
    return this.#entries;
  }

  /** @returns undefined when entries right after the snapshot are gone. */
  entriesAfterSnapshot(): readonly WalEntry[] | undefined {
    this.#dropCovered();
    const [first] = this.#entries;
    const needed = (this.#snapshot?.index ?? 0) + 1;
    return first !== undefined && first.index > needed ? undefined : this.#entries;
  }

  #addEntry(reader: SegmentReader, records: VerifiedRecords, record: number): void {
    const index = records.indexAt(record);
    const lastIndex = this.#lastIndex as LogIndex;
    if (index > lastIndex + 1 || index === 0) {
      throw reader.corrupt(records.batchOffsetAt(record), `entry ${index} follows entry ${lastIndex}`);
    }
    if (index <= lastIndex) {
      const first = this.#entries[0]?.index ?? index;
      this.#entries.length = Math.max(0, Math.min(this.#entries.length, index - first));
    }
    if (this.#coveredUpTo === undefined || index > this.#coveredUpTo) {
      this.#entries.push({ index, data: records.dataAt(record) });
    }
    this.#lastIndex = index;
  }

  #addSnapshot(type: number, snapshot: WalSnapshot): void {
    this.#snapshot = snapshot;
    const { index } = snapshot;
    const isAhead = this.#lastIndex === undefined || index > this.#lastIndex;
    if (isAhead || type === RecordType.reset) {
      // The snapshot was received from another member, and replaces all entries.
      this.#lastIndex = index;
      this.#entries = [];
    }
  }

  #dropCovered(): void {
    const covered = this.#snapshot?.index ?? 0;
    const first = this.#entries[0]?.index;
    if (first === undefined || first > covered) return;
    this.#entries = this.#entries.slice(covered - first + 1);
  }

  #setMetadata(reader: SegmentReader, metadata: Uint8Array): void {
    if (this.#metadata !== undefined && !equalBytes(this.#metadata, metadata)) {
      throw reader.corrupt(segmentHeaderBytes, "the segment belongs to another log");
    }
    this.#metadata = metadata.slice();
  }
}
