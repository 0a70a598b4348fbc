import type { DiskFile } from "@quorate/common";
import { crc32c } from "./crc32c.js";
import { getUint32, recordBytes, recordHeaderBytes } from "./format.js";
import type { SegmentPosition } from "./read-log.js";

/** The file system's allocation unit. Writing beyond the last block would need free space, which a full disk lacks. */
const blockBytes = 4096;

/**
 * Writes the end of a log once more, byte for byte, so that the next sync covers it.
 *
 * After a failed sync, the kernel marks the dirty pages as clean. Reads still return them from the page cache and later
 * syncs succeed, but a power failure loses them. There is no way to tell whether this happened to an earlier process,
 * so all bytes that were not known to be synced at the last batch are rewritten. A crash during the rewrite is
 * harmless: each sector keeps its bytes, or holds bytes that were never acknowledged.
 * @param tail the end of the log, and the running checksum there.
 * @returns false if the bytes differ from those read earlier, because the page cache has evicted them since.
 */
export function rewriteTail(file: DiskFile, synced: SegmentPosition, tail: SegmentPosition): boolean {
  const bytes = file.read(synced.offset, tail.offset - synced.offset);
  if (checksumOfRecords(bytes, synced.checksum) !== tail.checksum) return false;
  // The zeros that replaced a truncated torn batch in the last block may have missed the disk too.
  const blockEnd = Math.min(Math.ceil(tail.offset / blockBytes) * blockBytes, file.size());
  file.write(synced.offset, [bytes, new Uint8Array(blockEnd - tail.offset)]);
  return true;
}

/** The running checksum after the records in `bytes`, or undefined if `bytes` does not end at a record boundary. */
function checksumOfRecords(bytes: Uint8Array, initialChecksum: number): number | undefined {
  let checksum = initialChecksum;
  for (let at = 0; at < bytes.length;) {
    if (at + recordHeaderBytes > bytes.length) return undefined;
    const end = at + recordBytes(getUint32(bytes, at + 4));
    if (end > bytes.length) return undefined;
    checksum = crc32c(bytes, at + 4, end, checksum);
    at = end;
  }
  return checksum;
}
