import type { MemberId } from "@quorate/common";
import type { RequestId } from "@quorate/state-machine";

const serialBits = 48n;
const serialSpan = 2 ** 48;

/** One front of several that give ids for the same member. */
export type FrontPlace = Readonly<{ front: number; fronts: number }>;

const onlyFront: FrontPlace = { front: 0, fronts: 1 };

/**
 * Hands out request ids as etcd does: the low 16 bits of the member id, then 40 bits of the start
 * time in milliseconds and a counter from 8 bits upward, so that a member started again does not
 * repeat the ids of its last life.
 *
 * Fronts take turns: the rest of a serial number, divided by the number of fronts, says whose it is.
 */
export class RequestIds {
  /** The low 16 bits of this member's id: the same in all its request ids. */
  readonly proposer: number;
  readonly #place: FrontPlace;
  readonly #first: number;
  #serial: number;

  /** @param startMs wall time of the start, in milliseconds since the Unix epoch; the same for all fronts. */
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

  /** Which front has given a serial number. */
  frontOf(serial: number): number {
    return serial % this.#place.fronts;
  }

  /**
   * False for an id that another member, or this one before its last start, has given: nobody here
   * waits for that answer.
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

  /**
   * A lease id nobody else chooses: the low 63 bits of the next request id, so that it is positive.
   */
  nextLeaseId(): bigint {
    const id = (BigInt(this.proposer) << serialBits) | BigInt(this.next());
    return BigInt.asUintN(63, id);
  }
}
