import type { Revision } from "@quorate/common";
import { modRevisionOf } from "./record.js";

/** The part of the store through which a change finds the record that it replaced. */
export interface PreviousRecordSource {
  readonly compactedRevision: Revision | undefined;
  recordAt(key: Uint8Array, revision: Revision): Uint8Array | undefined;
  /** The record in a row of this key that no compaction has removed. */
  recordInRow(key: Uint8Array, rowId: number): Uint8Array | undefined;
}

/** For changes that no watcher gets. */
export const noPreviousRecords: PreviousRecordSource = {
  compactedRevision: undefined,
  recordAt: () => undefined,
  recordInRow: () => undefined,
};

/**
 * The record of a change's key before the change's revision, or undefined if there was none or it is compacted.
 * That is usually the row which the change supersedes, so the key needs no lookup.
 */
export function previousRecordOf(
  { key, revision, previousRowId }: Readonly<{ key: Uint8Array; revision: Revision; previousRowId: number }>,
  source: PreviousRecordSource,
): Uint8Array | undefined {
  if (previousRowId > 0 && revision > (source.compactedRevision ?? 0)) {
    const superseded = source.recordInRow(key, previousRowId);
    // Otherwise the key has changed twice in this revision.
    if (superseded !== undefined && modRevisionOf(superseded) < revision) return superseded;
  }
  return source.recordAt(key, (revision - 1) as Revision);
}
