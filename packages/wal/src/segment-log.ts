import type { Disk, DiskFile, LogIndex } from "@quorate/common";
import { isNoSpace } from "@quorate/common/internal";
import { BatchBuffer } from "./batch-buffer.js";
import { batchRecordBytes, encodeSegmentHeader, segmentHeaderBytes, segmentName } from "./format.js";
import { Preallocator } from "./preallocator.js";
import type { WalSnapshot } from "./wal.js";
import { ioError, removedError, type WalError } from "./wal-error.js";
import { WritePosition, type BatchToWrite } from "./write-position.js";

/** A segment on disk. */
export type Segment = Readonly<{ sequence: number; firstIndex: LogIndex }>;

/**
 * The state that a writer needs to continue a log: the next write position, and the records that a new segment repeats.
 */
export type LogTail = Readonly<{
  segments: readonly Segment[];
  /** `salt`, `offset` and the running checksum `checksum` belong to the last segment. */
  salt: number;
  offset: number;
  checksum: number;
  batchNumber: number;
  lastIndex: LogIndex;
  metadata: Uint8Array;
  /** The caller's latest opaque state, such as Raft's hard state. */
  state: Uint8Array | undefined;
  snapshot: WalSnapshot | undefined;
}>;

export type SegmentLogOptions = Readonly<{
  directory: string;
  segmentBytesMax: number;
  /** Released segments are deleted only while the log has more segments than this. */
  segmentsKept: number;
  unsafeNoSync: boolean;
  /** Write zeros ahead of the batches, so that a sync need not record new extents. */
  preallocates: boolean;
}>;

export type SegmentLogPorts = Readonly<{
  disk: Disk;
  monotonicMs: () => number;
  randomUint32: () => number;
  /**
   * Returns the device and inode of a path (`identifyFile`). Absent for a simulated disk, where no other process
   * removes files.
   */
  identify?: ((path: string) => string | undefined) | undefined;
  /** The disk is full: `retry` has to be called after a pause, unless the log is closed first. */
  waitForSpace: (retry: () => void) => void;
  /** The log has begun or ceased to wait for free space. */
  spaceChanged: (change: { isFull: boolean }) => void;
  /** Called once; the log does nothing afterwards. */
  failed: (error: WalError) => void;
}>;

/** A batch is acknowledged only if the segment's path was verified at most this long ago. */
const pathCheckIntervalMs = 5;

/** The size and timing of a batch. The object is reused, so read it before the next batch is written. */
export type BatchOutcome = { bytes: number; writeMs: number; syncMs: number | undefined };

/**
 * The disk side of the WAL: writes one batch at a time to segment files, starts new segments ("cuts", as in etcd) and
 * deletes released ones. It runs on the WAL thread, or on the caller's thread in an `InlineWal`.
 */
export class SegmentLog {
  readonly #options: SegmentLogOptions;
  readonly #ports: SegmentLogPorts;
  readonly #preallocator: Preallocator;
  readonly #metadata: Uint8Array;
  readonly #position: WritePosition;
  readonly #outcome: BatchOutcome = { bytes: 0, writeMs: 0, syncMs: undefined };
  #segments: Segment[];
  #file: DiskFile;
  /** The path of the last segment. */
  #filePath: string;
  #snapshot: WalSnapshot | undefined;
  /** The index of the last snapshot whose record is synced. Only entries up to it may be deleted. */
  #coveredUpTo: number;
  #releasedUpTo = 0;
  /** Segments up to this sequence number are deleted once released, regardless of `segmentsKept`. */
  #retiredSequence = -1;
  #hasFailed = false;
  #isDiskFull = false;
  /** The result of `identify` for the last segment when it was opened. */
  #fileIdentity: string | undefined;
  #pathCheckedMs = Number.NEGATIVE_INFINITY;

  /** `last.file` is the last segment. It is synced up to `tail.offset` and preallocated up to `last.preallocatedUpTo`. */
  constructor(
    options: SegmentLogOptions,
    ports: SegmentLogPorts,
    tail: LogTail,
    last: Readonly<{ file: DiskFile; preallocatedUpTo: number }>,
  ) {
    this.#options = options;
    this.#ports = ports;
    this.#metadata = tail.metadata;
    this.#segments = [...tail.segments];
    this.#file = last.file;
    this.#filePath = this.#path(segmentName(this.#last().sequence, this.#last().firstIndex));
    this.#position = new WritePosition(tail);
    this.#snapshot = tail.snapshot;
    this.#coveredUpTo = tail.snapshot?.index ?? 0;
    this.#preallocator = new Preallocator(options, ports.disk);
    this.#preallocator.begin(last.file, this.#filePath, last.preallocatedUpTo);
    this.#fileIdentity = ports.identify?.(this.#filePath);
  }

  /** True while a write waits for free space. */
  get isDiskFull(): boolean {
    return this.#isDiskFull;
  }

  get segmentCount(): number {
    return this.#segments.length;
  }

  /** Bytes used in the last segment. */
  get offset(): number {
    return this.#position.offset;
  }

  /**
   * Writes one batch. `done` runs once it is written and, with `mustSync`, synced. `ready` runs when the next batch may
   * be written, after a cut if one was due.
   */
  write(batch: BatchToWrite, mustSync: boolean, done: (outcome: BatchOutcome) => void, ready: () => void): void {
    if (this.#hasFailed) return;
    const began = this.#ports.monotonicMs();
    this.#seal(batch);
    // `batch.used` is the batch's size in bytes. Its buffer may be larger.
    const write = (): void => this.#file.write(this.#position.offset, [batch.bytes.subarray(0, batch.used)]);
    this.#retryWhileDiskFull("write", undefined, write, () => this.#finishBatch(batch, mustSync, began, done, ready));
  }

  #finishBatch(
    batch: BatchToWrite,
    mustSync: boolean,
    began: number,
    done: (outcome: BatchOutcome) => void,
    ready: () => void,
  ): void {
    const outcome = this.#outcome;
    this.#position.offset += batch.used;
    this.#preallocator.recordBatch(batch.used);
    outcome.bytes = batch.used;
    const written = this.#ports.monotonicMs();
    outcome.writeMs = written - began;
    outcome.syncMs = undefined;
    const finish = (): void => {
      this.checkSegmentPath();
      if (this.#hasFailed) return;
      done(outcome);
      if (this.#position.offset >= this.#options.segmentBytesMax) this.#cut(ready);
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

  /**
   * Fails the log if the last segment's path no longer refers to the open file. Writes and syncs of such a file
   * succeed, but the next start would not find them.
   */
  checkSegmentPath(): void {
    const { identify, monotonicMs } = this.#ports;
    if (identify === undefined) return;
    const nowMs = monotonicMs();
    if (nowMs - this.#pathCheckedMs < pathCheckIntervalMs) return;
    this.#pathCheckedMs = nowMs;
    if (this.#isRemoved()) this.#stopWithError(removedError(this.#filePath));
  }

  /** Makes everything written durable. */
  sync(done: () => void): void {
    if (this.#hasFailed) return;
    if (this.#position.durableOffset === this.#position.offset || this.#options.unsafeNoSync) {
      done();
      return;
    }
    this.#sync(done);
  }

  /** Marks the entries up to `upTo` as no longer needed. Their segments are deleted now or after a later cut. */
  release(upTo: LogIndex): void {
    this.#releasedUpTo = Math.max(this.#releasedUpTo, upTo);
    this.#purge();
  }

  /**
   * Starts a new segment, and lets all earlier ones be deleted once released, regardless of `segmentsKept`. `ready`
   * runs when the next batch may be written.
   */
  retire(ready: () => void): void {
    this.#retiredSequence = this.#last().sequence;
    this.#cut(ready);
  }

  #purge(): void {
    const upTo = Math.min(this.#releasedUpTo, this.#coveredUpTo);
    if (this.#hasFailed) return;
    while (this.#segments.length > 1) {
      const [oldest, second] = this.#segments as [Segment, Segment];
      if (this.#segments.length <= this.#options.segmentsKept && oldest.sequence > this.#retiredSequence) return;
      if (second.firstIndex > upTo + 1) return;
      const path = this.#path(segmentName(oldest.sequence, oldest.firstIndex));
      try {
        // An operator may have deleted it to free space.
        if (this.#ports.disk.exists(path)) this.#ports.disk.remove(path);
      } catch (error) {
        // A copy-on-write file system needs space to remove a file. The next release tries again.
        if (!isNoSpace(error)) this.#fail("remove", path, error);
        return;
      }
      // Sync after each deletion, because a gap between segments would look like a lost segment.
      if (!this.#syncDirectory("remove", path)) return;
      this.#segments.shift();
    }
  }

  /** Whether the batches are about to reach the end of the preallocated space. */
  get isPreallocationBehind(): boolean {
    return this.#preallocator.isBehind(this.#position.offset);
  }

  get needsPreallocation(): boolean {
    return this.#preallocator.hasWork(this.#position.offset);
  }

  /**
   * Preallocates a small part of a segment. Batches may be written between calls. @returns whether to call it again.
   */
  preallocateSlice(): boolean {
    if (this.#hasFailed) return false;
    try {
      return this.#preallocator.prepareSlice(this.#position.offset);
    } catch (error) {
      this.#fail("prepare", this.#filePath, error);
      return false;
    }
  }

  /** Closes the files. */
  close(): void {
    this.#preallocator.close();
    this.#file.close();
    this.#hasFailed = true;
  }

  #sync(done: () => void, file: DiskFile = this.#file): void {
    const upTo = this.#position.offset;
    const covered = this.#snapshot?.index ?? 0;
    file.sync((failure) => {
      if (failure !== undefined) {
        this.#fail("sync", this.#filePath, failure);
        return;
      }
      if (this.#hasFailed) return;
      this.#position.durableOffset = upTo;
      this.#coveredUpTo = covered;
      done();
    });
  }

  /** Fills in the batch's header and checksums, and remembers its last snapshot record. */
  #seal(batch: BatchToWrite): void {
    this.#snapshot = this.#position.seal(batch) ?? this.#snapshot;
  }

  /**
   * Starts a new segment. The old one is synced before the new one is renamed into place, so only the last segment can
   * be torn.
   */
  #cut(ready: () => void): void {
    this.sync(() => {
      // Do not create the next segment in a directory that has replaced the log's.
      if (this.#isRemoved()) return this.#stopWithError(removedError(this.#filePath));
      const segment: Segment = {
        sequence: this.#last().sequence + 1,
        firstIndex: (this.#position.lastIndex + 1) as LogIndex,
      };
      const salt = this.#ports.randomUint32();
      const header = encodeSegmentHeader({
        ...segment,
        salt,
        previousChecksum: this.#position.checksum,
        previousEnd: this.#position.offset,
      });
      const create = (): { path: string; file: DiskFile } => {
        const temporary = this.#preallocator.takeNext();
        temporary.file.write(0, [header.bytes]);
        return temporary;
      };
      this.#retryWhileDiskFull("cut", this.#options.directory, create, (temporary) => {
        this.#position.salt = salt;
        this.#position.checksum = header.checksum;
        this.#position.offset = segmentHeaderBytes;
        this.#position.durableOffset = 0;
        this.#writePreamble(temporary, segment, ready);
      });
    });
  }

  #writePreamble(temporary: { path: string; file: DiskFile }, segment: Segment, ready: () => void): void {
    const { file } = temporary;
    const path = this.#path(segmentName(segment.sequence, segment.firstIndex));
    const afterRename = (): void => {
      if (!this.#syncDirectory("cut", path)) return;
      this.#file.close();
      this.#file = file;
      this.#filePath = path;
      this.#segments.push(segment);
      this.#preallocator.begin(file, path, this.#position.offset);
      this.#fileIdentity = this.#ports.identify?.(path);
      this.#purge();
      ready();
    };
    const renameIntoPlace = (): void =>
      this.#retryWhileDiskFull("cut", path, () => this.#ports.disk.rename(temporary.path, path), afterRename);
    const preamble = segmentPreamble(this.#metadata, this.#position.state, this.#snapshot);
    this.#seal(preamble);
    const write = (): void => file.write(this.#position.offset, [preamble.bytes.subarray(0, preamble.used)]);
    this.#retryWhileDiskFull("cut", path, write, () => {
      this.#position.offset += preamble.used;
      if (this.#options.unsafeNoSync) renameIntoPlace();
      else this.#sync(renameIntoPlace, file);
    });
  }

  /**
   * Runs `step`, and retries it for as long as the disk is full. Use it only for steps before a sync, which can be
   * repeated with the same bytes. A crash in between leaves a torn batch that was never acknowledged.
   * @param path named in an error; undefined for the last segment.
   */
  #retryWhileDiskFull<T>(operation: string, path: string | undefined, step: () => T, next: (result: T) => void): void {
    if (this.#hasFailed) return;
    let result: T;
    try {
      result = step();
    } catch (error) {
      if (!isNoSpace(error) || this.#isRemoved()) return this.#fail(operation, path ?? this.#filePath, error);
      this.#setDiskFull(true);
      this.#ports.waitForSpace(() => this.#retryWhileDiskFull(operation, path, step, next));
      return;
    }
    this.#setDiskFull(false);
    next(result);
  }

  #setDiskFull(isFull: boolean): void {
    if (isFull === this.#isDiskFull) return;
    this.#isDiskFull = isFull;
    if (!isFull) this.#preallocator.resume();
    this.#ports.spaceChanged({ isFull });
  }

  /** @returns false when it has failed, which ends the log. */
  #syncDirectory(operation: string, path: string): boolean {
    try {
      this.#ports.disk.syncDirectory(this.#options.directory);
      return true;
    } catch (error) {
      this.#fail(operation, path, error);
      return false;
    }
  }

  #isRemoved(): boolean {
    try {
      return this.#ports.identify?.(this.#filePath) !== this.#fileIdentity;
    } catch {
      return false; // A lookup that is denied or fails does not show that the file is gone.
    }
  }

  #last(): Segment {
    return this.#segments.at(-1) as Segment;
  }

  #path(name: string): string {
    return `${this.#options.directory}/${name}`;
  }

  #fail(operation: string, file: string, cause: unknown): void {
    this.#stopWithError(this.#isRemoved() ? removedError(this.#filePath) : ioError(operation, file, cause));
  }

  #stopWithError(error: WalError): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#ports.failed(error);
  }
}

/**
 * Builds the first batch of a segment. It repeats the metadata, state and snapshot, so that older segments can be
 * deleted.
 */
export function segmentPreamble(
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
