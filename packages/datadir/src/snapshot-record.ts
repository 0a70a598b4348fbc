import type { LogIndex, Term } from "@quorate/common";
import { parseJsonText } from "@quorate/common/internal";
import type { EntryId } from "@quorate/mvcc";
import type { ConfState } from "@quorate/raft";
import type { WalSnapshot } from "@quorate/wal";
import { confStateFromJson, confStateToJson } from "./conf-state-json.js";

/**
 * The WAL's record of a snapshot: the last entry that the database contains, or is about to, and the configuration at
 * that entry.
 */
export type LogMark = EntryId & Readonly<{ confState: ConfState }>;

export function encodeMark({ index, term, confState }: LogMark): WalSnapshot {
  return { index, data: Buffer.from(JSON.stringify({ term, confState: confStateToJson(confState) })) };
}

/** Reads what `encodeMark` wrote. */
export function decodeSnapshotRecord(snapshot: WalSnapshot): LogMark {
  const parsed = parseJsonText(Buffer.from(snapshot.data).toString()) as { term: number; confState: string };
  return {
    index: snapshot.index as LogIndex,
    term: parsed.term as Term,
    confState: confStateFromJson(parsed.confState),
  };
}
