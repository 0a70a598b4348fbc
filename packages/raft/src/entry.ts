import type { LogIndex, MemberId, Term } from "@quorate/common";

/** Identifies an entry. Two logs that contain the same index and term are identical up to that entry. */
export type EntryId = Readonly<{ index: LogIndex; term: Term }>;

/** "normal" entries hold application data (none in a new leader's first entry). The others hold a membership change. */
export type EntryKind = "normal" | "conf-change" | "conf-change-v2";

/** One entry of the replicated log. Neither Raft nor the application may modify `data` once it has been handed over. */
export type Entry = Readonly<{ index: LogIndex; term: Term; kind: EntryKind; data: Uint8Array }>;

/** An entry that has no index and term yet. `proposalId` is chosen by the caller and is never sent to other members. */
export type ProposedEntry = Readonly<{ kind: EntryKind; data: Uint8Array; proposalId?: number | undefined }>;

/** What must survive a crash besides the entries. `vote` is the member that has this term's vote. */
export type HardState = Readonly<{ term: Term; vote: MemberId | undefined; commit: LogIndex }>;

/** The bytes that size limits add to an entry's data for its encoded index, term, kind and length, rounded up. */
export const entryOverheadBytes = 16;

/** What an entry counts against limits on messages and on committed entries, in bytes. */
export function entryBytes(entry: Entry): number {
  return entry.data.length + entryOverheadBytes;
}

/** The sum of `entryBytes`. */
export function entriesBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (let i = 0; i < entries.length; i++) bytes += (entries[i] as Entry).data.length + entryOverheadBytes;
  return bytes;
}

/** The data alone, in bytes: what counts against the uncommitted size and the in-flight bytes. */
export function payloadBytes(entries: readonly Readonly<{ data: Uint8Array }>[]): number {
  let bytes = 0;
  for (let i = 0; i < entries.length; i++) bytes += (entries[i] as Readonly<{ data: Uint8Array }>).data.length;
  return bytes;
}
