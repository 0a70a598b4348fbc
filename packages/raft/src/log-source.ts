import type { LogIndex, MemberId, Term } from "@quorate/common";
import type { Snapshot } from "./conf-change.js";
import type { Entry } from "./entry.js";

/**
 * Synchronous access to the entries that the driver, the code that runs a `RaftNode`, has persisted (`Storage` in
 * etcd's Raft). The entries of a `PersistRequest` must be readable by the time its `done` is passed to `step`. Adding
 * them sooner is harmless, because the unstable log takes precedence.
 *
 * Reads must not fail. Entries that are no longer in memory count as compacted, and a follower that needs them gets a
 * snapshot unless the driver provides `CompactedEntries`.
 */
export interface RaftLogSource {
  /** The lowest index whose entry can be read; one above the last when there is none. */
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  /** Known from `firstIndex - 1` to `lastIndex`; undefined outside. */
  term(index: LogIndex): Term | undefined;
  /**
   * Entries from `from` up to and without `end`, at most `maxBytes` by `entryBytes`, but at least one.
   * @throws RaftError "raft/compacted", "raft/unavailable".
   */
  entries(from: LogIndex, end: LogIndex, maxBytes: number): readonly Entry[];
  /** A snapshot for a follower that needs compacted entries, or undefined if none is available yet. */
  snapshot(): Snapshot | undefined;
}

/** Committed entries before `RaftLogSource.firstIndex` that a leader's driver can still fetch, as from its disk. */
export interface CompactedEntries {
  /** Undefined when the entry is not known. */
  term(index: LogIndex): Term | undefined;
  /**
   * Entries for `member` from `from` on, at most `maxBytes` by `entryBytes`, but at least one.
   * @returns "loading" if the driver will pass "entries-loaded" to `step` later; undefined if the member needs a
   * snapshot.
   */
  entries(member: MemberId, from: LogIndex, maxBytes: number): readonly Entry[] | "loading" | undefined;
}
