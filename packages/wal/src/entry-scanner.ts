import type { Disk } from "@quorate/common";
import { parseSegmentName, RecordType, segmentHeaderBytes } from "./format.js";
import { FoundRecords } from "./found-records.js";
import { SegmentReader } from "./segment-reader.js";
import type { WalEntry } from "./wal.js";

/** The start of a batch, where a later scan can resume: segment number, byte offset and running checksum. */
export type ScanPlace = Readonly<{ sequence: number; offset: number; chain: number }>;

/** The entries of one batch. One whose index does not follow the previous one replaces the log from there on. */
export type ScannedBatch = Readonly<{
  place: ScanPlace;
  bytes: number;
  /** A snapshot has replaced all earlier entries, which may never have been committed. */
  isReset: boolean;
  entries: readonly WalEntry[];
}>;

/**
 * Reads the batches of a log that may be in use, in bounded memory. It begins in the segment that
 * holds entry `from`, at `place` if that is in this segment, and ends before the first batch that is
 * incomplete. It yields nothing if that segment has been deleted.
 * Entries are views into pieces of `pieceBytes`, 4 MiB by default.
 * @throws WalError, and the disk's errors.
 */
export function* scanEntries(
  options: Readonly<{ directory: string; from: number; place?: ScanPlace | undefined; pieceBytes?: number }>,
  ports: { disk: Disk },
): Generator<ScannedBatch> {
  const { directory, from, place, pieceBytes } = options;
  const segments = ports.disk.list(directory).flatMap((name) => {
    const parsed = parseSegmentName(name);
    return parsed === undefined ? [] : [{ ...parsed, name }];
  });
  const first = segments.findLastIndex(({ firstIndex }) => firstIndex <= from);
  for (const { name, sequence } of first === -1 ? [] : segments.slice(first)) {
    const reader = new SegmentReader(ports.disk, `${directory}/${name}`, pieceBytes);
    try {
      let at =
        place?.sequence === sequence ? place : { sequence, offset: segmentHeaderBytes, chain: reader.firstChain };
      for (;;) {
        const found = new FoundRecords();
        const batch = reader.readBatch(at.offset, at.chain, found);
        if (batch.kind === "broken") return;
        if (batch.kind === "end") break;
        const entries: WalEntry[] = [];
        let isReset = false;
        for (let record = 0; record < found.length; record++) {
          if (found.typeAt(record) === RecordType.reset) {
            isReset = true;
            entries.length = 0;
          }
          if (found.typeAt(record) !== RecordType.entry) continue;
          entries.push({ index: found.indexAt(record), data: found.dataAt(record) });
        }
        yield { place: at, bytes: batch.end - at.offset, isReset, entries };
        at = { sequence, offset: batch.end, chain: batch.chain };
      }
    } finally {
      reader.close();
    }
  }
}
