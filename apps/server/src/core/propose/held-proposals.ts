import type { Clock } from "@quorate/common";
import type { ProposalDropReason, ProposedEntry, RaftInput } from "@quorate/raft";

/** Bytes that may wait for a leader; more are refused. */
const heldBytesMax = 67_108_864;
const overheadBytes = 128;
/** A front gives up its own proposals, a little after their time is over. */
const graceMs = 1000;

/** A proposal of this member, or one that another has passed on. */
export type HeldInput = Extract<RaftInput, { kind: "propose" | "propose-conf-change" | "message" }>;
type Held = Readonly<{ input: HeldInput; bytes: number; untilMs: number }>;

/**
 * Proposals that came while there was no leader, while the leader was handing over, or while there
 * was no connection to it. As in etcd they wait for a leader as long as their caller does: most
 * elections are over sooner.
 */
export class HeldProposals {
  readonly #clock: Clock;
  readonly #bytesMax: number;
  readonly #waitMs: number;
  #held: Held[] = [];
  #bytes = 0;
  /** When a proposal is forgotten, by the bytes of its entry. */
  readonly #until = new WeakMap<Uint8Array, number>();

  /** @param options how long a caller waits, in milliseconds. */
  constructor(options: { requestTimeoutMs: number; heldBytes?: number | undefined }, ports: { clock: Clock }) {
    this.#bytesMax = Math.min(options.heldBytes ?? heldBytesMax, heldBytesMax);
    this.#waitMs = options.requestTimeoutMs;
    this.#clock = ports.clock;
  }

  get size(): number {
    return this.#held.length;
  }

  /** @returns false when too much waits already. */
  hold(input: HeldInput): boolean {
    const bytes = bytesOf(input) + overheadBytes;
    this.#forgetOld();
    if (this.#bytes + bytes > this.#bytesMax) return false;
    const untilMs = this.#untilOf(input);
    if (untilMs <= this.#clock.monotonicMs()) return true; // its caller has given up
    this.#held.push({ input, bytes, untilMs });
    this.#bytes += bytes;
    return true;
  }

  /** There is a leader. @returns the proposals that waited, oldest first. */
  release(): readonly HeldInput[] {
    if (this.#held.length === 0) return [];
    this.#forgetOld();
    const inputs = this.#held.map(({ input }) => input);
    this.#held = [];
    this.#bytes = 0;
    return inputs;
  }

  /** Forgets a proposal whose caller waits no longer. @returns false when it is not held. */
  giveUp(serial: number): boolean {
    const at = this.#held.findIndex(({ input }) => input.kind !== "message" && input.proposalId === serial);
    if (at < 0) return false;
    const [{ bytes }] = this.#held.splice(at, 1) as [Held];
    this.#bytes -= bytes;
    return true;
  }

  /** A proposal may be tried and held again several times; its time counts from the first. */
  #untilOf(input: HeldInput): number {
    if (input.kind === "propose-conf-change") return Number.POSITIVE_INFINITY;
    const data = firstDataOf(input);
    const known = data && this.#until.get(data);
    const untilMs = known ?? this.#clock.monotonicMs() + this.#waitMs + graceMs;
    if (data !== undefined) this.#until.set(data, untilMs);
    return untilMs;
  }

  /**
   * Proposals that another member passed on, or that this member made for itself, are given up by
   * no front.
   */
  #forgetOld(): void {
    const nowMs = this.#clock.monotonicMs();
    if (!this.#held.some(({ untilMs }) => untilMs <= nowMs)) return;
    this.#held = this.#held.filter(({ untilMs }) => untilMs > nowMs);
    this.#bytes = this.#held.reduce((sum, { bytes }) => sum + bytes, 0);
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
export function isWorthHolding(reason: ProposalDropReason): boolean {
  return reason === "no-leader" || reason === "electing" || reason === "transferring";
}
