import type { Disk, DiskFile, LogIndex } from "@quorate/common";
import { isNoSpace } from "@quorate/common/internal";
import { BatchBuffer } from "./batch-buffer.js";
import { batchRecordBytes, encodeSegmentHeader, segmentHeaderBytes, segmentName } from "./format.js";
import { SpaceAhead } from "./space-ahead.js";
import type { WalSnapshot } from "./wal.js";
import { ioError, removedError, type WalError } from "./wal-error.js";
import { WritePlace, type WrittenBatch } from "./write-place.js";

/** A segment on disk. */
export type Segment = Readonly<{ sequence: number; firstIndex: LogIndex }>;

/**
 * The state that a writer needs to continue a log: the next write position, and the records that a new segment repeats.
 */
export type LogTail = Readonly<{
  segments: readonly Segment[];
  /** `salt`, `offset` and the running checksum `chain` belong to the last segment. */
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
  /** See `identifyFile`. Absent for a simulated disk, where no other process removes files. */
  identify?: ((path: string) => string | undefined) | undefined;
  /** The disk is full: `retry` has to be called after a pause, unless the log is closed first. */
  waitForSpace: (retry: () => void) => void;
  /** The log has begun or ceased to wait for free space. */
  spaceChanged: (change: { isFull: boolean }) => void;
  /** Called once; the log does nothing afterwards. */
  failed: (error: WalError) => void;
}>;

/** A batch is acknowledged only if the segment's path was verified at most this long ago. */
const nameCheckMs = 5;

/** The size and timing of a batch. The object is reused, so read it before the next batch is written. */
export type BatchOutcome = { bytes: number; writeMs: number; syncMs: number | undefined };

/**
 * The disk side of the WAL: writes one batch at a time to segment files, starts new segments ("cuts", as in etcd) and
 * deletes released ones. It runs on the WAL thread, or on the caller's thread in an `InlineWal`.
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
  /** The index of the last snapshot whose record is synced. Only entries up to it may be deleted. */
  #coveredUpTo: number;
  #releasedUpTo = 0;
  /** Segments up to this sequence number are deleted once released, regardless of `segmentsKept`. */
  #retiredSequence = -1;
  #hasFailed = false;
  #isDiskFull = false;
  /** The result of `identify` for the last segment when it was opened. */
  #identity: string | undefined;
  #nameCheckedMs = Number.NEGATIVE_INFINITY;

  /** `last.file` is the last segment. It is synced up to `tail.offset` and preallocated up to `last.spaceUpTo`. */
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
    this.#identity = ports.identify?.(this.#fileName());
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
    return this.#place.offset;
  }

  /**
   * Writes one batch. `done` runs once it is written and, with `mustSync`, synced. `ready` runs when the next batch may
   * be written, after a cut if one was due.
   */
  write(batch: WrittenBatch, mustSync: boolean, done: (outcome: BatchOutcome) => void, ready: () => void): void {
    if (this.#hasFailed) return;
    const began = this.#ports.monotonicMs();
    this.#seal(batch);
    const write = (): void => this.#file.write(this.#place.offset, [batch.bytes.subarray(0, batch.used)]);
    this.#whenSpace("write", undefined, write, () => this.#finishBatch(batch, mustSync, began, done, ready));
  }

  #finishBatch(
    batch: WrittenBatch,
    mustSync: boolean,
    began: number,
    done: (outcome: BatchOutcome) => void,
    ready: () => void,
  ): void {
    const outcome = this.#outcome;
    this.#place.offset += batch.used;
    this.#ahead.wrote(batch.used);
    outcome.bytes = batch.used;
    const written = this.#ports.monotonicMs();
    outcome.writeMs = written - began;
    outcome.syncMs = undefined;
    const finish = (): void => {
      this.checkName();
      if (this.#hasFailed) return;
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

  /**
   * Fails the log if the last segment's path no longer refers to the open file. Writes and syncs of such a file
   * succeed, but the next start would not find them.
   */
  checkName(): void {
    const { identify, monotonicMs } = this.#ports;
    if (identify === undefined) return;
    const nowMs = monotonicMs();
    if (nowMs - this.#nameCheckedMs < nameCheckMs) return;
    this.#nameCheckedMs = nowMs;
    if (this.#isRemoved()) this.#end(removedError(this.#fileName()));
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

  /** Marks the entries up to `upTo` as no longer needed. Their segments are deleted now or after a later cut. */
  release(upTo: LogIndex): void {
    this.#releasedUpTo = Math.max(this.#releasedUpTo, upTo);
    this.#purge();
  }

  /** @see Wal.retireSegments. `ready` runs when the next batch may be written. */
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
  get isSpaceShort(): boolean {
    return this.#ahead.isShort(this.#place.offset);
  }

  get hasSpaceToPrepare(): boolean {
    return this.#ahead.hasWork(this.#place.offset);
  }

  /** Preallocates one slice. Batches may be written between calls. @returns whether to call it again. */
  prepareSpace(): boolean {
    if (this.#hasFailed) return false;
    try {
      return this.#ahead.prepareSlice(this.#place.offset);
    } catch (error) {
      this.#fail("prepare", this.#fileName(), error);
      return false;
    }
  }

  /** Closes the files. */
  close(): void {
    this.#ahead.close();
    this.#file.close();
    this.#hasFailed = true;
  }

  #sync(done: () => void, file: DiskFile = this.#file): void {
    const upTo = this.#place.offset;
    const covered = this.#snapshot?.index ?? 0;
    file.sync((failure) => {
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

  /**
   * Starts a new segment. The old one is synced before the new one is renamed into place, so only the last segment can
   * be torn.
   */
  #cut(ready: () => void): void {
    this.sync(() => {
      // Do not create the next segment in a directory that has replaced the log's.
      if (this.#isRemoved()) return this.#end(removedError(this.#fileName()));
      const segment: Segment = {
        sequence: this.#last().sequence + 1,
        firstIndex: (this.#place.lastIndex + 1) as LogIndex,
      };
      const salt = this.#ports.randomUint32();
      const header = encodeSegmentHeader({
        ...segment,
        salt,
        previousChain: this.#place.chain,
        previousEnd: this.#place.offset,
      });
      const create = (): { path: string; file: DiskFile } => {
        const temporary = this.#ahead.takeNext();
        temporary.file.write(0, [header.bytes]);
        return temporary;
      };
      this.#whenSpace("cut", this.#options.directory, create, (temporary) => {
        this.#place.salt = salt;
        this.#place.chain = header.chain;
        this.#place.offset = segmentHeaderBytes;
        this.#place.durable = 0;
        this.#writeOpening(temporary, segment, ready);
      });
    });
  }

  #writeOpening(temporary: { path: string; file: DiskFile }, segment: Segment, ready: () => void): void {
    const { file } = temporary;
    const path = this.#path(segmentName(segment.sequence, segment.firstIndex));
    const named = (): void => {
      if (!this.#syncDirectory("cut", path)) return;
      this.#file.close();
      this.#file = file;
      this.#segments.push(segment);
      this.#ahead.begin(file, path, this.#place.offset);
      this.#identity = this.#ports.identify?.(path);
      this.#purge();
      ready();
    };
    const name = (): void => this.#whenSpace("cut", path, () => this.#ports.disk.rename(temporary.path, path), named);
    const opening = openingBatch(this.#metadata, this.#place.state, this.#snapshot);
    this.#seal(opening);
    const write = (): void => file.write(this.#place.offset, [opening.bytes.subarray(0, opening.used)]);
    this.#whenSpace("cut", path, write, () => {
      this.#place.offset += opening.used;
      if (this.#options.unsafeNoSync) name();
      else this.#sync(name, file);
    });
  }

  /**
   * Runs `step`, and retries it for as long as the disk is full. Use it only for steps before a sync, which can be
   * repeated with the same bytes. A crash in between leaves a torn batch that was never acknowledged.
   * @param path named in an error; undefined for the last segment.
   */
  #whenSpace<T>(operation: string, path: string | undefined, step: () => T, next: (result: T) => void): void {
    if (this.#hasFailed) return;
    let result: T;
    try {
      result = step();
    } catch (error) {
      if (!isNoSpace(error) || this.#isRemoved()) return this.#fail(operation, path ?? this.#fileName(), error);
      this.#setDiskFull(true);
      this.#ports.waitForSpace(() => this.#whenSpace(operation, path, step, next));
      return;
    }
    this.#setDiskFull(false);
    next(result);
  }

  #setDiskFull(isFull: boolean): void {
    if (isFull === this.#isDiskFull) return;
    this.#isDiskFull = isFull;
    if (!isFull) this.#ahead.resume();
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
      return this.#ports.identify?.(this.#fileName()) !== this.#identity;
    } catch {
      return false; // A lookup that is denied or fails does not show that the file is gone.
    }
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
    this.#end(this.#isRemoved() ? removedError(this.#fileName()) : ioError(operation, file, cause));
  }

  #end(error: WalError): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#ports.failed(error);
  }
}

/**
 * Builds the first batch of a segment. It repeats the metadata, state and snapshot, so that older segments can be
 * deleted.
 */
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
