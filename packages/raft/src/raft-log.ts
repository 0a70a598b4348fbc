import { assert, type LogIndex, type Term } from "@quorate/common";
import type { Snapshot } from "./conf-change.js";
import { type Entry, type EntryId, entriesBytes, entryBytes, payloadBytes } from "./entry.js";
import type { CompactedEntries, RaftLogSource } from "./log-source.js";
import { UnstableLog } from "./unstable-log.js";

/** The options of a `RaftLog`. */
export type RaftLogOptions = Readonly<{
  /**
   * The limit on committed entries that were returned in a `Ready` and are not applied yet, by `entryBytes`. A single
   * entry may exceed it.
   */
  applyingBytesMax: number;
  /** True: entries are handed out for application in the same Ready that asks to store them. */
  mayApplyUnstable: boolean;
}>;

/** The entries that were last read for an append, cached for other followers. */
type SentBatch = Readonly<{ from: LogIndex; end: LogIndex; entries: readonly Entry[] }>;

/** A batch of committed entries that was returned in a `Ready` and is not applied yet. */
type ApplyingBatch = Readonly<{ last: LogIndex; bytes: number; payloadBytes: number }>;

/**
 * The Raft log: the persisted entries, the unstable entries after them, and the committed, applying and applied
 * indexes.
 */
export class RaftLog {
  readonly unstable: UnstableLog;
  readonly #source: RaftLogSource;
  readonly #options: RaftLogOptions;
  #committed: LogIndex;
  /** The last index that was returned in a `Ready` to be applied. */
  #applying: LogIndex;
  #applied: LogIndex;
  #applyingBatches: ApplyingBatch[] = [];
  #applyingBytes = 0;
  #isApplyPaused = false;
  #lastSent: SentBatch | undefined;

  constructor(source: RaftLogSource, options: RaftLogOptions) {
    this.#source = source;
    this.#options = options;
    this.unstable = new UnstableLog((source.lastIndex + 1) as LogIndex);
    this.#committed = this.#applying = this.#applied = (source.firstIndex - 1) as LogIndex;
  }

  get committed(): LogIndex {
    return this.#committed;
  }

  /** The last index confirmed as applied. */
  get applied(): LogIndex {
    return this.#applied;
  }

  get firstIndex(): LogIndex {
    const snapshot = this.unstable.snapshot;
    return snapshot === undefined ? this.#source.firstIndex : ((snapshot.index + 1) as LogIndex);
  }

  get lastIndex(): LogIndex {
    const { entries, snapshot } = this.unstable;
    if (entries.length > 0) return (entries.end - 1) as LogIndex;
    return snapshot === undefined ? this.#source.lastIndex : snapshot.index;
  }

  get lastId(): EntryId {
    const index = this.lastIndex;
    const term = this.term(index);
    assert(term !== undefined, "the term of the last entry is known");
    return { index, term };
  }

  /** Known from `firstIndex - 1` to `lastIndex`; undefined outside. */
  term(index: LogIndex): Term | undefined {
    const term = this.unstable.term(index);
    if (term !== undefined) return term;
    if (index + 1 < this.firstIndex || index >= this.unstable.offset) return undefined;
    return this.#source.term(index);
  }

  /** True when the log has exactly this entry. */
  has(id: EntryId): boolean {
    return this.term(id.index) === id.term;
  }

  /** True when a log that ends in `last` is not behind this one. @see Raft paper, section 5.4.1. */
  isUpToDate(last: EntryId): boolean {
    const own = this.lastId;
    return last.term > own.term || (last.term === own.term && last.index >= own.index);
  }

  /** Entries from `from` up to and without `end`, at most `maxBytes` but at least one. @throws RaftError "raft/compacted". */
  slice(from: LogIndex, end: LogIndex, maxBytes: number): readonly Entry[] {
    const { entries, offset } = this.unstable;
    if (from >= end) return [];
    if (from >= offset) return entries.sliceWithin(from, end, maxBytes, entryBytes);
    const stableEnd = Math.min(end, offset) as LogIndex;
    const stored = this.#source.entries(from, stableEnd, maxBytes);
    if (stableEnd === end || stored.length < stableEnd - from) return stored;
    if (maxBytes === Number.POSITIVE_INFINITY) return [...stored, ...entries.slice(stableEnd, end)];
    const remainingBytes = maxBytes - entriesBytes(stored);
    const first = entries.at(stableEnd);
    if (first === undefined || entryBytes(first) > remainingBytes) return stored;
    return [...stored, ...entries.sliceWithin(stableEnd, end, remainingBytes, entryBytes)];
  }

  /**
   * The entries from `from` on that fit into one message. Followers with the same next index get the same array, so
   * that it has to be encoded only once.
   */
  entriesToSend(from: LogIndex, maxBytes: number): readonly Entry[] {
    const end = (this.lastIndex + 1) as LogIndex;
    if (this.#lastSent?.from !== from || this.#lastSent.end !== end) {
      this.#lastSent = { from, end, entries: this.slice(from, end, maxBytes) };
    }
    return this.#lastSent.entries;
  }

  /** Appends entries, after truncating the existing ones that conflict with them. */
  append(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    this.#lastSent = undefined;
    assert(first.index > this.#committed, "committed entries are never overwritten");
    this.unstable.append(entries);
  }

  /**
   * The largest index at or below `index` whose term is not above `term`. The first unknown term ends the search with that index
   * and no term.
   */
  findConflict(
    index: LogIndex,
    term: Term,
    compacted?: CompactedEntries,
  ): Readonly<{ index: LogIndex; term: Term | undefined }> {
    for (let at: number = index; at > 0; at--) {
      const own = this.term(at as LogIndex) ?? compacted?.term(at as LogIndex);
      if (own === undefined) return { index: at as LogIndex, term: undefined };
      if (own <= term) return { index: at as LogIndex, term: own };
    }
    return { index: 0 as LogIndex, term: undefined };
  }

  /** Raises the commit index to `index`, but never lowers it. @returns true if it has advanced. */
  commitTo(index: LogIndex): boolean {
    if (index <= this.#committed) return false;
    assert(index <= this.lastIndex, "the commit index does not pass the end of the log");
    this.#committed = index;
    return true;
  }

  /** Replaces the whole log with a received snapshot. */
  restore(snapshot: Snapshot): void {
    this.#lastSent = undefined;
    this.unstable.restore(snapshot);
    this.#committed = snapshot.index;
  }

  /** The snapshot for a lagging follower: a received one that is not persisted yet, or else the log source's. */
  snapshotToSend(): Snapshot | undefined {
    return this.unstable.snapshot ?? this.#source.snapshot();
  }

  #maxAppliable(): LogIndex {
    if (this.#options.mayApplyUnstable) return this.#committed;
    return Math.min(this.#committed, this.unstable.offset - 1) as LogIndex;
  }

  get hasEntriesToApply(): boolean {
    return !this.#isApplyPaused && this.unstable.snapshot === undefined && this.#applying < this.#maxAppliable();
  }

  /** The next committed entries to hand out. */
  entriesToApply(): readonly Entry[] {
    if (!this.hasEntriesToApply) return [];
    const remainingBytes = this.#options.applyingBytesMax - this.#applyingBytes;
    return this.slice((this.#applying + 1) as LogIndex, (this.#maxAppliable() + 1) as LogIndex, remainingBytes);
  }

  /** These entries have been handed out for application. */
  acceptApplying(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    const bytes = entriesBytes(entries);
    this.#applyingBatches.push({ last: last.index, bytes, payloadBytes: payloadBytes(entries) });
    this.#applying = last.index;
    this.#applyingBytes += bytes;
    // If the size limit cut the batch short, pause until some entries have been applied.
    this.#isApplyPaused = this.#applyingBytes >= this.#options.applyingBytesMax || last.index < this.#maxAppliable();
  }

  /**
   * Everything up to `index` has been applied.
   * @returns the payload bytes of the batches that are now completely applied.
   */
  confirmApplied(index: LogIndex): number {
    assert(index <= this.#committed, "only committed entries are applied");
    assert(index >= this.#applied, "the applied index never goes back");
    this.#applied = index;
    if (this.#applying < index) this.#applying = index;
    let payload = 0;
    let finishedCount = 0;
    for (const batch of this.#applyingBatches) {
      if (batch.last > index) break;
      finishedCount++;
      payload += batch.payloadBytes;
      this.#applyingBytes -= batch.bytes;
    }
    if (finishedCount > 0) this.#applyingBatches.splice(0, finishedCount);
    this.#isApplyPaused = this.#applyingBytes >= this.#options.applyingBytesMax;
    return payload;
  }
}
