import type { Clock } from "@quorate/common";
import type { ProposalDropReason, ProposedEntry, RaftInput } from "@quorate/raft";

/** Bytes that may wait for a leader; more are rejected. */
const heldBytesMax = 67_108_864;
const overheadBytes = 128;
/** Added to the request timeout, because the API layer times out its own proposals slightly late. */
const graceMs = 1000;
/** New proposals cause a search for expired ones at most this often. */
const sweepMs = 100;

/** A proposal of this member, or one that another member has forwarded. */
export type HeldInput = Extract<RaftInput, { kind: "propose" | "propose-conf-change" | "message" }>;
type Held = Readonly<{ input: HeldInput; bytes: number; expiresAtMs: number }>;

/**
 * Proposals that came while there was no leader, while the leader was handing over, or while there
 * was no connection to it. As in etcd they wait for a leader as long as their caller does: most
 * elections are over sooner.
 */
export class HeldProposals {
  readonly #clock: Clock;
  readonly #bytesMax: number;
  /** How long a proposal may wait for a leader. */
  readonly #waitMs: number;
  /** Oldest first, keyed by the serial of the request where there is one. */
  readonly #held = new Map<number | symbol, Held>();
  #sweepAtMs = Number.NEGATIVE_INFINITY;
  #bytes = 0;
  /** The expiry time of each proposal, keyed by the buffer of its entry. */
  readonly #expiryByEntry = new WeakMap<Uint8Array, number>();

  /** @param options how long a caller waits, and the most bytes of proposals that may wait here. */
  constructor(options: { requestTimeoutMs: number; heldBytes?: number | undefined }, ports: { clock: Clock }) {
    this.#bytesMax = Math.min(options.heldBytes ?? heldBytesMax, heldBytesMax);
    this.#waitMs = options.requestTimeoutMs;
    this.#clock = ports.clock;
  }

  get size(): number {
    return this.#held.size;
  }

  /** @returns false if the byte limit is reached. */
  hold(input: HeldInput): boolean {
    const bytes = bytesOf(input) + overheadBytes;
    if (this.#clock.monotonicMs() >= this.#sweepAtMs) this.#dropExpired();
    if (this.#bytes + bytes > this.#bytesMax) return false;
    const expiresAtMs = this.#expiryOf(input);
    if (expiresAtMs <= this.#clock.monotonicMs()) return true; // its caller has given up
    const key = (input.kind === "message" ? undefined : input.proposalId) ?? Symbol();
    this.#delete(key);
    this.#held.set(key, { input, bytes, expiresAtMs });
    this.#bytes += bytes;
    return true;
  }

  /** There is a leader. @returns the proposals that waited, oldest first. */
  release(): readonly HeldInput[] {
    if (this.#held.size === 0) return [];
    this.#dropExpired();
    const inputs = Array.from(this.#held.values(), ({ input }) => input);
    this.#held.clear();
    this.#bytes = 0;
    return inputs;
  }

  /** Removes a proposal whose caller no longer waits. @returns false if it is not held. */
  remove(serial: number): boolean {
    return this.#delete(serial);
  }

  #delete(key: number | symbol): boolean {
    const held = this.#held.get(key);
    if (held === undefined) return false;
    this.#held.delete(key);
    this.#bytes -= held.bytes;
    return true;
  }

  /** A proposal may be tried and held again several times; its time counts from the first. */
  #expiryOf(input: HeldInput): number {
    if (input.kind === "propose-conf-change") return Number.POSITIVE_INFINITY;
    const data = firstDataOf(input);
    const known = data && this.#expiryByEntry.get(data);
    const expiresAtMs = known ?? this.#clock.monotonicMs() + this.#waitMs + graceMs;
    if (data !== undefined) this.#expiryByEntry.set(data, expiresAtMs);
    return expiresAtMs;
  }

  /** Needed for forwarded and internal proposals, which the API layer does not time out. */
  #dropExpired(): void {
    const nowMs = this.#clock.monotonicMs();
    this.#sweepAtMs = nowMs + sweepMs;
    for (const [key, { expiresAtMs }] of this.#held) if (expiresAtMs <= nowMs) this.#delete(key);
  }
}

/** The bytes of a proposal's entry stay the same object, whatever message they are put into. */
function firstDataOf(input: Exclude<HeldInput, { kind: "propose-conf-change" }>): Uint8Array | undefined {
  if (input.kind === "propose") return input.data;
  return input.message.kind === "propose" ? input.message.entries[0]?.data : undefined;
}

function bytesOf(input: HeldInput): number {
  if (input.kind === "propose") return input.data.length;
  if (input.kind === "propose-conf-change") return input.change.context.length;
  if (input.message.kind !== "propose") return 0;
  return input.message.entries.reduce((bytes: number, entry: ProposedEntry) => bytes + entry.data.length, 0);
}

/**
 * True when a proposal that was dropped for this reason may well succeed once there is a leader.
 */
export function isRetryableWithLeader(reason: ProposalDropReason): boolean {
  return reason === "no-leader" || reason === "electing" || reason === "transferring";
}
