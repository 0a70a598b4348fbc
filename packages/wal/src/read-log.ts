import type { Disk, Logger, LogIndex } from "@quorate/common";
import { ownerPrefix, parseSegmentName, RecordType, segmentHeaderBytes, segmentName } from "./format.js";
import { VerifiedRecords } from "./verified-records.js";
import { LogContents } from "./log-contents.js";
import type { LogTail, Segment } from "./segment-log.js";
import { type ReadBatch, SegmentReader } from "./segment-reader.js";
import type { WalEntry } from "./wal.js";
import { ioError, WalError } from "./wal-error.js";

/** What a log holds, and where it ends. */
export type LogReadResult = Readonly<{
  /** The state that a writer needs to continue the log. */
  tail: LogTail;
  entries: readonly WalEntry[];
  /** True if the entries start at index 1, so that no snapshot is needed. */
  isWhole: boolean;
  /** The position in the last segment up to which the bytes are known to be synced. */
  synced: SegmentPosition;
  /** Set if the last segment ends with a torn batch, which must be truncated at `offset`. */
  torn: Readonly<{ file: string; offset: number; bytes: number; reason: string }> | undefined;
}>;

/** A byte offset in a segment, and the running checksum at that offset. */
export type SegmentPosition = Readonly<{ offset: number; checksum: number }>;

/**
 * `isWhole` requests the complete log, including entries that a snapshot covers. If the first entries have been
 * deleted, it returns only those after the snapshot, whereas `includesCovered` returns all that remain.
 */
type ReadOptions = Readonly<{
  directory: string;
  isWhole?: boolean | undefined;
  includesCovered?: boolean | undefined;
}>;

/**
 * Reads a log without changing it.
 * @returns undefined when the directory does not exist or holds no segment.
 * @throws WalError "wal/corrupt", "wal/missing-segment", "wal/foreign", "wal/newer-version", "wal/io".
 */
export function readLog(options: ReadOptions, ports: { disk: Disk; logger: Logger }): LogReadResult | undefined {
  try {
    return readSegments(options, ports);
  } catch (error) {
    throw ioError("read", options.directory, error);
  }
}

/** The metadata of a log that may be corrupt, from any segment whose first batch is intact. Undefined if there is none. */
export function readMetadata(directory: string, disk: Disk): Uint8Array | undefined {
  const names = disk.exists(directory) ? disk.list(directory) : [];
  for (const name of names.filter((one) => parseSegmentName(one) !== undefined)) {
    let reader: SegmentReader | undefined;
    try {
      reader = new SegmentReader(disk, `${directory}/${name}`);
      const records = new VerifiedRecords();
      reader.readBatch(segmentHeaderBytes, reader.firstChecksum, records);
      if (records.length > 0 && records.typeAt(0) === RecordType.metadata) return records.dataAt(0).slice();
    } catch (error) {
      if (!(error instanceof WalError)) throw error;
    } finally {
      reader?.close();
    }
  }
  return undefined;
}

function readSegments(options: ReadOptions, ports: { disk: Disk; logger: Logger }): LogReadResult | undefined {
  const { disk } = ports;
  if (!disk.exists(options.directory)) return undefined;
  const segments = listSegments(options.directory, ports);
  const newest = segments.at(-1);
  if (newest === undefined) return undefined;
  const pathOf = (segment: Segment): string =>
    `${options.directory}/${segmentName(segment.sequence, segment.firstIndex)}`;
  const last = readSegment(disk, pathOf(newest), newest, { isLast: true });
  const isWhole = options.isWhole === true || options.includesCovered === true;
  // The last index that a snapshot covers.
  const covered = last.records.lastSnapshotIndex();
  const needed = isWhole ? 0 : firstNeeded(segments, covered);
  const log = new LogContents(isWhole ? undefined : covered);
  const { torn, synced } = last;
  let previous: ReadSegment | undefined;
  for (const [position, segment] of segments.entries()) {
    if (position < needed) {
      // The segment's records are not needed, but its header is checked for a foreign format or a newer version.
      new SegmentReader(disk, pathOf(segment)).close();
      continue;
    }
    const read = segment === newest ? last : readSegment(disk, pathOf(segment), segment, { isLast: false });
    if (previous !== undefined) checkContinuity(read, previous);
    log.addSegment(read.reader, read.records);
    previous = read;
  }
  if (isWhole && log.hasAllEntries) {
    return { tail: { segments, ...last.tail, ...log.carriedState() }, entries: log.entries, isWhole, synced, torn };
  }
  const entries = options.includesCovered === true ? log.entries : log.entriesAfterSnapshot();
  const oldest = segments[0] as Segment;
  if (entries === undefined) throw missingSegment(options.directory, oldest, oldest.sequence - 1);
  return { tail: { segments, ...last.tail, ...log.carriedState() }, entries, isWhole: false, synced, torn };
}

/**
 * Returns the position of the first segment to read: the newest one whose first index is at most one past the
 * snapshot's. The segments before it contain only entries that the snapshot covers.
 */
function firstNeeded(segments: readonly Segment[], covered: LogIndex): number {
  let first = segments.length - 1;
  while (first > 0 && (segments[first] as Segment).firstIndex > covered + 1) first -= 1;
  return first;
}

function listSegments(directory: string, ports: { disk: Disk; logger: Logger }): Segment[] {
  const segments: Segment[] = [];
  for (const name of ports.disk.list(directory)) {
    const parsed = parseSegmentName(name);
    if (parsed !== undefined) segments.push(parsed);
    else if (!name.endsWith(".tmp") && !name.startsWith(ownerPrefix))
      ports.logger.warn("ignored file in WAL directory", { path: name });
  }
  for (const [position, segment] of segments.entries()) {
    const expected = (segments[0] as Segment).sequence + position;
    if (segment.sequence !== expected) throw missingSegment(directory, segment, expected);
  }
  return segments;
}

function missingSegment(directory: string, nextSegment: Segment, sequence: number): WalError {
  const file = `${directory}/${segmentName(nextSegment.sequence, nextSegment.firstIndex)}`;
  return new WalError({ code: "wal/missing-segment", file, sequence });
}

/** A segment whose checksums have been verified. */
type ReadSegment = Readonly<{
  reader: SegmentReader;
  records: VerifiedRecords;
  tail: Readonly<{ salt: number; offset: number; checksum: number; batchNumber: number }>;
  synced: SegmentPosition;
  torn: LogReadResult["torn"];
}>;

function readSegment(disk: Disk, path: string, name: Segment, options: { isLast: boolean }): ReadSegment {
  using reader = new SegmentReader(disk, path);
  const { header } = reader;
  if (header.sequence !== name.sequence || header.firstIndex !== name.firstIndex) {
    throw reader.corrupt(0, "the segment has another segment's name");
  }
  const records = new VerifiedRecords();
  let durableOffset = 0;
  let checksum = reader.firstChecksum;
  let offset = segmentHeaderBytes;
  let batchNumber = 0;
  for (;;) {
    const batch = reader.readBatch(offset, checksum, records);
    if (batch.kind === "batch") {
      ({ durableOffset } = batch.header);
      ({ checksum, end: offset } = batch);
      batchNumber = batch.header.number;
      continue;
    }
    // The first batch was synced before the segment was renamed into place, so it cannot be torn.
    if (records.length === 0) throw reader.corrupt(offset, "the segment's first batch is missing or damaged");
    if (!options.isLast && batch.kind === "broken") throw reader.corrupt(batch.at, batch.reason);
    const torn = options.isLast ? tornTail(reader, offset, batch) : undefined;
    const syncedChecksum = reader.checksumBefore(durableOffset);
    const synced =
      syncedChecksum === undefined
        ? { offset: segmentHeaderBytes, checksum: reader.firstChecksum }
        : { offset: durableOffset, checksum: syncedChecksum };
    return { reader, records, tail: { salt: header.salt, offset, checksum, batchNumber }, synced, torn };
  }
}

function checkContinuity(read: ReadSegment, { reader, tail }: ReadSegment): void {
  const { header } = read.reader;
  if (header.previousChecksum === tail.checksum && header.previousEnd === tail.offset) return;
  throw reader.corrupt(tail.offset, "the segment is not what the one after it goes on from");
}

/** Decides whether the bytes after the last complete batch are a torn write or corruption. Throws for corruption. */
function tornTail(
  reader: SegmentReader,
  at: number,
  batch: Exclude<ReadBatch, { kind: "batch" }>,
): LogReadResult["torn"] {
  if (batch.kind === "end") return undefined;
  if (reader.wasSyncedAt(at)) throw reader.corrupt(batch.at, batch.reason);
  if (!reader.looksTorn(at, batch.claimedEnd)) throw reader.corrupt(batch.at, batch.reason);
  return { file: reader.path, offset: at, bytes: reader.usedBytesFrom(at), reason: batch.reason };
}
