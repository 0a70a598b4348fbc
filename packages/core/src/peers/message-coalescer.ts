import type { LogIndex, Term } from "@quorate/common";
import type { RaftMessage } from "@quorate/raft";

/** A commit index is delayed for as long as the last write took to commit, within these limits. */
const delayMsMin = 1;
const delayMsMax = 5;

/** For this long after a member has forwarded a write, it gets commit indexes without delay. */
const forwardedWriteWindowMs = 100;

type Append = Extract<RaftMessage, { kind: "append" }>;

/**
 * Delays a commit notification to one peer, which is an empty append that only carries the commit index, because the
 * next append would supersede it. During consecutive writes, each write then costs the peer one message instead of two.
 *
 * It is delayed only while recent appends suggest that another will follow in time, because the peer's watchers would
 * otherwise get their events late. That delay grows with the commit latency, next to which it is hardly noticeable.
 */
export class MessageCoalescer {
  /** The commit notification that is being delayed. */
  #append: Append | undefined;
  /** The last entry that was sent to the peer. */
  #sent: Readonly<{ term: Term; index: LogIndex }> | undefined;
  #delayMs = delayMsMin;
  /** The entry whose commit latency is being measured, and when it was sent. */
  #timedIndex = 0;
  #timedMs = 0;
  /** When the delayed message must be sent. */
  #dueMs = 0;
  /** When an append without entries was last sent undelayed. */
  #commitSentMs = Number.NEGATIVE_INFINITY;
  #proposedMs = Number.NEGATIVE_INFINITY;
  #isNextAppendLikely = false;

  get isEmpty(): boolean {
    return this.#append === undefined;
  }

  /** The time until the delayed message is due. */
  remainingMs(nowMs: number): number {
    return this.#dueMs - nowMs;
  }

  /** The peer has forwarded a write, so one of its clients waits for the commit index. */
  proposed(nowMs: number): void {
    this.#proposedMs = nowMs;
  }

  /**
   * Examines an outgoing message, and drops a delayed one that it supersedes. @returns true if the message is delayed.
   */
  tryDelay(message: RaftMessage, nowMs: number): boolean {
    return message.kind === "append" && this.#tryDelayAppend(message, nowMs);
  }

  /** Removes and returns the delayed message, if there is one. */
  release(): readonly RaftMessage[] {
    const messages = this.#append === undefined ? [] : [this.#append];
    this.#append = undefined;
    return messages;
  }

  /** Like `release`, when the delay has ended without a superseding message. */
  expired(): readonly RaftMessage[] {
    if (this.#append !== undefined) this.#isNextAppendLikely = false;
    return this.release();
  }

  #tryDelayAppend(message: Append, nowMs: number): boolean {
    const { term, previous, entries, commit } = message;
    const wasWaiting = this.#append !== undefined;
    this.#append = undefined;
    const last = entries.at(-1);
    if (last !== undefined) {
      this.#sent = { term, index: last.index };
      if (commit >= this.#timedIndex) {
        this.#timedIndex = last.index;
        this.#timedMs = nowMs;
      }
      if (nowMs - this.#commitSentMs <= this.#delayMs) this.#isNextAppendLikely = true;
      return false;
    }
    // Any other append without entries is a probe of the peer's log.
    const isOnlyCommit = this.#sent?.term === term && this.#sent.index === previous.index;
    if (isOnlyCommit && commit === this.#timedIndex) {
      this.#delayMs = Math.min(Math.max(nowMs - this.#timedMs, delayMsMin), delayMsMax);
    }
    if (isOnlyCommit && this.#isNextAppendLikely && nowMs - this.#proposedMs > forwardedWriteWindowMs) {
      this.#append = message;
      if (!wasWaiting) this.#dueMs = nowMs + this.#delayMs;
      return true;
    }
    this.#commitSentMs = nowMs;
    return false;
  }
}
