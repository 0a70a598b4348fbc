import type { Disk } from "@quorate/common";
import { parseSegmentName, RecordType, segmentHeaderBytes } from "./format.js";
import { VerifiedRecords } from "./verified-records.js";
import { SegmentReader } from "./segment-reader.js";
import { WalError } from "./wal-error.js";

const chunkBytes = 262_144;

/** Where the batches of a segment end, which the next segment's header repeats. */
type SegmentEnd = Readonly<{ reader: SegmentReader; offset: number; checksum: number }>;

/**
 * Verifies all segments of a log that may be in use, in bounded memory. Yields the size of each batch.
 * Corruption in the very last batch is not reported, because it is indistinguishable from a write in progress.
 * @returns whether the log has every entry from the first one on.
 * @throws WalError, also for a sector that cannot be read; the disk's other errors.
 */
export function* checkSegments(directory: string, { disk }: { disk: Disk }): Generator<number, boolean> {
  const names = disk.list(directory).filter((name) => parseSegmentName(name) !== undefined);
  let isComplete = parseSegmentName(names[0] ?? "")?.sequence === 0;
  let previous: SegmentEnd | undefined;
  for (const name of names) {
    const reader = openIfPresent(disk, `${directory}/${name}`);
    if (reader === undefined) {
      isComplete = false;
      previous = undefined;
      continue;
    }
    try {
      const { previousChecksum, previousEnd } = reader.header;
      if (previous !== undefined && (previous.checksum !== previousChecksum || previous.offset !== previousEnd)) {
        throw previous.reader.corrupt(previous.offset, "the next segment does not continue this one");
      }
      let [offset, checksum] = [segmentHeaderBytes, reader.firstChecksum];
      for (;;) {
        const records = new VerifiedRecords();
        const batch = reader.readBatch(offset, checksum, records);
        if (batch.kind === "broken" && (name !== names.at(-1) || staysBroken(disk, { reader, offset, checksum }))) {
          throw reader.corrupt(batch.at, batch.reason);
        }
        if (batch.kind !== "batch") break;
        // A reset record is a received snapshot that has replaced all earlier entries.
        for (let record = 0; record < records.length; record++)
          isComplete &&= records.typeAt(record) !== RecordType.reset;
        yield batch.end - offset;
        [offset, checksum] = [batch.end, batch.checksum];
      }
      previous = { reader, offset, checksum };
    } catch (error) {
      throw asBadSector(error, reader.path);
    } finally {
      reader.close();
    }
  }
  return isComplete;
}

/**
 * Reports EIO as an unreadable segment. Other errors, such as a lack of file descriptors, say nothing about the
 * segment.
 */
function asBadSector(cause: unknown, file: string): unknown {
  if (!(cause instanceof Error && "code" in cause && cause.code === "EIO")) return cause;
  return new WalError({ code: "wal/io", file, operation: "read", reason: cause.message }, { cause });
}

/** The writer may have deleted the segment since the directory was listed. */
function openIfPresent(disk: Disk, path: string): SegmentReader | undefined {
  try {
    return new SegmentReader(disk, path, chunkBytes);
  } catch (error) {
    if (disk.exists(path)) throw asBadSector(error, path);
    return undefined;
  }
}

/** Whether a batch is still unreadable after the header of a later batch has proved that it was written and synced. */
function staysBroken(disk: Disk, { reader, offset, checksum }: SegmentEnd): boolean {
  if (!reader.wasSyncedAt(offset)) return false;
  using again = openIfPresent(disk, reader.path);
  return again?.readBatch(offset, checksum, new VerifiedRecords()).kind === "broken";
}
