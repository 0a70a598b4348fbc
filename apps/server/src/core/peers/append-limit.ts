import type { Mvcc } from "@quorate/mvcc";
import { entryBytes, type RaftMessage } from "@quorate/raft";

/** Twice the leader's window: a store that is merely busy drains its head long before this. */
const bytesMaxDefault = 134_217_728;

/**
 * Bounds the memory of a follower whose database cannot be written while its log can. Entries stay
 * in memory until they are applied, and nothing is applied while the store's head is full, so the
 * follower stops accepting them. To the leader that looks like a lost message, which it repeats.
 */
export class AppendLimit {
  readonly #store: Pick<Mvcc, "isHeadFull">;
  readonly #bytesMax: number;
  /** Accepted since the head became full. */
  #bytes = 0;

  constructor(store: Pick<Mvcc, "isHeadFull">, bytesMax = bytesMaxDefault) {
    this.#store = store;
    this.#bytesMax = bytesMax;
  }

  /** @returns false for a message that has to be dropped. */
  admits(message: RaftMessage): boolean {
    if (message.kind !== "append" || message.entries.length === 0) return true;
    if (!this.#store.isHeadFull()) {
      this.#bytes = 0;
      return true;
    }
    if (this.#bytes >= this.#bytesMax) return false;
    for (const entry of message.entries) this.#bytes += entryBytes(entry);
    return true;
  }
}
