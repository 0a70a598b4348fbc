import process from "node:process";
import { parentPort, receiveMessageOnPort, workerData } from "node:worker_threads";
import type { LogIndex } from "@quorate/common";
import { noSpaceRetryMs } from "./disk-space.js";
import { segmentName } from "./format.js";
import { identifyFile, RealDisk } from "./real-disk.js";
import { type Segment, SegmentLog, type SegmentLogPorts } from "./segment-log.js";
import { SharedReportsWriter } from "./shared-reports.js";
import { SharedBatchesTaker } from "./shared-batches.js";
import type { FromLogThread, LogThreadData, ToLogThread } from "./threaded-wal.js";
import { ioError, removedError } from "./wal-error.js";

/** Preallocation that is not urgent starts only after the log has been idle for this long. */
const quietMs = 20;

/** The interval at which an idle log checks that its segment file has not been removed or replaced. */
const idleCheckMs = 1000;

const pause = new Int32Array(new SharedArrayBuffer(4));

/** The main loop of the WAL thread. It uses no event loop, but blocks on disk I/O and on the appender's signal. */
class LogThread {
  readonly #data: LogThreadData;
  readonly #batches: SharedBatchesTaker;
  readonly #reports: SharedReportsWriter;
  /** The operation to repeat because the disk was full. */
  #retry: (() => void) | undefined;
  #isOver = false;
  #isClosing = false;
  #isRetiring = false;
  #releaseUpTo: LogIndex | undefined;

  constructor(data: LogThreadData) {
    this.#data = data;
    this.#batches = new SharedBatchesTaker(data.control);
    this.#reports = new SharedReportsWriter(data.reports);
  }

  run(): void {
    try {
      this.#loop(this.#open());
    } catch (error) {
      if (!this.#isOver) this.#fail(error);
    }
  }

  #open(): SegmentLog {
    const { options, tail, spaceUpTo } = this.#data;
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
    return new SegmentLog(options, ports, tail, { file, spaceUpTo });
  }

  #loop(log: SegmentLog): void {
    const receive = (): void => this.#receive();
    // Do not preallocate before the first batch: on a nearly full disk, the database needs the space to open.
    let hasSpaceToPrepare = false;
    let patienceMs = quietMs;
    while (!this.#isOver) {
      const { signal } = this.#batches;
      receive();
      if (this.#retry !== undefined) {
        this.#retryAfterPause(log, this.#retry);
        continue;
      }
      this.#batches.freeReplacedMemory();
      if (this.#isRetiring) {
        this.#isRetiring = false;
        log.retire(() => {});
      } else if (this.#writeNext(log, receive)) {
        hasSpaceToPrepare = log.hasSpaceToPrepare;
        patienceMs = quietMs;
        if (!log.isDiskFull && log.isSpaceShort) log.prepareSpace();
      } else if (this.#releaseUpTo !== undefined) {
        log.release(this.#releaseUpTo);
        this.#releaseUpTo = undefined;
      } else if (this.#isClosing) {
        log.sync(() => this.#finish(log));
      } else if (!this.#batches.wait(signal, hasSpaceToPrepare ? patienceMs : idleCheckMs)) {
        if (hasSpaceToPrepare) hasSpaceToPrepare = log.prepareSpace();
        else log.checkName();
        patienceMs = 0;
      }
    }
  }

  #retryAfterPause(log: SegmentLog, retry: () => void): void {
    if (this.#isClosing) return this.#finish(log);
    // Deleting released segments may free the space that the write needs.
    if (this.#releaseUpTo !== undefined) log.release(this.#releaseUpTo);
    this.#releaseUpTo = undefined;
    // New appends do not shorten the pause.
    Atomics.wait(pause, 0, 0, noSpaceRetryMs);
    this.#retry = undefined;
    retry();
  }

  #receive(): void {
    for (;;) {
      const message = receiveMessageOnPort(this.#data.port)?.message as ToLogThread | undefined;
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
    const { appends, used, mustSync } = batch;
    const written = (bytes: number, writeMs: number, syncMs: number | undefined): void => {
      const { segmentCount: segments, offset: segmentBytes } = log;
      this.#reports.add({ appends, bytes, writeMs, syncMs, segments, segmentBytes });
    };
    const ready = (): void => {};
    if (used > 0) log.write(batch, mustSync, ({ bytes, writeMs, syncMs }) => written(bytes, writeMs, syncMs), ready);
    else if (mustSync) log.sync(() => written(0, 0, undefined));
    else written(0, 0, undefined);
    return true;
  }

  #finish(log: SegmentLog): void {
    this.#isOver = true;
    log.close();
    send({ kind: "closed" });
  }

  #fail(error: unknown): void {
    this.#isOver = true;
    const { fault, cause } = ioError("log thread", this.#data.options.directory, error);
    send({ kind: "failed", fault, cause });
  }
}

function send(message: FromLogThread): void {
  parentPort?.postMessage(message);
}

new LogThread(workerData as LogThreadData).run();
