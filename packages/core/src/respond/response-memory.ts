import type { ReadMemory } from "@quorate/mvcc";
import { type MemoryGauge, type ResponseBounds, responseBoundsOf } from "../contract/core-options.js";

/** The chunk size while memory is tight. A response of this size is always sent at once. */
const smallBytesMax = 16_384;
/** While memory is plentiful, a response of up to this many chunks is sent at once. */
const atOnceChunksMax = 4;
/**
 * A read is rejected when its sorted result is this many times the memory for sorts, because each pass rescans the
 * range.
 */
const sortPassesMax = 8;

/**
 * Accounts for the memory of responses that are being read or wait for their clients. It decides only how a response is
 * produced: in one pass or two, in large chunks or small ones, now or a little later.
 */
export class ResponseMemory {
  /** Bytes that responses hold in the core. */
  heldBytes = 0;
  /** The limits for reads, which may be rejected. */
  readonly forReads: ReadMemory;
  /** The limits for the responses of applied writes, which must not be rejected. */
  readonly forWrites: ReadMemory;
  readonly bounds: ResponseBounds;
  readonly #gauge: MemoryGauge | undefined;
  #sortBytes = 0;

  constructor(options: { memory?: ResponseBounds | undefined }, ports: { memoryGauge?: MemoryGauge | undefined }) {
    this.bounds = responseBoundsOf(options);
    this.#gauge = ports.memoryGauge;
    this.forWrites = {
      stepBytes: () => this.chunkBytes,
      reserveSort: () => this.#reserveSort(),
      releaseSort: (bytes) => {
        this.#sortBytes -= bytes;
        this.heldBytes -= bytes;
      },
      sortedBytesMax: Number.POSITIVE_INFINITY,
      allocated: (bytes) => this.allocated(bytes),
    };
    const { bounds } = this;
    this.forReads = {
      ...this.forWrites,
      get sortedBytesMax() {
        return sortPassesMax * bounds.sortBytes;
      },
    };
  }

  /** Bytes that are read or sent at a time. */
  get chunkBytes(): number {
    return this.isTight ? this.#smallBytes : this.bounds.chunkBytes;
  }

  /** True when responses should hold no more than what they are sending. */
  get isTight(): boolean {
    return this.#isTightWith(0);
  }

  get isUnderPressure(): boolean {
    return this.#gauge !== undefined && this.#gauge.pressure() !== "none";
  }

  get isCritical(): boolean {
    return this.#gauge?.pressure() === "critical";
  }

  /** True when further chunks should wait until clients have read. */
  get isFull(): boolean {
    return this.#unsentBytes > this.bounds.responseBytes / (this.isCritical ? 8 : 1);
  }

  /** True when a response that is in memory may go to its connection at once, whether its client reads or not. */
  maySendAtOnce(bytes: number): boolean {
    return bytes <= this.#smallBytes || (bytes <= atOnceChunksMax * this.bounds.chunkBytes && !this.isTight);
  }

  /**
   * True when a response that has grown to `bytes` may stay in memory. `heldBytes` of those are already counted here.
   */
  mayKeep(bytes: number, heldBytes: number): boolean {
    return bytes <= this.#smallBytes || (bytes <= this.bounds.rangeBytes && !this.#isTightWith(bytes - heldBytes));
  }

  /** Bytes that are reserved for sorts in progress. */
  get sortBytes(): number {
    return this.#sortBytes;
  }

  /** @see MemoryGauge.dropStalled */
  dropStalled(stalledMs: number): boolean {
    return this.#gauge?.dropStalled?.(stalledMs) === true;
  }

  /** @see MemoryGauge.allocated */
  allocated(bytes: number): void {
    this.#gauge?.allocated(bytes);
  }

  get #smallBytes(): number {
    return Math.min(smallBytesMax, this.bounds.chunkBytes);
  }

  get #unsentBytes(): number {
    return this.#gauge?.unsentBytes() ?? 0;
  }

  #isTightWith(moreBytes: number): boolean {
    if (this.heldBytes + this.#unsentBytes + moreBytes > this.bounds.responseBytes / 2) return true;
    return this.isUnderPressure;
  }

  /** Each sort gets half of what the others have left. */
  #reserveSort(): number {
    const bytes = Math.max(Math.floor((this.bounds.sortBytes - this.#sortBytes) / 2), this.chunkBytes);
    this.#sortBytes += bytes;
    this.heldBytes += bytes;
    return bytes;
  }
}
