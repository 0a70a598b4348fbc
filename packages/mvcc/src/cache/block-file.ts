import type { Clock, Timer } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import { crc32c } from "@quorate/common/internal/crc32c";
import { Block } from "../record/block.js";
import { KeyIndex } from "./key-index.js";
import { keyLatin1Of } from "../record/record.js";
import { backgroundCalls, type FileCalls } from "../backend/file/file-calls.js";
import { freeBytesMin } from "../owner/space.js";
import { ScratchFile } from "../backend/file/files.js";

/** The default limit on the file's size. */
export const blockFileBytesMax = 2048 * 1024 * 1024;
/** The interval at which free disk space is checked while the file exists. */
const spaceCheckIntervalMs = 5000;
/** Space is allocated in whole units, so that a freed slot fits another block. */
const unitBytes = 16_384;
/** Blocks are written in batches of this size, because each write wakes another thread. */
const batchBytes = 1024 * 1024;
/** The limit on queued and in-flight writes. Blocks that arrive beyond it are not stored. */
const writingBytesMax = 8 * 1024 * 1024;
const padding = new Uint8Array(unitBytes);
/** The default memory limit for the key indexes of stored blocks, which is enough for 2.5 million keys. */
const indexBytesDefault = 32 * 1024 * 1024;

/** Where a block is in the file. */
export type Slot = {
  readonly file: ScratchFile;
  /** The offset in the file. Like `units`, it is in multiples of `unitBytes`. */
  readonly position: number;
  readonly units: number;
  /** The number of record offsets, which precede the records in the slot. `size` counts the bytes of both. */
  readonly startsLength: number;
  readonly size: number;
  /** CRC-32C of those bytes. */
  readonly checksum: number;
  /** Finds single keys in the file; undefined when there was no memory for it. */
  readonly index: KeyIndex | undefined;
  /** The block itself, until it is written. */
  block: Block | undefined;
  isDropped: boolean;
};

/**
 * The second tier of the block cache: an unlinked temporary file for the blocks that do not fit into memory. A block
 * holds the latest records of up to 512 consecutive keys, and reading one back takes a fiftieth of the time of building
 * it from SQL. The file holds only copies, so a failure costs only time. Reads verify checksums, and a corrupt file is
 * discarded.
 */
export class BlockFile {
  readonly #path: string;
  readonly #bytesMax: number;
  readonly #indexBytesMax: number;
  readonly #clock: Clock;
  readonly #files: FileCalls;
  #file: ScratchFile | undefined;
  /** The allocated length of the file, in multiples of `unitBytes`. */
  #end = 0;
  /** The size to which the file may grow. It is 0 until free space has been measured. */
  #endMax = 0;
  /** Positions that are free again, by their number of units. */
  #free = new Map<number, number[]>();
  /** The slots whose write has not begun. `#writingBytes` counts them and the writes in flight. */
  #waiting: Slot[] = [];
  #waitingBytes = 0;
  #writingBytes = 0;
  #indexBytes = 0;
  readonly #slab = new ByteSlab();
  #scratchBuffer = newMemory(0);
  #isCheckingSpace = false;
  #timer: Timer | undefined;
  #isClosed = false;

  /** @param options `path` is the file's name until it is unlinked, right after its creation. */
  constructor(
    options: { path: string; bytesMax: number; indexBytesMax?: number | undefined },
    ports: { clock: Clock; files?: FileCalls },
  ) {
    this.#indexBytesMax = options.indexBytesMax ?? indexBytesDefault;
    this.#path = options.path;
    this.#bytesMax = options.bytesMax;
    this.#clock = ports.clock;
    this.#files = ports.files ?? backgroundCalls;
  }

  get indexBytes(): number {
    return this.#indexBytes;
  }

  /** True if blocks can be stored now. The first call returns false and starts measuring the free space. */
  hasFreeSpace(): boolean {
    return this.#acceptsWrites() && this.#end * unitBytes < this.#endMax;
  }

  /** Stores a block. @returns undefined if there is no space now. */
  store(block: Block): Slot | undefined {
    if (!this.#acceptsWrites()) return undefined;
    const { bytes, starts } = block.parts;
    const size = starts.byteLength + bytes.length;
    const units = Math.ceil(size / unitBytes);
    const position = this.#free.get(units)?.pop() ?? this.#grow(units);
    if (position === undefined) return undefined;
    this.#file ??= new ScratchFile(this.#files, this.#path);
    const file = this.#file;
    const index = this.#indexBytes < this.#indexBytesMax ? new KeyIndex(block) : undefined;
    this.#indexBytes += index?.memoryBytes ?? 0;
    const checksum = crc32c(bytes, crc32c(new Uint8Array(starts.buffer, starts.byteOffset, starts.byteLength)));
    const slot: Slot = {
      file,
      position,
      units,
      startsLength: starts.length,
      size,
      checksum,
      index,
      block,
      isDropped: false,
    };
    this.#waiting.push(slot);
    this.#waitingBytes += size;
    this.#writingBytes += size;
    if (this.#waitingBytes >= batchBytes) this.#write(file);
    return slot;
  }

  /**
   * The block of a slot, if the file still has it.
   * @param options `isBorrowed`: the block is valid only until the next `load`, which reuses its buffer. Allocating a
   * buffer takes twice as long as the read.
   */
  load(slot: Slot, options: { isBorrowed: boolean }): Block | undefined {
    if (slot.block !== undefined) return slot.block;
    if (slot.file !== this.#file) return undefined;
    const found = options.isBorrowed ? this.#borrowScratch(slot.size) : newMemory(slot.size);
    if (!slot.file.read(found, slot.position * unitBytes)) return undefined;
    if (crc32c(found) !== slot.checksum) {
      this.#discardFile(slot.file);
      return undefined;
    }
    const starts = new Uint32Array(found.buffer, 0, slot.startsLength);
    return new Block(found.subarray(starts.byteLength), starts, options);
  }

  /** The record of a key in a slot. Undefined means that the key does not exist, and null is a cache miss. */
  find(slot: Slot, key: Uint8Array, keyLatin1: string): Uint8Array | undefined | null {
    if (slot.block !== undefined) return slot.block.find(keyLatin1);
    const { index, file, position, startsLength } = slot;
    if (index === undefined || file !== this.#file) return null;
    const bytesAt = position * unitBytes + startsLength * Uint32Array.BYTES_PER_ELEMENT;
    for (let recordIndex = index.next(key, 0); recordIndex >= 0; recordIndex = index.next(key, recordIndex + 1)) {
      const record = this.#slab.take(index.sizeAt(recordIndex));
      if (!file.read(record, bytesAt + index.startAt(recordIndex))) return null;
      if (!index.isIntact(recordIndex, record)) {
        this.#discardFile(file);
        return null;
      }
      if (keyLatin1Of(record) === keyLatin1) return record;
    }
    return undefined;
  }

  /** Frees a slot, which must not be used again. */
  drop(slot: Slot): void {
    slot.isDropped = true;
    // A pending write would overwrite the slot's next block, so such a slot is reused only after its write.
    if (slot.block === undefined) this.#reuse(slot);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#timer = undefined;
    if (this.#file !== undefined) this.#discardFile(this.#file);
  }

  #acceptsWrites(): boolean {
    if (this.#isClosed || this.#writingBytes > writingBytesMax) return false;
    if (this.#timer === undefined && !this.#isCheckingSpace) this.#checkFreeSpace();
    return true;
  }

  #borrowScratch(size: number): Uint8Array {
    if (this.#scratchBuffer.length < size) this.#scratchBuffer = newMemory(Math.ceil(size / unitBytes) * unitBytes);
    return this.#scratchBuffer.subarray(0, size);
  }

  #grow(units: number): number | undefined {
    const position = this.#end;
    if ((position + units) * unitBytes > this.#endMax) return undefined;
    this.#end += units;
    return position;
  }

  /** Writes the queued blocks, with one call for each group of adjacent slots. */
  #write(file: ScratchFile): void {
    const slots = this.#waiting.sort((a, b) => a.position - b.position);
    this.#waiting = [];
    this.#waitingBytes = 0;
    for (let from = 0, to = 1; from < slots.length; to++) {
      const last = slots[to - 1] as Slot;
      if (slots[to]?.position === last.position + last.units) continue;
      this.#writeAdjacent(file, slots.slice(from, to));
      from = to;
    }
  }

  #writeAdjacent(file: ScratchFile, slots: readonly Slot[]): void {
    const buffers = slots.flatMap(buffersOf);
    file.write(buffers, (slots[0] as Slot).position * unitBytes, (isWritten) => {
      for (const slot of slots) {
        this.#writingBytes -= slot.size;
        slot.block = undefined;
        if (slot.isDropped) this.#reuse(slot);
      }
      if (!isWritten) this.#discardFile(file);
    });
  }

  #reuse(slot: Slot): void {
    if (slot.file !== this.#file) return;
    this.#indexBytes -= slot.index?.memoryBytes ?? 0;
    const free = this.#free.get(slot.units);
    if (free === undefined) this.#free.set(slot.units, [slot.position]);
    else free.push(slot.position);
  }

  /** Checks the free space periodically. If the disk fills up, the file is discarded to make space for real data. */
  #checkFreeSpace(): void {
    this.#isCheckingSpace = true;
    void this.#files.freeBytes(this.#path).then((freeBytes = 0) => {
      this.#isCheckingSpace = false;
      if (this.#isClosed) return;
      const spare = freeBytes - freeBytesMin.cache;
      if (spare < 0 && this.#file !== undefined) this.#discardFile(this.#file);
      else this.#endMax = Math.min(this.#bytesMax, this.#end * unitBytes + Math.max(spare, 0));
      this.#timer = this.#clock.after(spaceCheckIntervalMs, () => {
        this.#timer = undefined;
        if (this.#file !== undefined) this.#checkFreeSpace();
      });
    });
  }

  #discardFile(file: ScratchFile): void {
    if (file !== this.#file) return;
    for (const slot of this.#waiting) {
      this.#writingBytes -= slot.size;
      slot.block = undefined;
    }
    this.#waiting = [];
    this.#waitingBytes = 0;
    this.#indexBytes = 0;
    file.close();
    this.#file = undefined;
    this.#free = new Map();
    this.#end = 0;
    this.#endMax = 0;
  }
}

function newMemory(size: number): Uint8Array {
  return new Uint8Array(Buffer.allocUnsafeSlow(size).buffer);
}

/** The buffers that make up a slot in the file, padded to whole units. */
function buffersOf(slot: Slot): Uint8Array[] {
  const { bytes, starts } = (slot.block as Block).parts;
  const rest = slot.units * unitBytes - slot.size;
  return [new Uint8Array(starts.buffer, starts.byteOffset, starts.byteLength), bytes, padding.subarray(0, rest)];
}
