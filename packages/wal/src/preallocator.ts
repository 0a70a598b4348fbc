import type { Disk, DiskFile } from "@quorate/common";
import { isNoSpace } from "@quorate/common/internal";

/**
 * The bytes that one `prepareSlice` fills with zeros. With its sync, that took about a third of a millisecond on the
 * measured disks.
 */
const sliceBytes = 256 * 1024;
/** Preallocated bytes to keep ahead of the write position while the log is busy. */
const busyAheadBytes = 1024 * 1024;
/** The same while the log is idle. It is limited so that a member without writes does not fill a whole segment. */
const idleAheadBytes = 4 * busyAheadBytes;
const zeros = new Uint8Array(sliceBytes);
/**
 * Linux caches the data of one write call as one folio, and visits all pages of a folio whenever one of them is written
 * or synced. While batches are small on average, zeros are therefore written one page at a time.
 */
const pageBytes = 4096;
/** Smaller batches have no entries and only update the commit index. */
const entryBatchBytesMin = 96;

/** Above this average batch size, preallocation would double the written bytes and save little of each sync. */
const filledBatchBytesMax = 16 * 1024;

/** The temporary name of the next segment while it is prepared. */
export const nextSegmentFile = "next.tmp";

/**
 * Preallocates segment space by writing zeros. A sync that must record new extents costs up to twice as much as one
 * that only overwrites data. Zeros are written in slices: first in the current segment and, once half of that is used,
 * in the next one.
 */
export class Preallocator {
  readonly #directory: string;
  readonly #segmentBytesMax: number;
  readonly #isEnabled: boolean;
  readonly #disk: Disk;
  #currentPath: string | undefined;
  /**
   * A second descriptor of the current segment. A write error is reported once per descriptor, and a sync of zeros must
   * not consume the report that the batch writer needs.
   */
  #fillFile: DiskFile | undefined;
  /** The end of the preallocated space in the current segment. */
  #filled = 0;
  #nextFile: DiskFile | undefined;
  /** The end of the preallocated space in the next segment. */
  #nextFilled = 0;
  /** Set when preallocation finds the disk full. The log continues until a batch itself does not fit. */
  #isDiskFull = false;
  #averageBatchBytes = 0;
  /** True if the last batch with entries was larger than a slice, or if batches are large on average. */
  #hasLargeBatches = false;
  /** The number of zeros that one write call writes. */
  #chunkBytes = pageBytes;

  constructor(options: { directory: string; segmentBytesMax: number; preallocates: boolean }, disk: Disk) {
    this.#directory = options.directory;
    this.#segmentBytesMax = options.segmentBytesMax;
    this.#isEnabled = options.preallocates;
    this.#disk = disk;
  }

  /** Switches to the segment `file` at `path`, which is preallocated at least up to `preallocatedUpTo`. */
  begin(file: DiskFile, path: string, preallocatedUpTo: number): void {
    const isPrepared = file === this.#nextFile;
    this.#fillFile?.close();
    this.#fillFile = undefined;
    this.#currentPath = path;
    this.#filled = isPrepared ? Math.max(this.#nextFilled, preallocatedUpTo) : preallocatedUpTo;
    this.#nextFile = undefined;
    this.#nextFilled = 0;
  }

  /**
   * Records the size of a written batch. Preallocation pauses while batches are large, because the zeros would be
   * overwritten at once and recording extents adds little to a large sync.
   */
  recordBatch(batchBytes: number): void {
    if (batchBytes < entryBatchBytesMin) return;
    this.#averageBatchBytes += (Math.min(batchBytes, sliceBytes) - this.#averageBatchBytes) / 16;
    this.#hasLargeBatches = batchBytes > sliceBytes || this.#averageBatchBytes > filledBatchBytesMax;
    this.#chunkBytes = this.#averageBatchBytes > 2 * pageBytes ? 4 * pageBytes : pageBytes;
  }

  /** Where the prepared space of the current segment ends. */
  get filledUpTo(): number {
    return this.#filled;
  }

  /** Whether the write position `offset` is about to reach the end of the preallocated space. */
  isBehind(offset: number): boolean {
    if (!this.#isEnabled || this.#isDiskFull || this.#hasLargeBatches) return false;
    if (this.#filled < this.#segmentBytesMax && this.#filled - offset < busyAheadBytes) return true;
    return this.#nextFilled < this.#nextSegmentTargetBytes(offset);
  }

  /** Whether `prepareSlice` has anything to do. */
  hasWork(offset: number): boolean {
    if (!this.#isEnabled || this.#isDiskFull || this.#hasLargeBatches) return false;
    if (this.#isCurrentBehind(offset)) return true;
    const needed = this.#nextSegmentTargetBytes(offset);
    return needed > 0 && this.#nextFilled < Math.min(this.#segmentBytesMax, needed + idleAheadBytes);
  }

  #isCurrentBehind(offset: number): boolean {
    return this.#filled < this.#segmentBytesMax && this.#filled - offset < idleAheadBytes;
  }

  /** The next segment is filled twice as fast as the second half of this one is used. */
  #nextSegmentTargetBytes(offset: number): number {
    return Math.min(this.#segmentBytesMax, 2 * (offset - this.#segmentBytesMax / 2));
  }

  /**
   * Writes and syncs one slice. @returns whether to call it again. @throws the disk's errors, except for a full disk.
   */
  prepareSlice(offset: number): boolean {
    if (!this.hasWork(offset)) return false;
    try {
      if (this.#isCurrentBehind(offset) && this.#currentPath !== undefined) {
        this.#fillFile ??= this.#disk.open(this.#currentPath, "write");
        this.#filled = this.#fill(this.#fillFile, Math.max(this.#filled, offset));
        return true;
      }
      this.#nextFile ??= this.#create();
      this.#nextFilled = this.#fill(this.#nextFile, this.#nextFilled);
      return true;
    } catch (error) {
      if (!isNoSpace(error)) throw error;
      this.#isDiskFull = true;
      return false;
    }
  }

  /** The disk has free space again. */
  resume(): void {
    this.#isDiskFull = false;
  }

  /** Returns the file of the next segment, preallocated or not. The caller writes its header and renames it. */
  takeNext(): { path: string; file: DiskFile } {
    this.#nextFile ??= this.#create();
    this.#isDiskFull = false;
    return { path: this.#path(), file: this.#nextFile };
  }

  close(): void {
    this.#fillFile?.close();
    this.#fillFile = undefined;
    this.#nextFile?.close();
    this.#nextFile = undefined;
  }

  #create(): DiskFile {
    const path = this.#path();
    if (this.#disk.exists(path)) this.#disk.remove(path);
    const file = this.#disk.open(path, "create");
    try {
      file.allocate(this.#segmentBytesMax);
    } catch (error) {
      file.close();
      throw error;
    }
    this.#nextFilled = 0;
    return file;
  }

  /** Writes and syncs one slice of zeros at `from`. @returns the offset at which the slice ends. */
  #fill(file: DiskFile, from: number): number {
    const length = Math.min(sliceBytes, this.#segmentBytesMax - from);
    for (let at = 0; at < length; at += this.#chunkBytes) {
      file.write(from + at, [zeros.subarray(0, Math.min(this.#chunkBytes, length - at))]);
    }
    let failure: Error | undefined;
    file.sync((failed) => {
      failure = failed;
    });
    if (failure !== undefined) throw failure;
    return from + length;
  }

  #path(): string {
    return `${this.#directory}/${nextSegmentFile}`;
  }
}
