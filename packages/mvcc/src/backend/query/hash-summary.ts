import { combineCrc } from "../format/crc.js";
import { RowIdSet } from "../write/row-id-set.js";

/**
 * A chunk is read again completely when it loses a row. Up to this length, that costs about the one page which the
 * removal reads anyway.
 */
const chunkBytesMin = 4096;
const chunkBytesMax = 2 ** 30;
const numbersPerChunk = 4;
const bytesPerChunk = 4 * numbersPerChunk;
const chunksPerSegment = 1024;
const two32 = 0x1_0000_0000;

/**
 * The CRC and hashed length of consecutive history rows, from the end of the previous chunk to just before `endRowId`.
 */
export type HashChunk = {
  endRowId: number;
  crc: number;
  bytes: number;
  /** It has a row that the compaction removes, so the next hash has to read it again. */
  isOutdated: boolean;
  /** Its only row is the one before `endRowId`. */
  isOneRow: boolean;
};

export type SummaryBounds = Readonly<{
  /** Memory for the chunks. The larger the store, the longer each chunk becomes. */
  bytesMax: number;
  /** Each hash reads this much of the unchanged rows nevertheless, in rotation, which verifies them. */
  verifyBytes: number;
}>;

/**
 * Makes the HashKV of a compaction incremental, which would otherwise read the whole history. The summary is a queue
 * with the CRC of each chunk of rows from the previous hash. These combine into the CRC of the whole, so the next hash
 * reads only new rows and the chunks that have lost a row. That hash takes the old chunks from the front of the queue
 * and appends its own.
 *
 * Chunks refer to row IDs, which a defragmentation preserves. The summary exists only in memory.
 */
export class HashSummary {
  /** The revision of the last hash, which has marked the chunks that its own compaction changes. */
  #revision = 0;
  /** The rows that later compactions have removed without computing a hash. */
  #removed = new RowIdSet();
  readonly #bounds: SummaryBounds;
  /**
   * The queue, packed into arrays of `chunksPerSegment` chunks. `#spare` is an emptied array that is kept for reuse.
   */
  readonly #segments: Uint32Array[] = [];
  #spare: Uint32Array | undefined;
  /** Positions in the first and in the last segment. */
  #front = 0;
  #back = chunksPerSegment;
  #count = 0;
  /** The chunks of the previous hash that are still in the queue. */
  #oldCount = 0;
  #chunkBytes = chunkBytesMin;
  /** The newest chunk. It can still grow, and `#close` moves it into the queue. */
  readonly #openChunk: HashChunk = { endRowId: 0, crc: 0, bytes: 0, isOutdated: false, isOneRow: false };
  /**
   * The progress of the rotating verification. Each round has a fixed end, so that it does not chase a growing history.
   */
  readonly #rotation = { fromRowId: 0, endRowId: 0, bytesLeft: 0 };

  constructor(bounds: SummaryBounds) {
    this.#bounds = bounds;
  }

  /** True when it takes more memory than it may, as after many compactions without a hash. */
  get isTooLarge(): boolean {
    return this.#count * bytesPerChunk + this.#removed.bytes > this.#bounds.bytesMax;
  }

  /** Takes note of a row that the compaction to `revision` removes. */
  onRowsRemoved(rowId: number, revision: number): void {
    if (revision > this.#revision) this.#removed.add(rowId);
  }

  /**
   * Begins the next hash.
   * @param storeBytes an upper bound on the bytes to hash.
   * @returns the rows that were removed since the last hash without their chunks being marked.
   */
  begin(revision: number, storeBytes: number): RowIdSet {
    const [removed, rotation] = [this.#removed, this.#rotation];
    this.#removed = new RowIdSet();
    this.#revision = revision;
    this.#oldCount = this.#count;
    // Any two adjacent chunks together exceed this size, which bounds their number.
    const chunkBytes = (2 * storeBytes * bytesPerChunk) / Math.max(this.#bounds.bytesMax, 1);
    this.#chunkBytes = Math.min(Math.max(chunkBytes, chunkBytesMin), chunkBytesMax);
    const lastEndRowId = this.#openChunk.endRowId;
    if (rotation.fromRowId >= Math.min(rotation.endRowId, lastEndRowId))
      Object.assign(rotation, { fromRowId: 0, endRowId: lastEndRowId });
    rotation.bytesLeft = this.#bounds.verifyBytes;
    return removed;
  }

  /** Takes the next chunk of the previous hash. A chunk that is due for verification is marked as outdated. */
  takePrevious(): HashChunk | undefined {
    if (this.#oldCount === 0) return undefined;
    this.#oldCount--;
    const chunk = this.#shift();
    const rotation = this.#rotation;
    if (chunk.endRowId > rotation.fromRowId && rotation.fromRowId < rotation.endRowId && rotation.bytesLeft > 0) {
      rotation.fromRowId = chunk.endRowId;
      // An outdated chunk is read anyway, and may have lost most of its length, so it does not count.
      if (!chunk.isOutdated) rotation.bytesLeft -= chunk.bytes;
      chunk.isOutdated = true;
    }
    return chunk;
  }

  /** Whether this many bytes fit into one chunk. */
  fits(bytes: number): boolean {
    return bytes <= this.#chunkBytes;
  }

  /** Appends a chunk, and merges it with the previous one if both are short. */
  add(chunk: Readonly<HashChunk>): void {
    const open = this.#openChunk;
    if (!this.fits(open.bytes + chunk.bytes)) this.#close();
    open.crc = open.bytes === 0 ? chunk.crc : combineCrc(open.crc, chunk.crc, chunk.bytes);
    open.isOneRow = open.bytes === 0 && chunk.isOneRow;
    open.bytes += chunk.bytes;
    open.endRowId = chunk.endRowId;
    open.isOutdated ||= chunk.isOutdated;
  }

  /** Ends a hash that has taken all old chunks. */
  end(): void {
    this.#close();
  }

  #close(): void {
    const open = this.#openChunk;
    if (open.bytes === 0) return;
    if (this.#back === chunksPerSegment) {
      this.#segments.push(this.#spare ?? new Uint32Array(chunksPerSegment * numbersPerChunk));
      [this.#spare, this.#back] = [undefined, 0];
    }
    const [numbers, at] = [this.#segments.at(-1) as Uint32Array, numbersPerChunk * this.#back++];
    numbers[at] = open.endRowId % two32;
    numbers[at + 1] = 4 * Math.floor(open.endRowId / two32) + 2 * Number(open.isOneRow) + Number(open.isOutdated);
    numbers[at + 2] = open.crc;
    numbers[at + 3] = open.bytes;
    this.#count++;
    open.bytes = 0;
    open.isOutdated = false;
  }

  #shift(): HashChunk {
    const [numbers, at] = [this.#segments[0] as Uint32Array, numbersPerChunk * this.#front++];
    if (this.#front === chunksPerSegment) [this.#spare, this.#front] = [this.#segments.shift(), 0];
    this.#count--;
    const high = numbers[at + 1] as number;
    return {
      endRowId: (numbers[at] as number) + (high >>> 2) * two32,
      crc: numbers[at + 2] as number,
      bytes: numbers[at + 3] as number,
      isOutdated: (high & 1) === 1,
      isOneRow: (high & 2) === 2,
    };
  }
}
