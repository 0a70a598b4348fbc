import type { MemberId } from "@quorate/common";
import type { RequestId } from "@quorate/state-machine";

const serialBits = 48n;
const serialModulus = 2 ** 48;

/** Identifies one of several API threads (threads that serve client sockets) that generate IDs for the same member. */
export type ApiThreadSlot = Readonly<{ threadIndex: number; threadCount: number }>;

const singleThreadSlot: ApiThreadSlot = { threadIndex: 0, threadCount: 1 };

/**
 * Generates request IDs as etcd does: the low 16 bits of the member ID (the proposer), then a 48-bit serial. The serial
 * starts with 40 bits of the start time in milliseconds above an 8-bit counter, so that a restarted member does not
 * repeat its earlier IDs.
 *
 * API threads interleave their serials: a serial modulo the number of threads identifies its thread.
 */
export class RequestIds {
  /** The low 16 bits of this member's id: the same in all its request ids. */
  readonly proposer: number;
  readonly #slot: ApiThreadSlot;
  /** The serial at which this run of the process began. */
  readonly #first: number;
  #serial: number;

  /** @param startMs wall time of the start, in milliseconds since the Unix epoch; the same for all API threads. */
  constructor(member: MemberId, startMs: number, slot = singleThreadSlot) {
    this.proposer = Number(member & 0xffffn);
    this.#slot = slot;
    const first = (Math.floor(startMs) % 2 ** 40) * 256;
    this.#first = first - (first % slot.threadCount);
    this.#serial = this.#first + slot.threadIndex;
  }

  /** The next id's serial number. It wraps at 2^48, after some 35 years. */
  next(): number {
    const { threadIndex, threadCount } = this.#slot;
    const next = this.#serial + threadCount;
    this.#serial = next < serialModulus ? next : threadIndex;
    return this.#serial;
  }

  /** The index of the API thread that generated a serial. */
  threadIndexOf(serial: number): number {
    return serial % this.#slot.threadCount;
  }

  /**
   * False for an ID of another member, or from before this member's last start. No client here waits for its response.
   */
  mayBeAwaited({ proposer, serial }: RequestId): boolean {
    if (proposer !== this.proposer) return false;
    const since = serial - this.#first;
    return (since < 0 ? since + serialModulus : since) < serialModulus / 2;
  }

  /** A request's whole id, as 16 hexadecimal digits. */
  hexOf(serial: number): string {
    return this.proposer.toString(16).padStart(4, "0") + serial.toString(16).padStart(12, "0");
  }

  nextId(): RequestId {
    return { proposer: this.proposer, serial: this.next() };
  }

  /** Returns a unique lease ID: the low 63 bits of the next request ID, so that it is positive. */
  nextLeaseId(): bigint {
    const id = (BigInt(this.proposer) << serialBits) | BigInt(this.next());
    return BigInt.asUintN(63, id);
  }
}
