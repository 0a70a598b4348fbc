import type { Term } from "@quorate/common";
import type { RaftInput } from "@quorate/raft";

const bytesMaxDefault = 16 * 1024 * 1024;
const messageOverheadBytes = 256;
/** An older proposal is dropped, because its client has timed out or is about to. */
const ageMsMax = 5000;

type Deferred = Readonly<{ input: RaftInput; bytes: number; term: Term; sinceMs: number }>;

/**
 * Proposals of other members that wait at a leader whose apply is far behind. Their clients are slowed
 * to the leader's pace, where a dropped proposal would cost them a timeout with an unknown outcome.
 */
export class DeferredProposals {
  readonly #queue: Deferred[] = [];
  readonly #bytesMax: number;
  #bytes = 0;

  /** @param bytesMax beyond this, proposals are dropped, as the network may drop them. */
  constructor(bytesMax = bytesMaxDefault) {
    this.#bytesMax = bytesMax;
  }

  get isEmpty(): boolean {
    return this.#queue.length === 0;
  }

  add(input: RaftInput, entries: readonly Readonly<{ data: Uint8Array }>[], term: Term, sinceMs: number): void {
    const bytes = entries.reduce((sum, { data }) => sum + data.length, messageOverheadBytes);
    if (this.#bytes + bytes > this.#bytesMax) return;
    this.#bytes += bytes;
    this.#queue.push({ input, bytes, term, sinceMs });
  }

  /** Empties the queue. @returns the proposals that arrived in this term and have not expired. */
  takeAll(term: Term, nowMs: number): Deferred[] {
    this.#bytes = 0;
    return this.#queue.splice(0).filter((deferred) => deferred.term === term && nowMs - deferred.sinceMs < ageMsMax);
  }
}
