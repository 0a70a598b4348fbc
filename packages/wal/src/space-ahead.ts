import { type Disk, type DiskFile, isNoSpace } from "@quorate/common";

/** Zeros written in one go: about a third of a millisecond with its sync on the disks this was measured on. */
const sliceBytes = 256 * 1024;
/** Zeros kept in front of the batches while the log is busy. */
const leadBytes = 1024 * 1024;
/** Zeros kept there while it is quiet. A member that nobody writes to shall not write a whole segment for nothing. */
const quietLeadBytes = 4 * leadBytes;
const zeros = new Uint8Array(sliceBytes);
/**
 * Linux keeps what one call has written as one piece of its cache, and walks through all pages of
 * the piece each time that one of them is written or synced. So zeros for short batches are written
 * page by page.
 */
const pageBytes = 4096;
/** A batch with entries is longer. Others only say how far the log is committed. */
const entryBatchBytesMin = 96;

/** Above this average size of a batch, zeros would double much writing to save little of each sync. */
const filledBatchBytesMax = 16 * 1024;

/** The name of a segment that is not yet one. */
export const nextSegmentFile = "next.tmp";

/**
 * Prepares space for batches. A sync that has to record new extents costs up to twice one that only writes data, so zeros are written
 * ahead in slices: in the current segment first, then, when half of it is used, in the next one.
 */
export class SpaceAhead {
  readonly #directory: string;
  readonly #segmentBytesMax: number;
  readonly #fills: boolean;
  readonly #disk: Disk;
  #current: string | undefined;
  /** The current segment, opened once more: each open file is told of a failed sync once, and who writes batches has to hear of it. */
  #filler: DiskFile | undefined;
  /** Bytes of the current segment whose space is known to be there. */
  #filled = 0;
  #next: DiskFile | undefined;
  #nextFilled = 0;
  /** A full disk is no reason to stop before a batch meets it. */
  #hasGivenUp = false;
  #averageBatchBytes = 0;
  /** The last batch with entries was longer than a slice, or batches are long on average. */
  #isOvertaken = false;
  /** Zeros that are written with one call. */
  #pieceBytes = pageBytes;

  constructor(options: { directory: string; segmentBytesMax: number; fillAhead: boolean }, disk: Disk) {
    this.#directory = options.directory;
    this.#segmentBytesMax = options.segmentBytesMax;
    this.#fills = options.fillAhead;
    this.#disk = disk;
  }

  /** Batches go to `file` at `path` now, which has its space up to `spaceUpTo` at least. */
  begin(file: DiskFile, path: string, spaceUpTo: number): void {
    const isPrepared = file === this.#next;
    this.#filler?.close();
    this.#filler = undefined;
    this.#current = path;
    this.#filled = isPrepared ? Math.max(this.#nextFilled, spaceUpTo) : spaceUpTo;
    this.#next = undefined;
    this.#nextFilled = 0;
  }

  /**
   * Takes note of a batch. While batches are long no zeros are written: each would be written over at once, and
   * what a sync of so much takes hardly changes with the extents that it records.
   */
  wrote(batchBytes: number): void {
    if (batchBytes < entryBatchBytesMin) return;
    this.#averageBatchBytes += (Math.min(batchBytes, sliceBytes) - this.#averageBatchBytes) / 16;
    this.#isOvertaken = batchBytes > sliceBytes || this.#averageBatchBytes > filledBatchBytesMax;
    this.#pieceBytes = batchBytes > pageBytes ? 4 * pageBytes : pageBytes;
  }

  /** Where the prepared space of the current segment ends. */
  get filledUpTo(): number {
    return this.#filled;
  }

  /** Whether batches are about to overtake the zeros. */
  isShort(offset: number): boolean {
    if (!this.#fills || this.#hasGivenUp || this.#isOvertaken) return false;
    if (this.#filled < this.#segmentBytesMax && this.#filled - offset < leadBytes) return true;
    return this.#nextFilled < this.#nextNeeds(offset);
  }

  /** Whether `prepareSlice` has anything to do. */
  hasWork(offset: number): boolean {
    if (!this.#fills || this.#hasGivenUp || this.#isOvertaken) return false;
    if (this.#isCurrentShort(offset)) return true;
    const needed = this.#nextNeeds(offset);
    return needed > 0 && this.#nextFilled < Math.min(this.#segmentBytesMax, needed + quietLeadBytes);
  }

  #isCurrentShort(offset: number): boolean {
    return this.#filled < this.#segmentBytesMax && this.#filled - offset < quietLeadBytes;
  }

  /** The next segment is filled twice as fast as the second half of this one is used. */
  #nextNeeds(offset: number): number {
    return Math.min(this.#segmentBytesMax, 2 * (offset - this.#segmentBytesMax / 2));
  }

  /** Writes and syncs one slice. @returns whether there is more to do. @throws what the disk throws, but for a full disk. */
  prepareSlice(offset: number): boolean {
    if (!this.hasWork(offset)) return false;
    try {
      if (this.#isCurrentShort(offset) && this.#current !== undefined) {
        this.#filler ??= this.#disk.open(this.#current, "write");
        this.#filled = this.#fill(this.#filler, Math.max(this.#filled, offset));
        return true;
      }
      this.#next ??= this.#create();
      this.#nextFilled = this.#fill(this.#next, this.#nextFilled);
      return true;
    } catch (error) {
      if (!isNoSpace(error)) throw error;
      this.#hasGivenUp = true;
      return false;
    }
  }

  /** The disk has free space again. */
  resume(): void {
    this.#hasGivenUp = false;
  }

  /** The file of the next segment, prepared or not; the caller writes its front and gives it its name. */
  takeNext(): { path: string; file: DiskFile } {
    this.#next ??= this.#create();
    this.#hasGivenUp = false;
    return { path: this.#path(), file: this.#next };
  }

  close(): void {
    this.#filler?.close();
    this.#filler = undefined;
    this.#next?.close();
    this.#next = undefined;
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

  #fill(file: DiskFile, from: number): number {
    const length = Math.min(sliceBytes, this.#segmentBytesMax - from);
    for (let at = 0; at < length; at += this.#pieceBytes) {
      file.write(from + at, [zeros.subarray(0, Math.min(this.#pieceBytes, length - at))]);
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
