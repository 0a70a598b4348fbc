import type { Disk } from "@quorate/common";
import { parseSegmentName, RecordType, segmentHeaderBytes } from "./format.js";
import { VerifiedRecords } from "./verified-records.js";
import { SegmentReader } from "./segment-reader.js";
import type { WalEntry } from "./wal.js";

/** The start of a batch, where a later scan can resume: segment number, byte offset and running checksum. */
export type ScanPosition = Readonly<{ sequence: number; offset: number; checksum: number }>;

/**
 * The entries of one batch (one write). An entry whose index does not follow the previous one replaces the log from
 * there on.
 */
export type ScannedBatch = Readonly<{
  position: ScanPosition;
  bytes: number;
  /** A snapshot has replaced all earlier entries, which may never have been committed. */
  isReset: boolean;
  entries: readonly WalEntry[];
}>;

/**
 * Reads the batches of a log that may be in use, in bounded memory. It begins in the segment that
 * holds entry `from`, at `position` if that is in this segment, and ends before the first batch that is
 * incomplete. It yields nothing if that segment has been deleted.
 * Entries are views into read buffers of `chunkBytes`, 4 MiB by default.
 * @throws WalError, and the disk's errors.
 */
export function* scanEntries(
  options: Readonly<{ directory: string; from: number; position?: ScanPosition | undefined; chunkBytes?: number }>,
  ports: { disk: Disk },
): Generator<ScannedBatch> {
  const { directory, from, position, chunkBytes } = options;
  const segments = ports.disk.list(directory).flatMap((name) => {
    const parsed = parseSegmentName(name);
    return parsed === undefined ? [] : [{ ...parsed, name }];
  });
  const first = segments.findLastIndex(({ firstIndex }) => firstIndex <= from);
  for (const { name, sequence } of first === -1 ? [] : segments.slice(first)) {
    using reader = new SegmentReader(ports.disk, `${directory}/${name}`, chunkBytes);
    let at =
      position?.sequence === sequence
        ? position
        : { sequence, offset: segmentHeaderBytes, checksum: reader.firstChecksum };
    for (;;) {
      const records = new VerifiedRecords();
      const batch = reader.readBatch(at.offset, at.checksum, records);
      if (batch.kind === "broken") return;
      if (batch.kind === "end") break;
      const entries: WalEntry[] = [];
      let isReset = false;
      for (let record = 0; record < records.length; record++) {
        if (records.typeAt(record) === RecordType.reset) {
          isReset = true;
          entries.length = 0;
        }
        if (records.typeAt(record) !== RecordType.entry) continue;
        entries.push({ index: records.indexAt(record), data: records.dataAt(record) });
      }
      yield { position: at, bytes: batch.end - at.offset, isReset, entries };
      at = { sequence, offset: batch.end, checksum: batch.checksum };
    }
  }
}
