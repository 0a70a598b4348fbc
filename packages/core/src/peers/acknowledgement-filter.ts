import type { RaftMessage } from "@quorate/raft";

/**
 * Leaves out a follower's acknowledgement of a commit notification, which is an empty append that only raises the
 * commit index. It would repeat the previous acknowledgement, and wake the leader a second time for each write.
 *
 * A leader that has missed an acknowledgement repeats an append after the next heartbeat response, and that may look
 * like a commit notification. Only an append that commits more of the entries before it counts as one, so the next
 * repetition is acknowledged.
 */
export class AcknowledgementFilter {
  /** The term of the peer's last append. The indexes belong to that term. */
  #term = 0;
  /** The highest entry that the peer's appends have committed. */
  #commit = 0;
  /** The entry after which the last commit notification came, or -1 if the peer has repeated an append since. */
  #notifiedIndex = -1;
  /** The index of the last acknowledgement that was sent. */
  #acknowledged = -1;

  /** Examines a message from the peer. */
  received(message: RaftMessage): void {
    if (message.kind !== "append") return;
    const { term, previous, entries } = message;
    if (term !== this.#term) {
      this.#term = term;
      this.#commit = 0;
      this.#notifiedIndex = this.#acknowledged = -1;
    }
    const commit = Math.min(message.commit, previous.index + entries.length);
    if (previous.index < this.#notifiedIndex) this.#notifiedIndex = -1;
    else if (entries.length === 0) this.#notifiedIndex = commit > this.#commit ? previous.index : -1;
    this.#commit = Math.max(this.#commit, commit);
  }

  /** Examines a message to the peer. @returns true if it need not be sent. */
  isRedundant(message: RaftMessage): boolean {
    if (message.kind !== "append-response" || message.rejection !== undefined || message.term !== this.#term)
      return false;
    const isRepeated = message.index === this.#acknowledged;
    this.#acknowledged = message.index;
    return isRepeated && message.index <= this.#notifiedIndex;
  }
}
