import type { DiskFile, LogIndex } from "@quorate/common";
import { SimulatedClock, SimulatedDisk, SimulatedRandom } from "@quorate/testkit";
import {
  batchRecordBytes,
  encodeSegmentHeader,
  putBatchHeader,
  putRecord,
  RecordType,
  recordBytes,
  segmentHeaderBytes,
  segmentName,
} from "../src/format.js";
import { sealRecords } from "../src/write-position.js";
import { bytes } from "./fixtures.js";

export const directory = "/wal";

export type HandRecord = readonly [type: number, index: number, data: string];
export const metadata = (data = "metadata"): HandRecord => [RecordType.metadata, 0, data];
export const entry = (index: number, data = "e"): HandRecord => [RecordType.entry, index, data];
export const snapshot = (index: number): HandRecord => [RecordType.snapshot, index, "s"];
export const reset = (index: number): HandRecord => [RecordType.reset, index, "r"];

/** A simulated disk that knows which files are open, and can write segments that the log never would. */
export class WatchedDisk extends SimulatedDisk {
  readonly clock: SimulatedClock;
  readonly openFiles = new Set<DiskFile>();
  #end = { sequence: 0, previousChecksum: 0, previousEnd: 0 };

  constructor(clock = new SimulatedClock()) {
    super({}, { clock, random: new SimulatedRandom(1) });
    this.clock = clock;
    this.makeDirectory(directory);
  }

  override open(path: string, mode: "create" | "read" | "write"): DiskFile {
    const file = super.open(path, mode);
    const watched: DiskFile = { ...file, close: () => void (this.openFiles.delete(watched) && file.close()) };
    this.openFiles.add(watched);
    return watched;
  }

  /** Writes the next segment, in which each batch was synced before the next. @returns its path. */
  addSegment(firstIndex: number, ...batches: (readonly HandRecord[])[]): string {
    const salt = 7;
    const header = encodeSegmentHeader({ ...this.#end, firstIndex: firstIndex as LogIndex, salt });
    const chunks = [header.bytes];
    let [offset, chain] = [segmentHeaderBytes, header.checksum];
    for (const [number, records] of batches.entries()) {
      const batchBytes = records.reduce((sum, [, , data]) => sum + recordBytes(data.length), batchRecordBytes);
      const batch = new Uint8Array(batchBytes);
      putBatchHeader(batch, 0, { number, durableOffset: offset, batchBytes, previousChecksum: chain, offset }, salt);
      records.reduce((at, [type, index, data]) => putRecord(batch, at, type, index, bytes(data)), batchRecordBytes);
      [offset, chain] = [offset + batchBytes, sealRecords(batch, batchBytes, chain)];
      chunks.push(batch);
    }
    const path = `${directory}/${segmentName(this.#end.sequence, firstIndex as LogIndex)}`;
    this.put(path, Buffer.concat(chunks));
    this.#end = { sequence: this.#end.sequence + 1, previousChecksum: chain, previousEnd: offset };
    return path;
  }

  put(path: string, contents: Uint8Array): void {
    this.open(path, "create").close();
    this.setContents(path, new Uint8Array(contents));
  }

  change(path: string, change: (contents: Uint8Array) => Uint8Array): void {
    this.setContents(path, change(this.contents(path)));
  }
}
