import { basename, dirname, join } from "node:path";
import { withDefaultPorts } from "@quorate/common";
import { Backups } from "../jobs/backup.js";
import { faultOfFailure } from "../backend/failures.js";
import { BlockFile, blockFileBytesMax } from "../cache/block-file.js";
import type { Backend } from "../backend/jobs.js";
import { localRuntime, type Runtime, threadedRuntime } from "../backend/threads/runtime.js";
import { BackendReader } from "../backend/query/reader.js";
import { aroundCheckpoints, withBarrier } from "../backend/threads/barriers.js";
import { removeStaleBackups } from "../backend/file/files.js";
import { setForeignLogAside } from "../backend/file/foreign-log.js";
import { exemptLogIndexFromCopyOnWrite } from "../backend/file/log-index.js";
import { closeOnError, openForReading, withOpenErrors, type WriterSettings } from "../backend/format/schema.js";
import type { Mvcc, MvccOptions, MvccPorts } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import { FileOwner } from "../owner/file-owner.js";
import { ReadPool } from "../read/read-pool.js";
import { type MemberStore, ReplaceableStore } from "./replaceable-store.js";
import { addChecks } from "./check-calls.js";
import { checkStoreOptions } from "./check-values.js";
import { openLocked } from "./store-lock.js";
import { Store, type StoreDependencies } from "./store.js";
import { MvccTelemetry } from "../jobs/telemetry.js";

const mebibyte = 1024 * 1024;

/** Safeguards of `openMvcc`. Both are on by default. */
export type MvccSafeguards = Readonly<{
  /** Locks `PATH.lock`, so that a second owner is refused. Turn it off only if you lock the directory yourself. */
  lock?: boolean;
  /** Checks the arguments of every call, and refuses calls after `close`. Without it, a wrong type can store wrong data. */
  checks?: boolean;
}>;

/**
 * Opens the store, or makes a new one. Reads a few thousand rows whatever the number of keys.
 * @param given omitted ports default to the real ones of the system. The default `fatal` ends the process.
 * @throws MvccError "mvcc/cannot-open", "mvcc/foreign-file", "mvcc/newer-format", "mvcc/corrupt", each with the path;
 * "mvcc/locked" when the store is already open.
 */
export function openMvcc(options: MvccOptions & MvccSafeguards, given: Partial<MvccPorts> = {}): Mvcc {
  return openMemberStore(options, given);
}

/** The same as `openMvcc`, for the server. */
export function openMemberStore(options: MvccOptions & MvccSafeguards, given: Partial<MvccPorts> = {}): MemberStore {
  if (options?.checks !== false) checkStoreOptions(options);
  const open = (path: string): MemberStore => openUnguarded({ ...options, path }, given);
  const store = options.lock === false ? open(options.path) : openLocked(options.path, open);
  return options.checks === false ? store : addChecks(store);
}

function openUnguarded(options: MvccOptions, given: Partial<MvccPorts>): MemberStore {
  // Without threads the clock may be simulated and does not measure work, so nothing is paced.
  const ports = withDefaultPorts({ ...given, pacing: options.storeThread === false ? undefined : given.pacing });
  const { path } = options;
  const telemetry = new MvccTelemetry(ports.tracer, ports.meter);
  let current: Store | undefined;
  let hasFailed = false;
  const fatal = (cause: Error): void => {
    if (hasFailed) return;
    hasFailed = true;
    const error = new MvccError(faultOfFailure(path, cause), { cause });
    current?.fail(error);
    ports.fatal(error);
  };
  const runtime = (options.storeThread === false ? localRuntime : threadedRuntime)(writerSettingsOf(options), {
    ...ports,
    fatal,
  });
  const { measureFreeBytes = () => runtime.files.freeBytes(path) } = ports;
  // The lock manager, which decides whether a copy, compaction or defragmentation of the file starts or waits.
  const owner = new FileOwner(options, { ...ports, measureFreeBytes });
  const backups = new Backups({ path, owner, runtime, telemetry, ports });
  // SQLite would replay even a log that belongs to another state of the file, and so corrupt it.
  withOpenErrors(path, () => setForeignLogAside(path, ports.logger));
  exemptLogIndexFromCopyOnWrite(path);
  const store = ReplaceableStore.open(path, {
    open: (found) => {
      current = openStore(options, ports, { runtime, owner, telemetry, backups, fatal, ...found });
      return current;
    },
    replaceInThread: runtime.replaceBackend,
  });
  removeStaleBackups(path, ports.logger);
  if (runtime.kind !== "inline") current?.preload(options.preloadBytes ?? 0);
  return store;
}

function cacheBytesOf(options: MvccOptions): number {
  return options.cacheBytes ?? 128 * mebibyte;
}

function writerSettingsOf(options: MvccOptions): WriterSettings {
  const { path, pageBytes = 4096, threadYoungBytes, format, compactionHashBytes, compactionVerifyBytes } = options;
  const cacheBytes = options.caches?.writerPageBytes ?? Math.floor(cacheBytesOf(options) / 4);
  return { path, pageBytes, cacheBytes, threadYoungBytes, format, compactionHashBytes, compactionVerifyBytes };
}

/** The read cache's temporary file, for the blocks of records that do not fit into memory. */
function openBlockFile(
  { path, blockFile, caches }: MvccOptions,
  ports: Pick<MvccPorts & Runtime, "clock" | "files">,
): BlockFile | undefined {
  const { directory = dirname(path), bytesMax = blockFileBytesMax } = blockFile ?? {};
  if (bytesMax === 0) return undefined;
  const blockFilePath = join(directory, `${basename(path)}.blocks.quorate-tmp`);
  return new BlockFile({ path: blockFilePath, bytesMax, indexBytesMax: caches?.blockIndexBytes }, ports);
}

function openStore(
  options: MvccOptions,
  ports: MvccPorts,
  shared: Pick<StoreDependencies, "runtime" | "owner" | "telemetry" | "backups" | "fatal" | "guard" | "isSynced"> & {
    backend?: Backend;
  },
): Store {
  const { path, caches } = options;
  const cacheBytes = cacheBytesOf(options);
  const { runtime, owner } = shared;
  const isInline = runtime.kind === "inline";
  const backend = shared.backend ?? runtime.openBackend();
  const connect = () => openForReading({ path, cacheBytes: caches?.readerPageBytes ?? Math.floor(cacheBytes / 8) });
  const reader = closeOnError(backend, () => new BackendReader(connect()));
  const { clock } = ports;
  const blockFile = isInline ? undefined : openBlockFile(options, { clock, files: runtime.files });
  const { hasSpareThread } = owner;
  const threads = { startThread: () => runtime.startReader(reader, shared.guard.memory), hasSpareThread };
  const readLimits = {
    bytes: options.readAheadBytes ?? 8 * mebibyte,
    threads: options.readThreads ?? 2,
    cores: runtime.cores,
    fromBytes: options.readThreadsFromBytes ?? 0,
  };
  const settings = {
    blockBytesMax: caches?.blockBytes ?? Math.floor(cacheBytes / 4),
    recentBytesMax: caches?.recentBytes ?? Math.floor(cacheBytes * 0.375),
    headBytesMax: options.headBytesMax ?? 64 * mebibyte,
    transactionBytes: options.transactionBytes ?? 2 * mebibyte,
    flushBytes: options.flushBytes ?? 16 * mebibyte,
    flushDelayMs: options.flushDelayMs ?? (isInline ? 2000 : 4000),
    checkpointBytes: options.checkpointBytes ?? 96 * mebibyte,
    checkpointIntervalMs: options.checkpointIntervalMs ?? (isInline ? undefined : 3000),
    compactionBatchLimit: options.compactionBatchLimit ?? 1000,
    compactionSleepMs: options.compactionSleepMs ?? 10,
    compactionRewriteBytes: options.compactionRewriteBytes ?? 8 * mebibyte,
    compactionBacklogBytes: options.compactionBacklogBytes ?? 0,
    writesBack: ports.pacing !== undefined || runtime.kind === "simulated",
  };
  const readPool = new ReadPool({ ...threads, reader, clock, diskBlocksRead: runtime.diskBlocksRead }, readLimits);
  const readBarrier = aroundCheckpoints(() => readPool.whenReadsEnded());
  return new Store({
    ...shared,
    backend: withBarrier(readBarrier, withBarrier(ports.writeBarrier, backend)),
    reader,
    readPool,
    connect,
    blockFile,
    settings,
    ports,
    path,
  });
}
