import type { Revision } from "@quorate/common";
import { modRevisionOf } from "./record.js";

/** The part of the store through which a change finds the record that it replaced. */
export interface PreviousRecordSource {
  readonly compactedRevision: Revision | undefined;
  recordAt(key: Uint8Array, revision: Revision): Uint8Array | undefined;
  /** The record in a row of this key that no compaction has removed. Undefined if the row is not committed yet. */
  recordInRow(key: Uint8Array, rowId: number): Uint8Array | undefined;
}

/** For changes that no watcher gets. */
export const noPreviousRecords: PreviousRecordSource = {
  compactedRevision: undefined,
  recordAt: () => undefined,
  recordInRow: () => undefined,
};

/**
 * A change's previous record, if that is the row which it supersedes. It usually is, and the key then needs no lookup.
 * Undefined means that the caller must look it up.
 */
export function previousRecordByRow(
  { key, revision, previousRowId }: Readonly<{ key: Uint8Array; revision: Revision; previousRowId: number }>,
  source: PreviousRecordSource,
): Uint8Array | undefined {
  if (previousRowId === 0 || revision <= (source.compactedRevision ?? 0)) return undefined;
  const superseded = source.recordInRow(key, previousRowId);
  // The row is of the same revision if the key has changed twice in it.
  return superseded !== undefined && modRevisionOf(superseded) < revision ? superseded : undefined;
}
