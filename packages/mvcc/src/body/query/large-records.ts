import type { RowSql } from "../format/row-checksums.js";

/**
 * SQLite hands many records over as one value, joined: that costs a fifth of a buffer for each. One value can hold a gigabyte at most, and all
 * of it is in memory at once, so what is joined has to be bounded in bytes and not in rows alone. Records larger than this stay out of the
 * join. A stand-in marks their place, and they are read one at a time when it is their turn.
 */
export const joinedRecordBytesMax = 16_384;

const digits = 16;
/** How a stand-in begins: a record with an empty key, which no stored record has that is longer than that, and a value of sixteen digits. */
const standInHead = "0a002a10";

export const standInBytes = standInHead.length / 2 + digits;

/**
 * SQL for the record of the row `h` of table `history` that is about to be joined: itself, or its stand-in if it is large as
 * stored or in its original `size`. A row for which `isRight` does not hold gives a zero byte, which `RecordDecoder` refuses.
 */
export function joinedRecord({ size }: Pick<RowSql, "size">, isRight: string): string {
  return `CASE WHEN (${isRight}) IS NOT 1 THEN x'00'
    WHEN octet_length(h.record) > ${joinedRecordBytesMax} OR ${size} > ${joinedRecordBytesMax}
    THEN CAST(x'${standInHead}' AS TEXT) || printf('%0${digits}d', h.seq) ELSE h.record END`;
}

/**
 * SQL for the length of a record, in a scan of the whole history. It reads records of a few pages although it need not:
 * skipping their overflow pages would stop the system's read-ahead, and each row would cost a disk operation.
 */
export const scannedLength =
  "iif(octet_length(record) BETWEEN 4000 AND 65536, length(CAST(record AS BLOB)), octet_length(record))";

/** SQL that joins what `joinedRecord` has named `name`. The casts change no byte. */
export function join(name: string): string {
  return `CAST(group_concat(CAST(${name} AS TEXT), '') AS BLOB)`;
}

/** True when a record out of a join only stands for a larger one. */
export function isStandIn(record: Uint8Array): boolean {
  return record[1] === 0 && record.length > 2;
}

/** The place in the history of the record that a stand-in stands for. */
export function seqOfStandIn(record: Uint8Array): number {
  let seq = 0;
  for (let i = record.length - digits; i < record.length; i++) seq = seq * 10 + (record[i] as number) - 0x30;
  return seq;
}
