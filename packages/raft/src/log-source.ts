import type { LogIndex, MemberId, Term } from "@quorate/common";
import type { Snapshot } from "./conf-change.js";
import type { Entry } from "./entry.js";

/**
 * The entries that the driver has stored, read by the core without waiting. It holds what `persist` requests brought at the latest
 * when their `done` is stepped; sooner does no harm, since the core prefers what it holds itself.
 * What may go wrong: nothing. Entries that are not in memory any more are "compacted"; followers that need them get a snapshot,
 * unless the driver has `CompactedEntries`.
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
  /** A snapshot to send to a follower that needs what is compacted. Undefined: not now, ask again later. */
  snapshot(): Snapshot | undefined;
}

/** Committed entries before `RaftLogSource.firstIndex` that a leader's driver can still fetch, as from its disk. */
export interface CompactedEntries {
  /** Undefined when the entry is not known. */
  term(index: LogIndex): Term | undefined;
  /**
   * Entries for `member` from `from` on, at most `maxBytes` by `entryBytes`, but at least one.
   * @returns "loading" when the driver will step "entries-loaded" later; undefined when the member is to get a snapshot.
   */
  entries(member: MemberId, from: LogIndex, maxBytes: number): readonly Entry[] | "loading" | undefined;
}
