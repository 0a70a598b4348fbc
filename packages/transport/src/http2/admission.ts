import type { Clock } from "@quorate/common";
import type { Limits } from "../limits.js";
import type { Wheel, WheelEntry } from "../wheel.js";

/** The connection of a request, as far as admission needs it. */
export interface Sender {
  /** DATA bytes received since it opened. */
  readonly dataBytes: number;
}

/** A stream whose current message is larger than its window. */
export interface Applicant {
  readonly connection: Sender;
  /** Opens the window for the whole message. */
  admit(): void;
  /** Fails the request: its client has stopped sending, and others wait for the memory. */
  evict(): void;
}

type Grant = {
  readonly bytes: number;
  /** The message is complete, and its handler is working on it. */
  isReceived: boolean;
  /** Counted in `activeBytes`. */
  isActive: boolean;
  sinceMs: number;
};

/** The large requests of one connection. */
type Account = {
  readonly waiting: Map<Applicant, number>;
  readonly grants: Map<Applicant, Grant>;
  grantedBytes: number;
  /** `Sender.dataBytes` at the last sweep. */
  dataBytes: number;
  progressMs: number;
};

const sweepMs = 100;
/** A connection that delivers less between two sweeps is slow, and others do not wait for it. */
const fastBytesMin = 128 * 1024;

/**
 * Admission control for large request messages, which bounds the memory that they occupy. A message that is larger
 * than its stream's flow-control window gets window for all its bytes or for none, so every admitted message can
 * complete however a client interleaves its frames. Connections are served round-robin, each in order of arrival.
 *
 * Three sums limit admission: `admittedBytes` for messages that arrive quickly or are being handled,
 * and, with those of slow clients included, a quarter of `heldBytesPerConnection` and half of
 * `heldBytesTotal`. A message that exceeds one of them by itself is admitted alone.
 */
export class Admission implements WheelEntry {
  wheelNext: WheelEntry | undefined = undefined;
  wheelPrevious: WheelEntry | undefined = undefined;
  wheelSlot = -1;
  expiresMs = 0;
  readonly #limits: Limits;
  readonly #clock: Clock;
  readonly #wheel: Wheel;
  readonly #accounts = new Map<Sender, Account>();
  /** Accounts with waiting messages, the next one first. */
  readonly #turns = new Set<Account>();
  #activeBytes = 0;
  #grantedBytes = 0;

  constructor(limits: Limits, ports: { clock: Clock; wheel: Wheel }) {
    this.#limits = limits;
    this.#clock = ports.clock;
    this.#wheel = ports.wheel;
  }

  /** Queues a message of `bytes`. `admit` may run before this returns. */
  request(applicant: Applicant, bytes: number): void {
    const account = this.#accountOf(applicant.connection);
    account.waiting.set(applicant, bytes);
    this.#turns.add(account);
    this.#admitWaiting();
    this.#planSweep();
  }

  /** The message is complete. It counts until `release`, so that a slow disk slows clients down. */
  received(applicant: Applicant): void {
    const grant = this.#accounts.get(applicant.connection)?.grants.get(applicant);
    if (grant === undefined) return this.release(applicant); // it was sent before a smaller window took effect
    grant.isReceived = true;
    grant.sinceMs = this.#clock.monotonicMs();
    this.#setActive(grant, true);
  }

  /** The message no longer waits or occupies memory. */
  release(applicant: Applicant): void {
    const account = this.#accounts.get(applicant.connection);
    if (account === undefined) return;
    account.waiting.delete(applicant);
    if (account.waiting.size === 0) this.#turns.delete(account);
    const grant = account.grants.get(applicant);
    if (grant !== undefined) {
      account.grants.delete(applicant);
      this.#setActive(grant, false);
      account.grantedBytes -= grant.bytes;
      this.#grantedBytes -= grant.bytes;
    }
    if (account.waiting.size + account.grants.size === 0) this.#accounts.delete(applicant.connection);
    if (grant !== undefined) this.#admitWaiting();
  }

  /** The periodic sweep. It marks slow connections, releases overdue grants and evicts stalled requests. */
  onExpire(): void {
    const nowMs = this.#clock.monotonicMs();
    const { stalledRequestMs } = this.#limits;
    const overdue: Applicant[] = [];
    const stalled: Applicant[] = [];
    for (const [{ dataBytes }, account] of this.#accounts) {
      const delivered = dataBytes - account.dataBytes;
      account.dataBytes = dataBytes;
      if (delivered > 0) account.progressMs = nowMs;
      for (const [applicant, grant] of account.grants) {
        const ageMs = nowMs - grant.sinceMs;
        if (grant.isReceived) {
          if (ageMs >= stalledRequestMs) overdue.push(applicant); // such as a wait for a lock
        } else if (ageMs >= sweepMs) {
          this.#setActive(grant, delivered >= fastBytesMin);
          if (Math.min(ageMs, nowMs - account.progressMs) >= stalledRequestMs) stalled.push(applicant);
        }
      }
    }
    for (const applicant of overdue) this.release(applicant);
    for (const applicant of stalled) {
      if (this.#admitWaiting() !== "out-of-memory") break;
      applicant.evict();
    }
    this.#admitWaiting();
    this.#planSweep();
  }

  /** @returns "out-of-memory" when the next message waits for the listener's total. */
  #admitWaiting(): "out-of-memory" | undefined {
    const { admittedBytes, heldBytesPerConnection, heldBytesTotal } = this.#limits;
    for (const account of this.#turns) {
      const [applicant, bytes] = account.waiting.entries().next().value as [Applicant, number];
      if (!fits(bytes, account.grantedBytes, heldBytesPerConnection / 4)) continue;
      if (!fits(bytes, this.#grantedBytes, heldBytesTotal / 2)) return "out-of-memory";
      if (!fits(bytes, this.#activeBytes, admittedBytes)) return undefined;
      account.waiting.delete(applicant);
      this.#turns.delete(account);
      if (account.waiting.size > 0) this.#turns.add(account); // this loop reaches it again, last
      const grant = { bytes, isReceived: false, isActive: false, sinceMs: this.#clock.monotonicMs() };
      account.grants.set(applicant, grant);
      account.grantedBytes += bytes;
      this.#grantedBytes += bytes;
      this.#setActive(grant, true);
      applicant.admit();
    }
    return undefined;
  }

  #setActive(grant: Grant, isActive: boolean): void {
    if (grant.isActive !== isActive) this.#activeBytes += isActive ? grant.bytes : -grant.bytes;
    grant.isActive = isActive;
  }

  #accountOf(sender: Sender): Account {
    let account = this.#accounts.get(sender);
    if (account === undefined) {
      const progress = { dataBytes: sender.dataBytes, progressMs: this.#clock.monotonicMs() };
      account = { waiting: new Map(), grants: new Map(), grantedBytes: 0, ...progress };
      this.#accounts.set(sender, account);
    }
    return account;
  }

  #planSweep(): void {
    if (this.wheelSlot >= 0 || this.#accounts.size === 0) return;
    this.expiresMs = this.#clock.monotonicMs() + sweepMs;
    this.#wheel.add(this);
  }
}

function fits(bytes: number, used: number, max: number): boolean {
  return used === 0 || used + bytes <= max;
}
