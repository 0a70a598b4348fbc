import { assert, type LogIndex } from "@quorate/common";
import { crc32c } from "./crc32c.js";
import { getUint32, getUint53, putBatchHead, putUint32, RecordType, recordBytes, recordHeaderBytes } from "./format.js";
import type { WalSnapshot } from "./wal.js";

/** A batch in `bytes[0, used)`: space for the batch header, followed by the records. */
export type WrittenBatch = Readonly<{ bytes: Uint8Array; used: number }>;

/** The write position and running checksum in the current segment, and the state that the next segment must repeat. */
export class WritePlace {
  salt: number;
  /** The end of what has been written. */
  offset: number;
  /** The end of what has been synced. */
  durable: number;
  chain: number;
  batchNumber: number;
  lastIndex: LogIndex;
  state: Uint8Array | undefined;

  constructor(place: {
    salt: number;
    offset: number;
    chain: number;
    batchNumber: number;
    lastIndex: LogIndex;
    state: Uint8Array | undefined;
  }) {
    this.salt = place.salt;
    this.offset = place.offset;
    this.durable = place.offset;
    this.chain = place.chain;
    this.batchNumber = place.batchNumber;
    this.lastIndex = place.lastIndex;
    this.state = place.state;
  }

  /**
   * Fills in the batch header and the checksums.
   * @returns the last snapshot record in the batch, if any.
   */
  seal({ bytes, used }: WrittenBatch): WalSnapshot | undefined {
    const head = {
      number: ++this.batchNumber,
      durableOffset: this.durable,
      batchBytes: used,
      previousChain: this.chain,
      offset: this.offset,
    };
    putBatchHead(bytes, 0, head, this.salt);
    let snapshot: WalSnapshot | undefined;
    this.chain = sealRecords(bytes, used, this.chain, (at, dataBytes) => {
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
  initialChain: number,
  visit?: (at: number, dataBytes: number) => void,
): number {
  let chain = initialChain;
  let at = 0;
  while (at < used) {
    const dataBytes = getUint32(bytes, at + 4);
    const end = at + recordBytes(dataBytes);
    chain = crc32c(bytes, at + 4, end, chain);
    putUint32(bytes, at, chain);
    visit?.(at, dataBytes);
    at = end;
  }
  assert(at === used, "a batch is a whole number of records");
  return chain;
}
