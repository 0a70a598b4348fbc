import { assert, type LogIndex } from "@quorate/common";
import { type InflightLimits, Inflights } from "./inflights.js";

/**
 * The replication state of a follower. In "probe" the leader does not know where the logs match, and sends one append
 * at a time. In "replicate" it pipelines appends. In "snapshot" it waits for a snapshot to be delivered.
 */
export type ProgressState = "probe" | "replicate" | "snapshot";

/** What a leader knows about the log of one member, and what it may send to it. */
export class Progress {
  readonly inflights: Inflights;
  /** True if the member has responded since the last quorum check. */
  isActive: boolean;
  /**
   * The index of the last proposal that this member forwarded. Until that index is committed, the member gets early
   * commits: it is told in advance the commit index that will hold once it has persisted the entries sent to it.
   */
  lastForwardedIndex = 0 as LogIndex;
  #state: ProgressState = "probe";
  #match: LogIndex;
  #next: LogIndex;
  #isPaused = false;
  #isProbeInFlight = false;
  /** The index of the snapshot that is being sent to the member. */
  #pendingSnapshot: LogIndex | undefined;
  #sentCommit = 0 as LogIndex;

  constructor(start: Readonly<{ match: LogIndex; next: LogIndex; isActive: boolean }>, limits: InflightLimits) {
    this.#match = start.match;
    this.#next = start.next;
    this.isActive = start.isActive;
    this.inflights = new Inflights(limits);
  }

  get state(): ProgressState {
    return this.#state;
  }

  /** The highest index known to be equal in both logs. */
  get match(): LogIndex {
    return this.#match;
  }

  /** The next index to send. */
  get next(): LogIndex {
    return this.#next;
  }

  get pendingSnapshot(): LogIndex | undefined {
    return this.#pendingSnapshot;
  }

  /** True while nothing may be sent but heartbeats. */
  get isPaused(): boolean {
    return this.#isPaused || this.#state === "snapshot";
  }

  /** True while the entries from `next` on have gone out in a probe, and no answer has come. */
  get isProbeInFlight(): boolean {
    return this.#isProbeInFlight;
  }

  /** The commit index that was last sent to the member. */
  get sentCommit(): LogIndex {
    return this.#sentCommit;
  }

  /** True if sending `commit` could advance the member's commit index, given the entries that were sent to it. */
  canBumpCommit(commit: LogIndex): boolean {
    return commit > this.#sentCommit && this.#sentCommit < this.#next - 1;
  }

  becomeProbe(): void {
    const next = Math.max(this.#match, this.#state === "snapshot" ? (this.#pendingSnapshot ?? 0) : 0) + 1;
    this.#enter("probe");
    this.#next = next as LogIndex;
    this.#limitSentCommit();
  }

  becomeReplicate(): void {
    this.#enter("replicate");
    this.#next = (this.#match + 1) as LogIndex;
  }

  becomeSnapshot(index: LogIndex): void {
    this.#enter("snapshot");
    this.#pendingSnapshot = index;
    this.#next = (index + 1) as LogIndex;
    this.#sentCommit = index;
  }

  /** Clears the pending snapshot after a failed transfer, so that probing resumes from `match`. */
  forgetSnapshot(): void {
    this.#pendingSnapshot = undefined;
  }

  /** Pauses appends until the member responds. */
  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
  }

  /** The member has everything up to `index`. @returns false when that is not new. */
  acknowledge(index: LogIndex): boolean {
    if (index <= this.#match) return false;
    this.#match = index;
    if (this.#next <= index) this.#next = (index + 1) as LogIndex;
    this.#isPaused = false;
    return true;
  }

  /**
   * Lowers `next` after the member rejected the append that followed index `rejected`. The logs may match at `hint`.
   * @returns false if the rejection is stale.
   */
  maybeDecrementTo(rejected: LogIndex, hint: LogIndex): boolean {
    if (this.#state === "replicate") {
      if (rejected <= this.#match) return false;
      this.#next = (this.#match + 1) as LogIndex;
    } else {
      if (this.#next - 1 !== rejected) return false;
      this.#next = Math.max(Math.min(rejected, hint + 1), this.#match + 1) as LogIndex;
      this.#isPaused = false;
      this.#isProbeInFlight = false;
    }
    this.#limitSentCommit();
    return true;
  }

  /** An append has gone out. */
  recordSentAppend(sent: Readonly<{ entries: number; bytes: number; commit: LogIndex }>): void {
    assert(this.#state !== "snapshot", "no appends go out while a snapshot is on its way");
    if (this.#state === "replicate") {
      if (sent.entries > 0) {
        this.#next = (this.#next + sent.entries) as LogIndex;
        this.inflights.add((this.#next - 1) as LogIndex, sent.bytes);
      }
      this.#isPaused = this.inflights.isFull;
    } else if (sent.entries > 0 || this.#isProbeInFlight) {
      this.#isPaused = true;
      this.#isProbeInFlight = true;
    }
    this.#sentCommit = sent.commit;
  }

  /** Records the commit index of a heartbeat, which may be lower than one sent before. */
  recordSentHeartbeat(commit: LogIndex): void {
    this.#sentCommit = commit;
  }

  #enter(state: ProgressState): void {
    this.#state = state;
    this.#isPaused = false;
    this.#isProbeInFlight = false;
    this.#pendingSnapshot = undefined;
    this.inflights.clear();
  }

  #limitSentCommit(): void {
    if (this.#sentCommit > this.#next - 1) this.#sentCommit = (this.#next - 1) as LogIndex;
  }
}
