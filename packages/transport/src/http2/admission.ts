import type { Clock } from "@quorate/common";
import type { Limits } from "../limits.js";
import type { TimingWheel, WheelEntry } from "../timing-wheel.js";

/** The connection of a request, as far as admission needs it. */
export interface Sender {
  /** DATA bytes received since the connection opened. */
  readonly dataBytes: number;
}

/** A stream whose current message is larger than its window. */
export interface AdmissionCandidate {
  readonly connection: Sender;
  /** Opens the window for the whole message. */
  admit(): void;
  /** Fails the request: its client has stopped sending, and others wait for the memory. */
  evict(): void;
}

/** The memory that is reserved for one admitted message. */
type Grant = {
  readonly bytes: number;
  /** The message is complete, and its handler is working on it. */
  isReceived: boolean;
  /** True while the message arrives quickly or is with its handler. It then counts in `#activeBytes`. */
  isActive: boolean;
  /** When the message was admitted or, with `isReceived`, when it was complete. */
  sinceMs: number;
};

/** The large requests of one connection. */
type ConnectionAccount = {
  /** The messages that wait for admission, with their sizes. */
  readonly waiting: Map<AdmissionCandidate, number>;
  readonly grants: Map<AdmissionCandidate, Grant>;
  grantedBytes: number;
  /** `Sender.dataBytes` at the last sweep. */
  dataBytes: number;
  /** The time of the last sweep that found new DATA bytes. */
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
 * Three limits apply. `admittedBytes` bounds the messages that arrive quickly or are being handled. All admitted
 * messages, including those of slow clients, may take a quarter of `heldBytesPerConnection` and half of
 * `heldBytesTotal`, the limits on buffered request bytes. A message that exceeds a limit by itself is admitted alone.
 */
export class Admission implements WheelEntry {
  wheelNext: WheelEntry | undefined = undefined;
  wheelPrevious: WheelEntry | undefined = undefined;
  wheelSlot = -1;
  expiresMs = 0;
  readonly #limits: Limits;
  readonly #clock: Clock;
  readonly #wheel: TimingWheel;
  readonly #accounts = new Map<Sender, ConnectionAccount>();
  /** Accounts with waiting messages, the next one first. */
  readonly #roundRobin = new Set<ConnectionAccount>();
  #activeBytes = 0;
  #grantedBytes = 0;

  constructor(limits: Limits, ports: { clock: Clock; wheel: TimingWheel }) {
    this.#limits = limits;
    this.#clock = ports.clock;
    this.#wheel = ports.wheel;
  }

  /** Queues a message of `bytes`. `admit` may run before this returns. */
  request(candidate: AdmissionCandidate, bytes: number): void {
    const account = this.#accountOf(candidate.connection);
    account.waiting.set(candidate, bytes);
    this.#roundRobin.add(account);
    this.#admitWaiting();
    this.#scheduleSweep();
  }

  /** The message is complete. It counts until `release`, so that a slow disk slows clients down. */
  received(candidate: AdmissionCandidate): void {
    const grant = this.#accounts.get(candidate.connection)?.grants.get(candidate);
    // The client sent the message without a grant, before a smaller window took effect.
    if (grant === undefined) return this.release(candidate);
    grant.isReceived = true;
    grant.sinceMs = this.#clock.monotonicMs();
    this.#setActive(grant, true);
  }

  /** The message no longer waits or occupies memory. */
  release(candidate: AdmissionCandidate): void {
    const account = this.#accounts.get(candidate.connection);
    if (account === undefined) return;
    account.waiting.delete(candidate);
    if (account.waiting.size === 0) this.#roundRobin.delete(account);
    const grant = account.grants.get(candidate);
    if (grant !== undefined) {
      account.grants.delete(candidate);
      this.#setActive(grant, false);
      account.grantedBytes -= grant.bytes;
      this.#grantedBytes -= grant.bytes;
    }
    if (account.waiting.size + account.grants.size === 0) this.#accounts.delete(candidate.connection);
    if (grant !== undefined) this.#admitWaiting();
  }

  /** The periodic sweep. It marks slow connections, releases overdue grants and evicts stalled requests. */
  onExpire(): void {
    const nowMs = this.#clock.monotonicMs();
    const { stalledRequestMs } = this.#limits;
    const overdue: AdmissionCandidate[] = [];
    const stalled: AdmissionCandidate[] = [];
    for (const [{ dataBytes }, account] of this.#accounts) {
      const delivered = dataBytes - account.dataBytes;
      account.dataBytes = dataBytes;
      if (delivered > 0) account.progressMs = nowMs;
      for (const [candidate, grant] of account.grants) {
        const ageMs = nowMs - grant.sinceMs;
        if (grant.isReceived) {
          // A handler may wait indefinitely, as for a lock, and must not block other requests meanwhile.
          if (ageMs >= stalledRequestMs) overdue.push(candidate);
        } else if (ageMs >= sweepMs) {
          this.#setActive(grant, delivered >= fastBytesMin);
          if (Math.min(ageMs, nowMs - account.progressMs) >= stalledRequestMs) stalled.push(candidate);
        }
      }
    }
    for (const candidate of overdue) this.release(candidate);
    for (const candidate of stalled) {
      if (this.#admitWaiting() !== "out-of-memory") break;
      candidate.evict();
    }
    this.#admitWaiting();
    this.#scheduleSweep();
  }

  /** @returns "out-of-memory" when the next message waits for the listener's total. */
  #admitWaiting(): "out-of-memory" | undefined {
    const { admittedBytes, heldBytesPerConnection, heldBytesTotal } = this.#limits;
    for (const account of this.#roundRobin) {
      const [candidate, bytes] = account.waiting.entries().next().value as [AdmissionCandidate, number];
      if (!fits(bytes, account.grantedBytes, heldBytesPerConnection / 4)) continue;
      if (!fits(bytes, this.#grantedBytes, heldBytesTotal / 2)) return "out-of-memory";
      if (!fits(bytes, this.#activeBytes, admittedBytes)) return undefined;
      account.waiting.delete(candidate);
      this.#roundRobin.delete(account);
      if (account.waiting.size > 0) this.#roundRobin.add(account); // this loop reaches it again, last
      const grant = { bytes, isReceived: false, isActive: false, sinceMs: this.#clock.monotonicMs() };
      account.grants.set(candidate, grant);
      account.grantedBytes += bytes;
      this.#grantedBytes += bytes;
      this.#setActive(grant, true);
      candidate.admit();
    }
    return undefined;
  }

  #setActive(grant: Grant, isActive: boolean): void {
    if (grant.isActive !== isActive) this.#activeBytes += isActive ? grant.bytes : -grant.bytes;
    grant.isActive = isActive;
  }

  #accountOf(sender: Sender): ConnectionAccount {
    let account = this.#accounts.get(sender);
    if (account === undefined) {
      const progress = { dataBytes: sender.dataBytes, progressMs: this.#clock.monotonicMs() };
      account = { waiting: new Map(), grants: new Map(), grantedBytes: 0, ...progress };
      this.#accounts.set(sender, account);
    }
    return account;
  }

  #scheduleSweep(): void {
    if (this.wheelSlot >= 0 || this.#accounts.size === 0) return;
    this.expiresMs = this.#clock.monotonicMs() + sweepMs;
    this.#wheel.add(this);
  }
}

function fits(bytes: number, used: number, max: number): boolean {
  return used === 0 || used + bytes <= max;
}
