import process from "node:process";
import { parentPort, receiveMessageOnPort, workerData } from "node:worker_threads";
import type { LogIndex } from "@quorate/common";
import { segmentName } from "./format.js";
import { RealDisk, type RealDiskFile } from "./real-disk.js";
import { type Segment, SegmentLog } from "./segment-log.js";
import { SharedReportsWriter } from "./shared-reports.js";
import { SharedBatchesTaker, type TakenBatch } from "./shared-batches.js";
import { SharedTurn } from "./shared-turn.js";
import type { FromLogThread, LogThreadData, ToLogThread } from "./threaded-wal.js";
import { ioError } from "./wal-error.js";

/** The log has to have been quiet for so long before space is prepared while no one waits for it. */
const quietMs = 20;

/** The thread blocks: on its disk, and on the owner's signal. It has no use for an event loop. */
class LogThread {
  readonly #data: LogThreadData;
  readonly #batches: SharedBatchesTaker;
  readonly #reports: SharedReportsWriter;
  readonly #turn: SharedTurn;
  #isOver = false;
  #isClosing = false;
  #releaseUpTo: LogIndex | undefined;

  constructor(data: LogThreadData) {
    this.#data = data;
    this.#batches = new SharedBatchesTaker(data.control);
    this.#reports = new SharedReportsWriter(data.reports);
    this.#turn = new SharedTurn(data.turn);
  }

  run(): void {
    try {
      const log = this.#open();
      // The owner may have written meanwhile.
      this.#turn.takeBack(log.place);
      send({ kind: "opened" });
      this.#loop(log);
    } catch (error) {
      if (!this.#isOver) this.#fail(error);
    }
  }

  #open(): SegmentLog {
    const { options, tail, spaceUpTo } = this.#data;
    const disk = new RealDisk({ skipsCache: !options.unsafeNoSync });
    const last = tail.segments.at(-1) as Segment;
    const file = disk.open(`${options.directory}/${segmentName(last.sequence, last.firstIndex)}`, "write");
    // Only a new segment needs it, and loading it takes a start longer than opening the log.
    const randomUint32 = (): number => process.getBuiltinModule("node:crypto").randomBytes(4).readUInt32LE();
    const failed = (error: unknown): void => this.#fail(error);
    const ports = { disk, monotonicMs: () => performance.now(), randomUint32, failed };
    return new SegmentLog(options, ports, tail, { file, spaceUpTo });
  }

  #loop(log: SegmentLog): void {
    const receive = (): void => this.#receive();
    let hasSpaceToPrepare = true;
    let patienceMs = quietMs;
    while (!this.#isOver) {
      const { signal } = this.#batches;
      receive();
      const batch = this.#batches.take(receive);
      if (batch !== undefined) {
        this.#write(log, batch);
        hasSpaceToPrepare = true;
        patienceMs = quietMs;
        if (log.isSpaceShort) log.prepareSpace();
      } else if (this.#releaseUpTo !== undefined) {
        log.release(this.#releaseUpTo);
        this.#releaseUpTo = undefined;
      } else if (this.#isClosing) {
        log.sync(() => this.#finish(log));
      } else {
        const { offset } = log;
        const isWoken = this.#sleep(log, signal, hasSpaceToPrepare ? patienceMs : undefined);
        // The owner has used some of the space meanwhile.
        if (log.offset !== offset) hasSpaceToPrepare = true;
        if (isWoken) continue;
        this.#lend(log);
        hasSpaceToPrepare = log.prepareSpace();
        this.#turn.takeBack(log.place);
        patienceMs = 0;
      }
    }
  }

  /** Waits for work. Meanwhile the owner may write by itself. @returns false when the time is over. */
  #sleep(log: SegmentLog, signal: number, timeoutMs: number | undefined): boolean {
    this.#lend(log);
    const isWoken = this.#batches.wait(signal, timeoutMs);
    this.#turn.takeBack(log.place);
    return isWoken;
  }

  /** Lets the owner write, where a sync of data is all that a write needs. */
  #lend(log: SegmentLog): void {
    const { file, sequence, firstIndex, roomUpTo } = log.last;
    const descriptor = (file as RealDiskFile).settledDescriptor;
    if (descriptor !== undefined) this.#turn.leave(log.place, { sequence, firstIndex, roomUpTo, descriptor });
  }

  #receive(): void {
    for (;;) {
      const message = receiveMessageOnPort(this.#data.port)?.message as ToLogThread | undefined;
      if (message === undefined) return;
      if (message.kind === "memory") this.#batches.setMemory(message);
      else if (message.kind === "release") this.#releaseUpTo = message.upTo;
      else this.#isClosing = true;
    }
  }

  #write(log: SegmentLog, batch: TakenBatch): void {
    const { appends, used, mustSync } = batch;
    const written = (bytes: number, writeMs: number, syncMs: number | undefined): void => {
      const { segmentCount: segments, offset: segmentBytes } = log;
      this.#reports.add({ appends, bytes, writeMs, syncMs, segments, segmentBytes });
    };
    const ready = (): void => {};
    if (used > 0) log.write(batch, mustSync, ({ bytes, writeMs, syncMs }) => written(bytes, writeMs, syncMs), ready);
    else if (mustSync) log.sync(() => written(0, 0, undefined));
    else written(0, 0, undefined);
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
