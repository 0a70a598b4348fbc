import { dirname, resolve as resolvePath } from "node:path";
import {
  assert,
  checkNodeVersion,
  type Disk,
  type DiskFile,
  type LogIndex,
  RealRandom,
  withDefaultPorts,
} from "@quorate/common";
import { withCode } from "@quorate/common/internal";
import { checkWalOptions } from "./check-arguments.js";
import { lockNow } from "./directory-lock.js";
import { logSpaceChange, noSpaceRetryMs } from "./disk-space.js";
import { encodeSegmentHeader, ownerLockName, putBatchHeader, segmentHeaderBytes, segmentName } from "./format.js";
import { InlineWal } from "./inline-wal.js";
import { Instruments } from "./instruments.js";
import { type LogReadResult, readLog } from "./read-log.js";
import { identifyFile, RealDisk, RealDiskFile } from "./real-disk.js";
import { rewriteTail } from "./rewrite-tail.js";
import { type LogTail, segmentPreamble, type Segment, SegmentLog, type SegmentLogOptions } from "./segment-log.js";
import { nextSegmentFile, Preallocator } from "./preallocator.js";
import { ThreadedWal } from "./threaded-wal.js";
import type { Recovered, Wal, WalOptions, WalPorts } from "./wal.js";
import { ioError } from "./wal-error.js";
import { sealRecords } from "./write-position.js";

/** The size at which a new segment is started, as in etcd. */
export const defaultSegmentBytesMax = 64_000_000;
const defaultSegmentsKept = 5;
const defaultPendingBytesMax = 256 * 1024 * 1024;

/**
 * Opens or creates the log in a directory. A torn batch at the end is truncated. Recovered records that may not have
 * been synced are rewritten and synced, so that they cannot be lost after the caller has acted on them.
 * @param givenPorts omitted ports default to the real implementations. The default `fatal` ends the process.
 * @throws WalError "wal/corrupt", "wal/missing-segment", "wal/foreign", "wal/newer-version", "wal/no-space", "wal/io";
 * "wal/locked" when the log is already open.
 */
export async function openWal(
  options: WalOptions,
  givenPorts: Partial<WalPorts> = {},
): Promise<{ wal: Wal; recovered: Recovered }> {
  checkNodeVersion("@quorate/wal");
  checkWalOptions(options);
  const ports = withDefaultPorts(givenPorts);
  const disk = options.thread === true ? new RealDisk() : (ports.disk ?? new RealDisk());
  return options.lock !== false && disk instanceof RealDisk
    ? openLocked({ ...options, directory: resolvePath(options.directory) }, ports, disk)
    : open(options, ports, disk);
}

/** Holds the lock until the log is closed or has failed. The directory is absolute, because the caller may call `chdir`. */
async function openLocked(options: WalOptions, ports: WalPorts, disk: Disk): ReturnType<typeof openWal> {
  const { directory } = options;
  try {
    disk.makeDirectory(directory);
  } catch (error) {
    throw ioError("create", directory, error);
  }
  const { release } = lockNow(`${directory}/${ownerLockName}`, ports.lockFile);
  const fatal = (error: Error): void => {
    release();
    ports.fatal(error);
  };
  try {
    const { wal, recovered } = await open(options, { ...ports, fatal }, disk);
    const close = wal.close.bind(wal);
    let closing: Promise<void> | undefined;
    wal.close = () => {
      closing ??= close().finally(release);
      return closing;
    };
    return { wal, recovered };
  } catch (error) {
    release();
    throw error;
  }
}

async function open(options: WalOptions, ports: WalPorts, disk: Disk): ReturnType<typeof openWal> {
  const { directory, metadata } = options;
  const settings = {
    directory,
    segmentBytesMax: options.segmentBytesMax ?? defaultSegmentBytesMax,
    segmentsKept: options.segmentsKept ?? defaultSegmentsKept,
    unsafeNoSync: options.unsafeNoSync ?? false,
    // Only a log with its own thread preallocates, so `start` also uses this setting to choose the implementation.
    preallocates: options.thread === true,
    pendingBytesMax: options.pendingBytesMax ?? defaultPendingBytesMax,
  };
  const salt = randomSalt(ports);
  const readResult = readLog({ directory, isWhole: options.isWhole }, { disk, logger: ports.logger });
  const opened =
    readResult === undefined
      ? await createLog({ ...settings, metadata, salt }, disk)
      : await repairAndSync(readResult, settings, { disk, logger: ports.logger });
  const recovered: Recovered = {
    isNew: readResult === undefined,
    metadata: opened.tail.metadata,
    state: opened.tail.state,
    // With `isWhole`, the entries start at index 1, so the caller needs no snapshot.
    snapshot: readResult?.isWhole === true ? undefined : opened.tail.snapshot,
    entries: readResult?.entries ?? [],
    repairedBytes: readResult?.torn?.bytes ?? 0,
  };
  return { wal: start(settings, ports, disk, opened), recovered };
}

/** A segment's salt is repeated in each of its batch headers, so that client data cannot imitate a batch. */
function randomSalt({ random = new RealRandom() }: WalPorts): number {
  return random.integer(0, 0xffffffff);
}

/** A log that is ready for writing: the state from which the writer continues, and the last segment's file. */
type Opened = { tail: LogTail; file: DiskFile };

function start(
  settings: SegmentLogOptions & { pendingBytesMax: number },
  ports: WalPorts,
  disk: Disk,
  opened: Opened,
): Wal {
  const instruments = new Instruments(ports);
  const { tail, file } = opened;
  if (settings.preallocates) {
    assert(file instanceof RealDiskFile, "a log with its own thread is on the machine's disk");
    const preallocatedUpTo = preallocate(settings, tail, { disk, file });
    file.close(); // The thread opens it again.
    return new ThreadedWal(settings, { tail, preallocatedUpTo }, { ...ports, instruments });
  }
  const randomUint32 = (): number => randomSalt(ports);
  const failed = (error: Error): void => {
    wal.fail();
    ports.fatal(error);
  };
  const spaceChanged = (change: { isFull: boolean }): void => {
    logSpaceChange(ports.logger, settings.directory, change);
    if (change.isFull) wal.diskFull();
  };
  const log = new SegmentLog(
    settings,
    {
      disk,
      monotonicMs: () => ports.clock.monotonicMs(),
      randomUint32,
      identify: disk instanceof RealDisk ? identifyFile : undefined,
      waitForSpace: (retry) => void ports.clock.after(noSpaceRetryMs, retry),
      spaceChanged,
      failed,
    },
    tail,
    { file, preallocatedUpTo: tail.offset },
  );
  const wal = new InlineWal({ pendingBytesMax: settings.pendingBytesMax, lastIndex: tail.lastIndex }, log, instruments);
  return wal;
}

/** Preallocates space for the first batches. @returns the offset at which that space ends. */
function preallocate(
  settings: SegmentLogOptions,
  tail: LogTail,
  { disk, file }: { disk: Disk; file: RealDiskFile },
): number {
  // A file without holes was completely filled with zeros or batches before the log was last closed.
  if (file.allocatedBytes() >= file.size()) return file.size();
  const { directory } = settings;
  const { sequence, firstIndex } = tail.segments.at(-1) as Segment;
  const path = `${directory}/${segmentName(sequence, firstIndex)}`;
  const preallocator = new Preallocator(settings, disk);
  preallocator.begin(file, path, tail.offset);
  try {
    preallocator.prepareSlice(tail.offset);
    return preallocator.filledUpTo;
  } catch (error) {
    file.close();
    throw ioError("prepare", path, error);
  } finally {
    preallocator.close();
  }
}

/** Creates a log with one segment. It is renamed into place once complete, so a crash never leaves a partial log. */
async function createLog(
  options: { directory: string; segmentBytesMax: number; metadata: Uint8Array; salt: number },
  disk: Disk,
): Promise<Opened> {
  const { directory, metadata, salt } = options;
  const segment: Segment = { sequence: 0, firstIndex: 0 as LogIndex };
  // An existing directory is used as it is. A new one is built under a temporary name and then renamed.
  const isInPlace = disk.exists(directory);
  // Leftovers in this directory are deleted, so its name must not be one that an operator might give to an old log.
  const buildDirectory = isInPlace ? directory : `${directory}.quorate-tmp`;
  const name = segmentName(segment.sequence, segment.firstIndex);
  const header = encodeSegmentHeader({ ...segment, salt, previousChecksum: 0, previousEnd: 0 });
  // The preamble is a segment's first batch, which holds the metadata. `used` is its size in bytes.
  const preamble = segmentPreamble(metadata, undefined, undefined);
  const { used } = preamble;
  const batchHeader = {
    number: 1,
    durableOffset: 0,
    batchBytes: used,
    previousChecksum: header.checksum,
    offset: segmentHeaderBytes,
  };
  putBatchHeader(preamble.bytes, 0, batchHeader, salt);
  const checksum = sealRecords(preamble.bytes, used, header.checksum);
  let file: DiskFile | undefined;
  try {
    disk.makeDirectory(buildDirectory);
    removeLeftovers(buildDirectory, disk, (found) => !isInPlace || found === nextSegmentFile);
    const temporary = `${buildDirectory}/${isInPlace ? nextSegmentFile : name}`;
    file = disk.open(temporary, "create");
    file.allocate(options.segmentBytesMax);
    file.write(0, [header.bytes, preamble.bytes.subarray(0, used)]);
    await synced(file);
    if (isInPlace) disk.rename(temporary, `${buildDirectory}/${name}`);
    disk.syncDirectory(buildDirectory);
    if (!isInPlace) disk.rename(buildDirectory, directory);
    syncParentDirectories(directory, disk);
  } catch (error) {
    file?.close();
    throw ioError("create", directory, error);
  }
  const offset = segmentHeaderBytes + used;
  const lastIndex = 0 as LogIndex;
  const rest = { state: undefined, snapshot: undefined, batchNumber: 1, lastIndex, metadata, salt, checksum, offset };
  return { tail: { segments: [segment], ...rest }, file };
}

/** Makes the disk match the recovered log: truncates a torn tail, and rewrites and syncs the unsynced part. */
async function repairAndSync(
  readResult: LogReadResult,
  options: { directory: string; segmentBytesMax: number },
  ports: Pick<WalPorts, "logger"> & { disk: Disk },
): Promise<Opened> {
  const { tail, torn } = readResult;
  const { disk } = ports;
  const last = tail.segments.at(-1) as Segment;
  const path = `${options.directory}/${segmentName(last.sequence, last.firstIndex)}`;
  let file: DiskFile | undefined;
  try {
    removeLeftovers(options.directory, disk, (name) => name === nextSegmentFile);
    file = disk.open(path, "write");
    if (torn !== undefined) {
      file.truncate(torn.offset);
      // Sync the truncation before writing again, so that the torn bytes cannot reappear after a crash.
      await synced(file);
      const fields = { path, "wal.repaired.bytes": torn.bytes, "wal.offset": torn.offset, error: torn.reason };
      ports.logger.info("repaired WAL", fields);
    }
    file.allocate(options.segmentBytesMax);
    // `readResult.synced` is the position up to which the last segment is known to be synced.
    if (!rewriteTail(file, readResult.synced, tail)) {
      throw withCode(
        "wal/write-failed",
        new Error("the end of the log is not the same when it is read again: a write of it had failed"),
      );
    }
    await synced(file);
    syncParentDirectories(options.directory, disk);
  } catch (error) {
    file?.close();
    throw ioError("repair", path, error);
  }
  return { tail, file };
}

function synced(file: DiskFile): Promise<void> {
  return new Promise((resolve, reject) =>
    file.sync((failure) => (failure === undefined ? resolve() : reject(failure))),
  );
}

/**
 * Syncs the log's directory and all its ancestors, because the process that created them may have been killed before
 * syncing them. Stops at an unreadable ancestor, which this user cannot have created.
 */
function syncParentDirectories(directory: string, disk: Disk): void {
  disk.syncDirectory(directory);
  for (let at = directory; dirname(at) !== at; at = dirname(at)) {
    try {
      disk.syncDirectory(dirname(at));
    } catch (error) {
      const code = error instanceof Error && "code" in error ? error.code : undefined;
      if (code !== "EACCES" && code !== "EPERM") throw error;
      return;
    }
  }
}

function removeLeftovers(directory: string, disk: Disk, isLeftover: (name: string) => boolean): void {
  for (const name of disk.list(directory)) if (isLeftover(name)) disk.remove(`${directory}/${name}`);
}
