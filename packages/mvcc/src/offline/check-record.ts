import type { Revision } from "@quorate/common";
import { MvccError } from "../mvcc-error.js";
import { blankRecord, keyEndOf, parseRecord, type RecordMetadata } from "../record/record.js";
import type { StoredRecord } from "./stored-record.js";

/** Where a record lies in the history. */
export type RecordPosition = Pick<StoredRecord, "main" | "sub">;

/** The numbers of a record that its position does not give. */
export type RecordNumbers = Omit<RecordMetadata, "modRevision">;

const ofBlank: RecordNumbers = { createRevision: 0 as Revision, version: 1, lease: undefined };
const ofDeletion: RecordNumbers = { ...ofBlank, version: 0 };

/**
 * Checks that a record is well formed, has the revision of its position, and comes after the record at `last`.
 * @returns its numbers. The version is 0 for a deletion and 1 for an empty record.
 * @throws MvccError "mvcc/bad-record".
 */
export function checkRecord(stored: StoredRecord, last: RecordPosition | undefined): RecordNumbers {
  const { main, sub, isDeletion, record } = stored;
  if (last !== undefined && (main < last.main || (main === last.main && sub <= last.sub))) {
    throw badRecord(stored, `it comes after revision ${last.main}, change ${last.sub}`);
  }
  if (record.length === 0) return ofBlank;
  if (!isDeletion) return numbersOf(stored);
  const keyEnd = keyEndOf(record);
  if (keyEnd > blankRecord.length && keyEnd <= record.length) return ofDeletion;
  throw badRecord(stored, "it is a deletion without a key");
}

function numbersOf(stored: StoredRecord): RecordNumbers {
  try {
    const { createRevision, modRevision, version, lease, keyEnd } = parseRecord(stored.record);
    if (keyEnd > 0 && version > 0 && modRevision === stored.main) return { createRevision, version, lease };
  } catch (error) {
    throw badRecord(stored, "it is no key with a value", error);
  }
  throw badRecord(stored, "its own revision or version is another");
}

function badRecord({ main, sub }: StoredRecord, reason: string, cause?: unknown): MvccError {
  return new MvccError({ code: "mvcc/bad-record", revision: main as Revision, change: sub, reason }, { cause });
}
