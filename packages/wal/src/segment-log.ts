import type { Disk, DiskFile, LogIndex } from "@quorate/common";
import { BatchBuffer } from "./batch-buffer.js";
import { batchRecordBytes, encodeSegmentHeader, segmentHeaderBytes, segmentName } from "./format.js";
import { SpaceAhead } from "./space-ahead.js";
import type { WalSnapshot } from "./wal.js";
import { ioError, type WalError } from "./wal-error.js";
import { WritePlace, type WrittenBatch } from "./write-place.js";

/** A segment on disk. */
export type Segment = Readonly<{ sequence: number; firstIndex: LogIndex }>;

/** Where the next batch goes, and what a new segment has to begin with: all that a writer must know of the past. */
export type LogTail = Readonly<{
  segments: readonly Segment[];
  /** Of the last segment. */
  salt: number;
  offset: number;
  chain: number;
  batchNumber: number;
  lastIndex: LogIndex;
  metadata: Uint8Array;
  state: Uint8Array | undefined;
  snapshot: WalSnapshot | undefined;
}>;

export type SegmentLogOptions = Readonly<{
  directory: string;
  segmentBytesMax: number;
  segmentsKept: number;
  unsafeNoSync: boolean;
  /** Write zeros ahead of the batches, so that a sync need not record new extents. */
  fillAhead: boolean;
}>;

export type SegmentLogPorts = Readonly<{
  disk: Disk;
  monotonicMs: () => number;
  randomUint32: () => number;
  /** Called once; the log does nothing afterwards. */
  failed: (error: WalError) => void;
}>;

/** What a batch cost. One object for all batches: read it before the next. */
export type BatchOutcome = { bytes: number; writeMs: number; syncMs: number | undefined };

/**
 * Writes batches into segments, one at a time: the part of the log that touches the disk. It runs in the log thread, or in the caller's
 * on the `Disk` port of a simulation.
 */
export class SegmentLog {
  readonly #options: SegmentLogOptions;
  readonly #ports: SegmentLogPorts;
  readonly #ahead: SpaceAhead;
  readonly #metadata: Uint8Array;
  readonly #place: WritePlace;
  readonly #outcome: BatchOutcome = { bytes: 0, writeMs: 0, syncMs: undefined };
  #segments: Segment[];
  #file: DiskFile;
  #snapshot: WalSnapshot | undefined;
  /** Of the last snapshot whose record is durable: without it the entries it covers would be missed. */
  #coveredUpTo: number;
  #releasedUpTo = 0;
  #hasFailed = false;

  /** `last.file` is the last segment, whose bytes up to `tail.offset` have been synced; it has its space up to `last.spaceUpTo`. */
  constructor(
    options: SegmentLogOptions,
    ports: SegmentLogPorts,
    tail: LogTail,
    last: Readonly<{ file: DiskFile; spaceUpTo: number }>,
  ) {
    this.#options = options;
    this.#ports = ports;
    this.#metadata = tail.metadata;
    this.#segments = [...tail.segments];
    this.#file = last.file;
    this.#place = new WritePlace(tail);
    this.#snapshot = tail.snapshot;
    this.#coveredUpTo = tail.snapshot?.index ?? 0;
    this.#ahead = new SpaceAhead(options, ports.disk);
    this.#ahead.begin(last.file, this.#fileName(), last.spaceUpTo);
  }

  get segmentCount(): number {
    return this.#segments.length;
  }

  /** Bytes used in the last segment. */
  get offset(): number {
    return this.#place.offset;
  }

  /** Where the next batch goes. */
  get place(): WritePlace {
    return this.#place;
  }

  /** The last segment, and up to where batches find their space in it. */
  get last(): Segment & { file: DiskFile; roomUpTo: number } {
    const roomUpTo = Math.min(this.#ahead.filledUpTo, this.#options.segmentBytesMax - 1);
    const { sequence, firstIndex } = this.#last();
    return { sequence, firstIndex, file: this.#file, roomUpTo };
  }

  /** Writes one batch. `done` runs when it is as durable as asked; `ready` when the next may be written, after a cut if one was due. */
  write(batch: WrittenBatch, mustSync: boolean, done: (outcome: BatchOutcome) => void, ready: () => void): void {
    if (this.#hasFailed) return;
    const outcome = this.#outcome;
    const began = this.#ports.monotonicMs();
    this.#seal(batch);
    try {
      this.#file.write(this.#place.offset, [batch.bytes.subarray(0, batch.used)]);
    } catch (error) {
      this.#fail("write", this.#fileName(), error);
      return;
    }
    this.#place.offset += batch.used;
    this.#ahead.wrote(batch.used);
    outcome.bytes = batch.used;
    const written = this.#ports.monotonicMs();
    outcome.writeMs = written - began;
    outcome.syncMs = undefined;
    const finish = (): void => {
      done(outcome);
      if (this.#place.offset >= this.#options.segmentBytesMax) this.#cut(ready);
      else ready();
    };
    if (!mustSync || this.#options.unsafeNoSync) {
      finish();
      return;
    }
    this.#sync(() => {
      outcome.syncMs = this.#ports.monotonicMs() - written;
      finish();
    });
  }

  /** Makes everything written durable. */
  sync(done: () => void): void {
    if (this.#hasFailed) return;
    if (this.#place.durable === this.#place.offset || this.#options.unsafeNoSync) {
      done();
      return;
    }
    this.#sync(done);
  }

  /** Entries up to there will not be needed: removes what may go, now or when a segment is ended. */
  release(upTo: LogIndex): void {
    this.#releasedUpTo = Math.max(this.#releasedUpTo, upTo);
    this.#purge();
  }

  #purge(): void {
    const upTo = Math.min(this.#releasedUpTo, this.#coveredUpTo);
    if (this.#hasFailed) return;
    while (this.#segments.length > Math.max(1, this.#options.segmentsKept)) {
      const [oldest, second] = this.#segments as [Segment, Segment];
      if (second.firstIndex > upTo + 1) return;
      const path = this.#path(segmentName(oldest.sequence, oldest.firstIndex));
      try {
        // One at a time: a gap between segments would look like a lost one.
        this.#ports.disk.remove(path);
        this.#ports.disk.syncDirectory(this.#options.directory);
      } catch (error) {
        this.#fail("remove", path, error);
        return;
      }
      this.#segments.shift();
    }
  }

  /** Whether preparing space has fallen behind the batches. */
  get isSpaceShort(): boolean {
    return this.#ahead.isShort(this.#place.offset);
  }

  /** Prepares one slice of the space that batches will need. Batches may be written meanwhile. @returns whether there is more to prepare. */
  prepareSpace(): boolean {
    if (this.#hasFailed) return false;
    try {
      return this.#ahead.prepareSlice(this.#place.offset);
    } catch (error) {
      this.#fail("prepare", this.#fileName(), error);
      return false;
    }
  }

  /** Lets go of the files. */
  close(): void {
    this.#ahead.close();
    this.#file.close();
    this.#hasFailed = true;
  }

  #sync(done: () => void): void {
    const upTo = this.#place.offset;
    const covered = this.#snapshot?.index ?? 0;
    this.#file.sync((failure) => {
      if (failure !== undefined) {
        this.#fail("sync", this.#fileName(), failure);
        return;
      }
      if (this.#hasFailed) return;
      this.#place.durable = upTo;
      this.#coveredUpTo = covered;
      done();
    });
  }

  #seal(batch: WrittenBatch): void {
    this.#snapshot = this.#place.seal(batch) ?? this.#snapshot;
  }

  /** Ends the segment and begins the next. The old one is durable before the new one has a name: a segment that is followed is whole. */
  #cut(ready: () => void): void {
    this.sync(() => {
      const segment: Segment = {
        sequence: this.#last().sequence + 1,
        firstIndex: (this.#place.lastIndex + 1) as LogIndex,
      };
      const { directory } = this.#options;
      let temporary: { path: string; file: DiskFile };
      let salt: number;
      let chain: number;
      let opening: BatchBuffer;
      try {
        temporary = this.#ahead.takeNext();
        salt = this.#ports.randomUint32();
        const header = encodeSegmentHeader({
          ...segment,
          salt,
          previousChain: this.#place.chain,
          previousEnd: this.#place.offset,
        });
        chain = header.chain;
        opening = openingBatch(this.#metadata, this.#place.state, this.#snapshot);
        temporary.file.write(0, [header.bytes]);
      } catch (error) {
        this.#fail("cut", directory, error);
        return;
      }
      const old = this.#file;
      this.#file = temporary.file;
      this.#place.salt = salt;
      this.#place.chain = chain;
      this.#place.offset = segmentHeaderBytes;
      this.#place.durable = 0;
      this.#writeOpening(opening, temporary.path, segment, () => {
        old.close();
        this.#purge();
        ready();
      });
    });
  }

  #writeOpening(opening: BatchBuffer, temporary: string, segment: Segment, done: () => void): void {
    const { directory } = this.#options;
    const path = this.#path(segmentName(segment.sequence, segment.firstIndex));
    const name = (): void => {
      try {
        this.#ports.disk.rename(temporary, path);
        this.#ports.disk.syncDirectory(directory);
      } catch (error) {
        this.#fail("cut", path, error);
        return;
      }
      this.#segments.push(segment);
      this.#ahead.begin(this.#file, path, this.#place.offset);
      done();
    };
    this.#seal(opening);
    try {
      this.#file.write(this.#place.offset, [opening.bytes.subarray(0, opening.used)]);
    } catch (error) {
      this.#fail("cut", path, error);
      return;
    }
    this.#place.offset += opening.used;
    if (this.#options.unsafeNoSync) name();
    else this.#sync(name);
  }

  #last(): Segment {
    return this.#segments.at(-1) as Segment;
  }

  #fileName(): string {
    const last = this.#last();
    return this.#path(segmentName(last.sequence, last.firstIndex));
  }

  #path(name: string): string {
    return `${this.#options.directory}/${name}`;
  }

  #fail(operation: string, file: string, cause: unknown): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#ports.failed(ioError(operation, file, cause));
  }
}

/** What every segment begins with, so that the ones before it are never needed to read it. */
export function openingBatch(
  metadata: Uint8Array,
  state: Uint8Array | undefined,
  snapshot: WalSnapshot | undefined,
): BatchBuffer {
  const carried = metadata.length + (state?.length ?? 0) + (snapshot?.data.length ?? 0);
  const pendingBytesMax = batchRecordBytes + carried + 128;
  const batch = new BatchBuffer({ pendingBytesMax }, (length) => new Uint8Array(Math.min(length, pendingBytesMax)));
  batch.addMetadata(metadata);
  if (state !== undefined) batch.add({ entries: [], state, mustSync: true });
  if (snapshot !== undefined) batch.addSnapshot(snapshot);
  return batch;
}
