import type { MemberId } from "@quorate/common";
import type { RequestId } from "@quorate/state-machine";

const serialBits = 48n;
const serialSpan = 2 ** 48;

/** Identifies one of several API threads that generate IDs for the same member. */
export type FrontPlace = Readonly<{ front: number; fronts: number }>;

const onlyFront: FrontPlace = { front: 0, fronts: 1 };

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
  readonly #place: FrontPlace;
  readonly #first: number;
  #serial: number;

  /** @param startMs wall time of the start, in milliseconds since the Unix epoch; the same for all API threads. */
  constructor(member: MemberId, startMs: number, place = onlyFront) {
    this.proposer = Number(member & 0xffffn);
    this.#place = place;
    const first = (Math.floor(startMs) % 2 ** 40) * 256;
    this.#first = first - (first % place.fronts);
    this.#serial = this.#first + place.front;
  }

  /** The next id's serial number. It wraps at 2^48, after some 35 years. */
  next(): number {
    const { front, fronts } = this.#place;
    const next = this.#serial + fronts;
    this.#serial = next < serialSpan ? next : front;
    return this.#serial;
  }

  /** The index of the API thread that generated a serial. */
  frontOf(serial: number): number {
    return serial % this.#place.fronts;
  }

  /**
   * False for an ID of another member, or from before this member's last start. No client here waits for its response.
   */
  mayBeAwaited({ proposer, serial }: RequestId): boolean {
    if (proposer !== this.proposer) return false;
    const since = serial - this.#first;
    return (since < 0 ? since + serialSpan : since) < serialSpan / 2;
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
