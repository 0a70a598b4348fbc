import { assert, type LogIndex } from "@quorate/common";
import { crc32c } from "./crc32c.js";
import {
  getUint32,
  getUint53,
  putBatchHeader,
  putUint32,
  RecordType,
  recordBytes,
  recordHeaderBytes,
} from "./format.js";
import type { WalSnapshot } from "./wal.js";

/** A batch in `bytes[0, used)`: space for the batch header, followed by the records. */
export type BatchToWrite = Readonly<{ bytes: Uint8Array; used: number }>;

/** The write position and running checksum in the current segment, and the state that the next segment must repeat. */
export class WritePosition {
  /** The segment's random number, which every batch header repeats so that client data cannot imitate one. */
  salt: number;
  /** The end of what has been written. */
  offset: number;
  /** The end of what has been synced. */
  durableOffset: number;
  checksum: number;
  batchNumber: number;
  lastIndex: LogIndex;
  /** The data of the last state record, such as Raft's hard state. */
  state: Uint8Array | undefined;

  constructor(position: {
    salt: number;
    offset: number;
    checksum: number;
    batchNumber: number;
    lastIndex: LogIndex;
    state: Uint8Array | undefined;
  }) {
    this.salt = position.salt;
    this.offset = position.offset;
    this.durableOffset = position.offset;
    this.checksum = position.checksum;
    this.batchNumber = position.batchNumber;
    this.lastIndex = position.lastIndex;
    this.state = position.state;
  }

  /**
   * Fills in the batch header and the checksums.
   * @returns the last snapshot record in the batch, if any.
   */
  seal({ bytes, used }: BatchToWrite): WalSnapshot | undefined {
    const header = {
      number: ++this.batchNumber,
      durableOffset: this.durableOffset,
      batchBytes: used,
      previousChecksum: this.checksum,
      offset: this.offset,
    };
    putBatchHeader(bytes, 0, header, this.salt);
    let snapshot: WalSnapshot | undefined;
    this.checksum = sealRecords(bytes, used, this.checksum, (at, dataBytes) => {
      const type = bytes[at + 8];
      if (type === RecordType.entry) {
        this.lastIndex = getUint53(bytes, at + 12) as LogIndex;
      } else if (type === RecordType.state) {
        this.state = bytes.slice(at + recordHeaderBytes, at + recordHeaderBytes + dataBytes);
      } else if (type === RecordType.snapshot || type === RecordType.reset) {
        const index = getUint53(bytes, at + 12) as LogIndex;
        snapshot = { index, data: bytes.slice(at + recordHeaderBytes, at + recordHeaderBytes + dataBytes) };
        if (index > this.lastIndex || type === RecordType.reset) this.lastIndex = index;
      }
    });
    return snapshot;
  }
}

/**
 * Fills in the checksums of the records in `bytes[0, used)`, each continuing from the previous one.
 * @returns the checksum of the last record.
 */
export function sealRecords(
  bytes: Uint8Array,
  used: number,
  initialChecksum: number,
  visit?: (at: number, dataBytes: number) => void,
): number {
  let checksum = initialChecksum;
  let at = 0;
  while (at < used) {
    const dataBytes = getUint32(bytes, at + 4);
    const end = at + recordBytes(dataBytes);
    checksum = crc32c(bytes, at + 4, end, checksum);
    putUint32(bytes, at, checksum);
    visit?.(at, dataBytes);
    at = end;
  }
  assert(at === used, "a batch is a whole number of records");
  return checksum;
}
