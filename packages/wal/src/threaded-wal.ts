import type { Logger, LogIndex } from "@quorate/common";
import { checkNumber, isolatedThreadOptions, withCode } from "@quorate/common/internal";
import { MessageChannel, type MessagePort, Worker } from "node:worker_threads";
import { logSpaceChange } from "./disk-space.js";
import { checkAppend, checkSnapshot } from "./check-arguments.js";
import type { Instruments } from "./instruments.js";
import { PendingAppends } from "./pending-appends.js";
import type { LogTail, SegmentLogOptions } from "./segment-log.js";
import { createReportMemory, SharedReportsReader, type ThreadReport } from "./shared-reports.js";
import { SharedBatchesProducer, type SlotMemory } from "./shared-batches.js";
import type { Wal, WalBatch, WalSnapshot, WalStats } from "./wal.js";
import { WalError, type WalFault } from "./wal-error.js";

/** Messages from the appender (the thread that calls `append`) to the WAL thread. */
export type ToWalThread = SlotMemory | { kind: "release"; upTo: LogIndex } | { kind: "retire" } | { kind: "close" };

/** Messages from the WAL thread to the appender. Batch reports use shared memory instead. */
export type FromWalThread =
  { kind: "space"; isFull: boolean } | { kind: "failed"; fault: WalFault; cause: unknown } | { kind: "closed" };

/** The `workerData` of the WAL thread. */
export type WalThreadData = Readonly<{
  options: SegmentLogOptions;
  tail: LogTail;
  /** The end of the preallocated space in the last segment. */
  preallocatedUpTo: number;
  /** The lock and the counters through which the two threads hand over batches. */
  control: SharedArrayBuffer;
  /** The ring buffer through which the WAL thread reports completed batches. */
  reports: SharedArrayBuffer;
  port: MessagePort;
}>;

/**
 * Even when run from source, as in tests, the worker loads the built file: Node does not resolve `.js` imports to
 * `.ts`.
 */
const threadFile = new URL(
  import.meta.url.endsWith(".ts") ? "../dist/log-thread.js" : "./log-thread.js",
  import.meta.url,
);

/** The thread allocates little, and its young generation stays resident, so that is kept small. */
const maxYoungGenerationSizeMb = 3;

type ThreadedPorts = Readonly<{
  instruments: Instruments;
  logger: Logger;
  fatal: (error: Error) => void;
}>;

/**
 * A WAL that writes to the real disk from a worker thread, the WAL thread. The calling thread (the appender) never
 * touches the disk, so its event loop keeps running while a write or sync stalls.
 */
export class ThreadedWal implements Wal {
  readonly #directory: string;
  readonly #ports: ThreadedPorts;
  readonly #pending: PendingAppends;
  readonly #batches: SharedBatchesProducer;
  readonly #reports: SharedReportsReader;
  readonly #port: MessagePort;
  readonly #worker: Worker;
  #segments: number;
  #segmentBytes: number;
  #releasedUpTo = 0 as LogIndex;
  #isDiskFull = false;
  /** Resolves the promise of `close`. */
  #closing: (() => void) | undefined;
  #isClosed = false;
  #hasFailed = false;

  constructor(
    options: SegmentLogOptions & { pendingBytesMax: number },
    opened: Pick<WalThreadData, "tail" | "preallocatedUpTo">,
    ports: ThreadedPorts,
  ) {
    const { tail } = opened;
    const { port1, port2 } = new MessageChannel();
    const reports = createReportMemory();
    this.#directory = options.directory;
    this.#ports = ports;
    this.#port = port1;
    this.#segments = tail.segments.length;
    this.#segmentBytes = tail.offset;
    this.#pending = new PendingAppends(tail.lastIndex, ports.instruments);
    this.#batches = new SharedBatchesProducer(options, (memory) => this.#send(memory));
    this.#reports = new SharedReportsReader(reports, (report) => this.#handleReport(report));
    this.#worker = this.#startThread({ ...opened, options, control: this.#batches.control, reports, port: port2 });
  }

  append(batch: WalBatch, done: () => void): void {
    checkAppend(batch, done);
    if (!this.#isOpen()) return;
    this.#pending.checkOrder(batch);
    this.#batches.add(batch);
    this.#pending.addBatch(batch, done);
    this.#batches.wake();
  }

  saveSnapshot(snapshot: WalSnapshot, done: () => void): void {
    checkSnapshot(snapshot, done);
    if (!this.#isOpen()) return;
    this.#batches.addSnapshot(snapshot);
    this.#pending.addSnapshot(snapshot, done);
    this.#batches.wake();
  }

  release(upTo: LogIndex): void {
    checkNumber(upTo, "upTo", Number.NEGATIVE_INFINITY);
    if (!this.#isOpen() || upTo <= this.#releasedUpTo) return;
    this.#releasedUpTo = upTo;
    this.#send({ kind: "release", upTo });
    this.#batches.wakeForMessage();
  }

  retireSegments(): void {
    if (!this.#isOpen()) return;
    this.#send({ kind: "retire" });
    this.#batches.wakeForMessage();
  }

  close(): Promise<void> {
    if (this.#isClosed || this.#hasFailed) return Promise.resolve();
    this.#isClosed = true;
    return new Promise((resolve) => {
      this.#closing = resolve;
      this.#send({ kind: "close" });
      this.#batches.wakeForMessage();
    });
  }

  stats(): WalStats {
    const { totals, count: pendingAppends } = this.#pending;
    const isDiskFull = this.#isDiskFull;
    return { segments: this.#segments, segmentBytes: this.#segmentBytes, pendingAppends, ...totals, isDiskFull };
  }

  #startThread(workerData: WalThreadData): Worker {
    const resourceLimits = { maxYoungGenerationSizeMb };
    const worker = new Worker(threadFile, {
      ...isolatedThreadOptions(),
      workerData,
      transferList: [workerData.port],
      name: "wal",
      resourceLimits,
    });
    worker.on("message", (message: FromWalThread) => this.#receive(message));
    worker.on("error", (error) =>
      this.#fail(error instanceof Error ? error : withCode("wal/thread-failed", new Error(String(error)))),
    );
    worker.on("exit", (code) => this.#fail(new WalError({ code: "wal/thread-ended", reason: `exit ${code}` })));
    return worker;
  }

  #send(message: ToWalThread): void {
    this.#port.postMessage(message);
  }

  #isOpen(): boolean {
    if (this.#isClosed) throw new WalError({ code: "wal/closed" });
    return !this.#hasFailed;
  }

  #handleReport(report: ThreadReport): void {
    if (this.#hasFailed) return;
    this.#segments = report.segments;
    this.#segmentBytes = report.segmentBytes;
    // Completion callbacks often append again. Wake the thread only after all have run, so that they share a sync.
    this.#batches.withDeferredWake(() => this.#pending.complete(report.appends, report));
    if (this.#pending.count === 0) this.#batches.shrink();
  }

  #receive(message: FromWalThread): void {
    // Handle the batch reports that preceded this message first.
    this.#reports.drain();
    if (message.kind === "space") {
      this.#isDiskFull = message.isFull;
      logSpaceChange(this.#ports.logger, this.#directory, message);
    } else if (message.kind === "closed") this.#finishClosing();
    else this.#fail(new WalError(message.fault, { cause: message.cause }));
  }

  #finishClosing(): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#closeChannels();
    void this.#worker.terminate().then(() => this.#closing?.());
  }

  #fail(error: Error): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#closeChannels();
    this.#closing?.();
    this.#ports.fatal(error);
  }

  #closeChannels(): void {
    this.#reports.close();
    this.#port.close();
  }
}
