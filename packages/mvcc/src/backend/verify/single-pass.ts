import { crc32c } from "@quorate/common/internal/crc32c";
import { checkedChunkBytes } from "../file/files.js";
import { decoderOf } from "../format/backend-state.js";
import { combineCrc } from "../format/crc.js";
import type { RecordDecoder } from "../format/record-decoder.js";
import { historyChecksum } from "../format/row-checksums.js";
import type { Connection } from "../format/schema.js";
import { arePagesValid, type RowValue } from "./page-walk.js";

/**
 * The fast path for verifying a file in which every row has a checksum. It reads each page once, to check its
 * structure, verify the history rows, and compute the same checksums as `checksumsOf`. SQLite's log must be empty for
 * `db`.
 * @returns those checksums, or undefined if anything is wrong or unusual. The slower checks through SQL then decide.
 */
export function checkInOnePass(
  db: Connection,
  file: Readonly<{ descriptor: number; sizeBytes: number }>,
  pause: () => void,
): readonly number[] | undefined {
  const decoder = decoderOf(db);
  const checksums = new Uint32Array(Math.ceil(file.sizeBytes / checkedChunkBytes));
  const isValid = arePagesValid(db, file, pause, {
    // A CRC is linear, so the pages of a chunk can be added in any order.
    page(position, bytes) {
      const chunk = Math.floor(position / checkedChunkBytes);
      const bytesAfter = Math.min((chunk + 1) * checkedChunkBytes, file.sizeBytes) - position - bytes.length;
      checksums[chunk] = combineCrc(crc32c(bytes), checksums[chunk] as number, bytesAfter);
    },
    table: "history",
    isRowValid: (rowId, values) => isHistoryRowValid(decoder, rowId, values),
  });
  return isValid ? Array.from(checksums) : undefined;
}

/** The walk has checked the types. The first value stands for `rowId`, and is null. */
function isHistoryRowValid(decoder: RecordDecoder, rowId: number, values: readonly RowValue[]): boolean {
  const number = (column: number): number => (values[column] ?? 0) as number;
  const numbers = { main: number(1), sub: number(2), kind: number(3), previous: number(4) };
  decoder.verify(values[5] as Uint8Array);
  return values[7] === historyChecksum(rowId, numbers, number(6));
}
