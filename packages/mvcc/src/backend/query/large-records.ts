import type { RowSql } from "../format/row-checksums.js";

/**
 * Queries return many records concatenated into one value, which costs a fifth as much as a buffer for each. That value
 * is limited to a gigabyte and is in memory at once, so it must be bounded in bytes and not only in rows. Records above
 * this size are therefore replaced by a placeholder with their row ID, and read one at a time when they are needed.
 */
export const joinedRecordBytesMax = 16_384;

const digits = 16;
/**
 * A placeholder is a record with an empty key and a value of sixteen digits. No stored record has both an empty key and
 * a value.
 */
const placeholderPrefix = "0a002a10";

export const placeholderBytes = placeholderPrefix.length / 2 + digits;

/**
 * SQL for the record of the `history` row `h` in a concatenation: the record, or a placeholder if its stored or
 * original `size` is large. A row that fails the condition `isValid` yields a zero byte, which `RecordDecoder` rejects.
 * @param bytesMax SQL for the size above which a record is large.
 */
export function recordOrPlaceholderSql(
  { size }: Pick<RowSql, "size">,
  isValid: string,
  bytesMax = String(joinedRecordBytesMax),
): string {
  return `CASE WHEN (${isValid}) IS NOT 1 THEN x'00'
    WHEN octet_length(h.record) > ${bytesMax} OR ${size} > ${bytesMax}
    THEN CAST(x'${placeholderPrefix}' AS TEXT) || printf('%0${digits}d', h.seq) ELSE h.record END`;
}

/**
 * SQL for the length of a record, in a scan of the whole history. It reads records of a few pages although it need not:
 * skipping their overflow pages would stop the system's read-ahead, and each row would cost a disk operation.
 */
export const scannedLength =
  "iif(octet_length(record) BETWEEN 4000 AND 65536, length(CAST(record AS BLOB)), octet_length(record))";

/** SQL that concatenates the `recordOrPlaceholderSql` expression `name` over all rows. The casts change no byte. */
export function concatenateSql(name: string): string {
  return `CAST(group_concat(CAST(${name} AS TEXT), '') AS BLOB)`;
}

/** True if a record from a concatenation is a placeholder for a large one. */
export function isPlaceholder(record: Uint8Array): boolean {
  return record[1] === 0 && record.length > 2;
}

/** The row ID of the record that a placeholder represents. */
export function rowIdOfPlaceholder(record: Uint8Array): number {
  let rowId = 0;
  for (let i = record.length - digits; i < record.length; i++) rowId = rowId * 10 + (record[i] as number) - 0x30;
  return rowId;
}
