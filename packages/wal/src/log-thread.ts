import process from "node:process";
import { parentPort, receiveMessageOnPort, workerData } from "node:worker_threads";
import type { LogIndex } from "@quorate/common";
import { noSpaceRetryMs } from "./disk-space.js";
import { segmentName } from "./format.js";
import { identifyFile, RealDisk } from "./real-disk.js";
import { type Segment, SegmentLog, type SegmentLogPorts } from "./segment-log.js";
import { SharedReportsWriter } from "./shared-reports.js";
import { SharedBatchesConsumer } from "./shared-batches.js";
import type { FromWalThread, WalThreadData, ToWalThread } from "./threaded-wal.js";
import { ioError, removedError } from "./wal-error.js";

/** Preallocation that is not urgent starts only after the log has been idle for this long. */
const quietMs = 20;

/** The interval at which an idle log checks that its segment file has not been removed or replaced. */
const idleCheckMs = 1000;

/** Nothing ever notifies this cell, so `Atomics.wait` on it sleeps for the whole timeout. */
const sleepCell = new Int32Array(new SharedArrayBuffer(4));

/**
 * The main loop of the WAL thread. It uses no event loop, but blocks on disk I/O and on a signal from the appender, the
 * thread that calls `Wal.append`.
 */
class WalThread {
  readonly #data: WalThreadData;
  readonly #batches: SharedBatchesConsumer;
  readonly #reports: SharedReportsWriter;
  /** The operation to repeat because the disk was full. */
  #retry: (() => void) | undefined;
  #isStopped = false;
  #isClosing = false;
  /** Set when `Wal.retireSegments` has asked for a new segment, so that the existing ones can be deleted. */
  #isRetiring = false;
  #releaseUpTo: LogIndex | undefined;

  constructor(data: WalThreadData) {
    this.#data = data;
    // `control` is the shared memory with the lock and the counters through which the appender hands over batches.
    this.#batches = new SharedBatchesConsumer(data.control);
    this.#reports = new SharedReportsWriter(data.reports);
  }

  run(): void {
    try {
      this.#loop(this.#open());
    } catch (error) {
      if (!this.#isStopped) this.#fail(error);
    }
  }

  #open(): SegmentLog {
    const { options, tail, preallocatedUpTo } = this.#data;
    const disk = new RealDisk();
    const last = tail.segments.at(-1) as Segment;
    const path = `${options.directory}/${segmentName(last.sequence, last.firstIndex)}`;
    if (identifyFile(path) === undefined) throw removedError(path);
    const file = disk.open(path, "write");
    // Loaded lazily: only a new segment needs `node:crypto`, and loading it takes longer than opening the log.
    const randomUint32 = (): number => process.getBuiltinModule("node:crypto").randomBytes(4).readUInt32LE();
    const ports: SegmentLogPorts = {
      disk,
      monotonicMs: () => performance.now(),
      randomUint32,
      identify: identifyFile,
      waitForSpace: (retry) => {
        this.#retry = retry;
      },
      spaceChanged: ({ isFull }) => send({ kind: "space", isFull }),
      failed: (error) => this.#fail(error),
    };
    return new SegmentLog(options, ports, tail, { file, preallocatedUpTo });
  }

  #loop(log: SegmentLog): void {
    const receive = (): void => this.#receive();
    // Do not preallocate before the first batch: on a nearly full disk, the database needs the space to open.
    let needsPreallocation = false;
    let idleWaitMs = quietMs;
    while (!this.#isStopped) {
      // A counter that the appender increments to wake this thread. It is read first, so that no wake-up is missed.
      const { signal } = this.#batches;
      if (this.#batches.takeHasMessages()) receive();
      if (this.#retry !== undefined) {
        this.#retryAfterPause(log, this.#retry);
        continue;
      }
      this.#batches.freeReplacedMemory();
      if (this.#isRetiring) {
        this.#isRetiring = false;
        log.retire(() => {});
      } else if (this.#writeNext(log, receive)) {
        needsPreallocation = log.needsPreallocation;
        idleWaitMs = quietMs;
        if (!log.isDiskFull && log.isPreallocationBehind) log.preallocateSlice();
      } else if (this.#releaseUpTo !== undefined) {
        log.release(this.#releaseUpTo);
        this.#releaseUpTo = undefined;
      } else if (this.#isClosing) {
        log.sync(() => this.#finish(log));
      } else if (!this.#batches.wait(signal, needsPreallocation ? idleWaitMs : idleCheckMs)) {
        if (needsPreallocation) needsPreallocation = log.preallocateSlice();
        else log.checkSegmentPath();
        idleWaitMs = 0;
      }
    }
  }

  #retryAfterPause(log: SegmentLog, retry: () => void): void {
    if (this.#isClosing) return this.#finish(log);
    // Deleting released segments may free the space that the write needs.
    if (this.#releaseUpTo !== undefined) log.release(this.#releaseUpTo);
    this.#releaseUpTo = undefined;
    // New appends do not shorten the pause.
    Atomics.wait(sleepCell, 0, 0, noSpaceRetryMs);
    this.#retry = undefined;
    retry();
  }

  #receive(): void {
    for (;;) {
      const message = receiveMessageOnPort(this.#data.port)?.message as ToWalThread | undefined;
      if (message === undefined) return;
      if (message.kind === "memory") this.#batches.setMemory(message);
      else if (message.kind === "release") this.#releaseUpTo = message.upTo;
      else if (message.kind === "retire") this.#isRetiring = true;
      else this.#isClosing = true;
    }
  }

  /** @returns false when no batch was waiting. */
  #writeNext(log: SegmentLog, receive: () => void): boolean {
    const batch = this.#batches.take(receive);
    if (batch === undefined) return false;
    // `appends` is the number of calls that the batch acknowledges, and `used` is its size in bytes.
    const { appends, used, mustSync } = batch;
    const written = (bytes: number, writeMs: number, syncMs: number | undefined): void => {
      const { segmentCount: segments, offset: segmentBytes } = log;
      this.#reports.add({ appends, bytes, writeMs, syncMs, segments, segmentBytes });
    };
    // `write` calls this once it can take the next batch. The loop needs no such notice, because its I/O blocks.
    const ready = (): void => {};
    if (used > 0) log.write(batch, mustSync, ({ bytes, writeMs, syncMs }) => written(bytes, writeMs, syncMs), ready);
    else if (mustSync) log.sync(() => written(0, 0, undefined));
    else written(0, 0, undefined);
    return true;
  }

  #finish(log: SegmentLog): void {
    this.#isStopped = true;
    log.close();
    send({ kind: "closed" });
  }

  #fail(error: unknown): void {
    this.#isStopped = true;
    const { fault, cause } = ioError("log thread", this.#data.options.directory, error);
    send({ kind: "failed", fault, cause });
  }
}

function send(message: FromWalThread): void {
  parentPort?.postMessage(message);
}

new WalThread(workerData as WalThreadData).run();
