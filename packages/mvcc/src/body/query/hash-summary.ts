import { combineCrc } from "../format/crc.js";
import { SeqSet } from "../write/seq-set.js";

/**
 * A chunk is read again completely when it loses a row. Up to this length, that costs about the one page which the
 * removal reads anyway.
 */
const pieceBytesMin = 4096;
const pieceBytesMax = 2 ** 30;
const numbersPerPiece = 4;
const bytesPerPiece = 4 * numbersPerPiece;
const piecesPerSegment = 1024;
const two32 = 0x1_0000_0000;

/**
 * The CRC and hashed length of consecutive history rows, from the end of the previous chunk to just before `endSeq`.
 */
export type Piece = {
  endSeq: number;
  crc: number;
  bytes: number;
  /** It has a row that the compaction removes, so the next hash has to read it again. */
  isOutdated: boolean;
  /** Its only row is the one before `endSeq`. */
  isOneRow: boolean;
};

export type SummaryBounds = Readonly<{
  /** Memory for the chunks. The larger the store, the longer each chunk becomes. */
  bytesMax: number;
  /** Each hash reads this much of the unchanged rows nevertheless, in rotation, which verifies them. */
  verifyBytes: number;
}>;

/**
 * Makes the hash of a compaction incremental, which would otherwise read the whole history. The summary is a queue with
 * the CRC of each chunk of rows from the previous hash. These combine into the CRC of the whole, so the next hash reads
 * only new rows and the chunks that have lost a row. It takes the old chunks from the front of the queue and appends
 * its own.
 *
 * Chunks refer to row IDs, which a defragmentation preserves. The summary exists only in memory.
 */
export class HashSummary {
  /** The revision of the last hash, which has marked the chunks that its own compaction changes. */
  #revision = 0;
  /** The rows that later compactions have removed without computing a hash. */
  #removed = new SeqSet();
  readonly #bounds: SummaryBounds;
  readonly #segments: Uint32Array[] = [];
  #spare: Uint32Array | undefined;
  /** Positions in the first and in the last segment. */
  #front = 0;
  #back = piecesPerSegment;
  #count = 0;
  #oldCount = 0;
  #pieceBytes = pieceBytesMin;
  readonly #open: Piece = { endSeq: 0, crc: 0, bytes: 0, isOutdated: false, isOneRow: false };
  /**
   * The progress of the rotating verification. Each round has a fixed end, so that it does not chase a growing history.
   */
  readonly #rotation = { fromSeq: 0, endSeq: 0, bytesLeft: 0 };

  constructor(bounds: SummaryBounds) {
    this.#bounds = bounds;
  }

  /** True when it takes more memory than it may, as after many compactions without a hash. */
  get isTooLarge(): boolean {
    return this.#count * bytesPerPiece + this.#removed.bytes > this.#bounds.bytesMax;
  }

  /** Takes note of a row that the compaction to `revision` removes. */
  noteRemoved(seq: number, revision: number): void {
    if (revision > this.#revision) this.#removed.add(seq);
  }

  /**
   * Begins the next hash.
   * @param storeBytes an upper bound on the bytes to hash.
   * @returns the rows that were removed since the last hash without their chunks being marked.
   */
  begin(revision: number, storeBytes: number): SeqSet {
    const [removed, rotation] = [this.#removed, this.#rotation];
    this.#removed = new SeqSet();
    this.#revision = revision;
    this.#oldCount = this.#count;
    // Any two adjacent chunks together exceed this size, which bounds their number.
    const pieceBytes = (2 * storeBytes * bytesPerPiece) / Math.max(this.#bounds.bytesMax, 1);
    this.#pieceBytes = Math.min(Math.max(pieceBytes, pieceBytesMin), pieceBytesMax);
    const lastEndSeq = this.#open.endSeq;
    if (rotation.fromSeq >= Math.min(rotation.endSeq, lastEndSeq))
      Object.assign(rotation, { fromSeq: 0, endSeq: lastEndSeq });
    rotation.bytesLeft = this.#bounds.verifyBytes;
    return removed;
  }

  /** Takes the next chunk of the previous hash. A chunk that is due for verification is marked as outdated. */
  takeOld(): Piece | undefined {
    if (this.#oldCount === 0) return undefined;
    this.#oldCount--;
    const piece = this.#shift();
    const rotation = this.#rotation;
    if (piece.endSeq > rotation.fromSeq && rotation.fromSeq < rotation.endSeq && rotation.bytesLeft > 0) {
      rotation.fromSeq = piece.endSeq;
      // An outdated chunk is read anyway, and may have lost most of its length, so it does not count.
      if (!piece.isOutdated) rotation.bytesLeft -= piece.bytes;
      piece.isOutdated = true;
    }
    return piece;
  }

  /** Whether this many bytes fit into one chunk. */
  fits(bytes: number): boolean {
    return bytes <= this.#pieceBytes;
  }

  /** Appends a chunk, and merges it with the previous one if both are short. */
  add(piece: Readonly<Piece>): void {
    const open = this.#open;
    if (!this.fits(open.bytes + piece.bytes)) this.#close();
    open.crc = open.bytes === 0 ? piece.crc : combineCrc(open.crc, piece.crc, piece.bytes);
    open.isOneRow = open.bytes === 0 && piece.isOneRow;
    open.bytes += piece.bytes;
    open.endSeq = piece.endSeq;
    open.isOutdated ||= piece.isOutdated;
  }

  /** Ends a hash that has taken all old chunks. */
  end(): void {
    this.#close();
  }

  #close(): void {
    const open = this.#open;
    if (open.bytes === 0) return;
    if (this.#back === piecesPerSegment) {
      this.#segments.push(this.#spare ?? new Uint32Array(piecesPerSegment * numbersPerPiece));
      [this.#spare, this.#back] = [undefined, 0];
    }
    const [numbers, at] = [this.#segments.at(-1) as Uint32Array, numbersPerPiece * this.#back++];
    numbers[at] = open.endSeq % two32;
    numbers[at + 1] = 4 * Math.floor(open.endSeq / two32) + 2 * Number(open.isOneRow) + Number(open.isOutdated);
    numbers[at + 2] = open.crc;
    numbers[at + 3] = open.bytes;
    this.#count++;
    open.bytes = 0;
    open.isOutdated = false;
  }

  #shift(): Piece {
    const [numbers, at] = [this.#segments[0] as Uint32Array, numbersPerPiece * this.#front++];
    if (this.#front === piecesPerSegment) [this.#spare, this.#front] = [this.#segments.shift(), 0];
    this.#count--;
    const high = numbers[at + 1] as number;
    return {
      endSeq: (numbers[at] as number) + (high >>> 2) * two32,
      crc: numbers[at + 2] as number,
      bytes: numbers[at + 3] as number,
      isOutdated: (high & 1) === 1,
      isOneRow: (high & 2) === 2,
    };
  }
}
