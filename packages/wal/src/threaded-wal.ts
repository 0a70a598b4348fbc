import type { LogIndex } from "@quorate/common";
import { MessageChannel, type MessagePort, Worker } from "node:worker_threads";
import type { Instruments } from "./instruments.js";
import { LoneWriter } from "./lone-writer.js";
import { PendingAppends } from "./pending-appends.js";
import type { RealDiskFile } from "./real-disk.js";
import type { LogTail, Segment, SegmentLogOptions } from "./segment-log.js";
import { createReportMemory, SharedReportsReader, type ThreadReport } from "./shared-reports.js";
import { SharedBatchesOwner, type SlotMemory } from "./shared-batches.js";
import { createTurnMemory, SharedTurn } from "./shared-turn.js";
import type { Wal, WalBatch, WalSnapshot, WalStats } from "./wal.js";
import { WalError, type WalFault } from "./wal-error.js";
import { WritePlace } from "./write-place.js";

/** What the owner tells the log thread. */
export type ToLogThread = SlotMemory | { kind: "release"; upTo: LogIndex } | { kind: "close" };

/** What the log thread tells its owner, beside reports of batches. "opened": it writes to its own file from now on. */
export type FromLogThread =
  | { kind: "opened" }
  | { kind: "failed"; fault: WalFault; cause: unknown }
  | { kind: "closed" };

/** What the log thread starts with. Its owner may have written behind `tail` since: `turn` has the place. */
export type LogThreadData = Readonly<{
  options: SegmentLogOptions;
  tail: LogTail;
  /** Up to where batches find their space in the last segment. */
  spaceUpTo: number;
  control: SharedArrayBuffer;
  reports: SharedArrayBuffer;
  turn: SharedArrayBuffer;
  port: MessagePort;
}>;

/** A log whose last segment is open here, and has its space up to `spaceUpTo`. */
export type OpenedLog = Readonly<{ tail: LogTail; file: RealDiskFile; spaceUpTo: number }>;

/** From source, as tests run, the thread is the built one: Node does not follow `.js` imports to `.ts` files. */
const threadFile = new URL(
  import.meta.url.endsWith(".ts") ? "../dist/log-thread.js" : "./log-thread.js",
  import.meta.url,
);

/** The thread makes little garbage, and what it may use for it stays resident. */
const maxYoungGenerationSizeMb = 24;

/** Its owner writes so much by itself, and waits so long for the disk, before the thread is started. */
const ownBytesMax = 32 * 1024;
const ownMsMax = 20;

/** What waits for this runs as a microtask. `queueMicrotask` would make an async resource for each. */
const settled = Promise.resolve();

/**
 * The log in a thread of its own, on the machine's disk. The thread is started once there is something to do for it: a member that nobody writes to
 * needs neither its memory nor the time that it takes to start.
 */
export class ThreadedWal implements Wal {
  readonly #options: SegmentLogOptions;
  readonly #opened: OpenedLog;
  readonly #pending: PendingAppends;
  readonly #batches: SharedBatchesOwner;
  readonly #reportMemory = createReportMemory();
  readonly #reports: SharedReportsReader;
  readonly #lone: LoneWriter;
  readonly #turn = createTurnMemory();
  readonly #port: MessagePort;
  readonly #threadPort: MessagePort;
  #worker: Worker | undefined;
  readonly #flush: (() => void) | undefined;
  readonly #fatal: (error: Error) => void;
  #segments: number;
  #segmentBytes: number;
  #releasedUpTo = 0 as LogIndex;
  /** A batch that came alone waits for the end of what the caller does now. */
  #isLoneDue = false;
  /** The thread writes to its own file. */
  #isThreadOpen = false;
  /** How long this thread has waited for the disk while there was no other. */
  #ownMs = 0;
  #closing: (() => void) | undefined;
  #isClosed = false;
  #hasFailed = false;

  constructor(
    options: SegmentLogOptions & { pendingBytesMax: number },
    opened: OpenedLog,
    ports: { instruments: Instruments; flush?: (() => void) | undefined; fatal: (error: Error) => void },
  ) {
    const { tail, file, spaceUpTo } = opened;
    const { port1, port2 } = new MessageChannel();
    this.#options = options;
    this.#opened = opened;
    this.#port = port1;
    this.#threadPort = port2;
    this.#flush = ports.flush;
    this.#fatal = ports.fatal;
    this.#segments = tail.segments.length;
    this.#segmentBytes = tail.offset;
    this.#pending = new PendingAppends(tail.lastIndex, ports.instruments);
    this.#batches = new SharedBatchesOwner(options, (memory) => this.#send(memory));
    this.#reports = new SharedReportsReader(this.#reportMemory, (report) => this.#written(report));
    const turn = new SharedTurn(this.#turn);
    this.#lone = new LoneWriter(options, tail, { turn, flush: ports.flush });
    const descriptor = file.settledDescriptor;
    if (descriptor === undefined || options.unsafeNoSync) return;
    const roomUpTo = Math.min(spaceUpTo, options.segmentBytesMax - 1);
    turn.leave(new WritePlace(tail), { ...(tail.segments.at(-1) as Segment), descriptor, roomUpTo });
  }

  append(batch: WalBatch, done: () => void): void {
    if (!this.#isOpen()) return;
    this.#pending.checkOrder(batch);
    const isLone = this.#lone.isWorthwhile(batch, this.#pending) || this.#isForNobodyElse(batch);
    this.#batches.add(batch);
    this.#pending.addBatch(batch, done);
    if (isLone) this.#writeSoon();
    else this.#wakeThread();
  }

  saveSnapshot(snapshot: WalSnapshot, done: () => void): void {
    if (!this.#isOpen()) return;
    this.#batches.addSnapshot(snapshot);
    this.#pending.addSnapshot(snapshot, done);
    if (this.#isAlone()) this.#writeSoon();
    else this.#wakeThread();
  }

  release(upTo: LogIndex): void {
    if (!this.#isOpen() || upTo <= this.#releasedUpTo) return;
    this.#releasedUpTo = upTo;
    this.#send({ kind: "release", upTo });
    if (!this.#isAlone()) this.#batches.wake();
    else if (this.#segments > 1) this.#wakeThread(); // the last segment stays in any case
  }

  close(): Promise<void> {
    if (this.#isClosed || this.#hasFailed) return Promise.resolve();
    this.#isClosed = true;
    if (this.#isAlone()) this.#writeLone();
    if (this.#hasFailed) return Promise.resolve();
    return new Promise((resolve) => {
      this.#closing = resolve;
      if (this.#isAlone()) return this.#closeAlone();
      this.#send({ kind: "close" });
      this.#batches.wake();
    });
  }

  stats(): WalStats {
    const { totals, count: pendingAppends } = this.#pending;
    return { segments: this.#segments, segmentBytes: this.#segmentBytes, pendingAppends, ...totals };
  }

  /** Whether there is no thread yet. */
  #isAlone(): boolean {
    return this.#worker === undefined;
  }

  /** Whether a thread that is not there yet would only keep the batch waiting. What waits for it already has to be written first. */
  #isForNobodyElse(batch: WalBatch): boolean {
    const isNext = this.#isLoneDue || this.#pending.count === 0;
    return !this.#isThreadOpen && isNext && this.#lone.isSmall(batch);
  }

  /** What has been added is the thread's, also the lone batch to which it came. */
  #wakeThread(): void {
    this.#isLoneDue = false;
    this.#wake();
  }

  #wake(): void {
    this.#worker ??= this.#startThread();
    this.#batches.wake();
  }

  /** A snapshot that is recorded from now on is the thread's to write: it has to know the last one. */
  #startThread(): Worker {
    const { tail, spaceUpTo } = this.#opened;
    const workerData: LogThreadData = {
      options: this.#options,
      tail: { ...tail, snapshot: this.#lone.snapshot },
      spaceUpTo,
      control: this.#batches.control,
      reports: this.#reportMemory,
      turn: this.#turn,
      port: this.#threadPort,
    };
    const resourceLimits = { maxYoungGenerationSizeMb };
    const transferList = [this.#threadPort];
    const worker = new Worker(threadFile, { workerData, transferList, name: "wal", resourceLimits });
    worker.on("message", (message: FromLogThread) => this.#receive(message));
    worker.on("error", (error) => this.#fail(error instanceof Error ? error : new Error(String(error))));
    worker.on("exit", (code) => this.#fail(new WalError({ code: "wal/thread-ended", reason: `exit ${code}` })));
    return worker;
  }

  #writeSoon(): void {
    this.#isLoneDue = true;
    // The caller may have more to say to others first.
    void settled.then(() => this.#writeLone());
  }

  /** Writes what has been added by itself, or leaves it to the thread, where that is at work or has to make room. */
  #writeLone(): void {
    if (!this.#isLoneDue || this.#hasFailed) return;
    this.#isLoneDue = false;
    let report: ThreadReport | undefined;
    try {
      report = this.#lone.write(this.#batches, this.#segments);
    } catch (error) {
      // The thread waits for its turn, which will not come.
      void this.#worker?.terminate();
      this.#fail(error as Error);
      return;
    }
    if (report === undefined) return this.#wake();
    if (this.#isAlone() && !this.#isClosed) this.#startWhenDue(report);
    this.#written(report);
    this.#flush?.(); // what follows from the write is waited for
  }

  #startWhenDue({ writeMs, syncMs = 0, segmentBytes }: ThreadReport): void {
    this.#ownMs += writeMs + syncMs;
    if (segmentBytes - this.#opened.tail.offset > ownBytesMax || this.#ownMs > ownMsMax) this.#wake();
  }

  #send(message: ToLogThread): void {
    this.#port.postMessage(message);
  }

  #isOpen(): boolean {
    if (this.#isClosed) throw new WalError({ code: "wal/closed" });
    return !this.#hasFailed;
  }

  #written(report: ThreadReport): void {
    if (this.#hasFailed) return;
    this.#segments = report.segments;
    this.#segmentBytes = report.segmentBytes;
    if (report.syncMs !== undefined) this.#lone.noteSync(report.syncMs);
    // Those who hear of one batch often append to the next: let all of them, so that they share a sync.
    this.#batches.gather(() => this.#pending.complete(report.appends, report));
  }

  #receive(message: FromLogThread): void {
    // What was reported before counts first.
    this.#reports.drain();
    if (message.kind === "opened") {
      this.#isThreadOpen = true;
      this.#opened.file.close();
    } else if (message.kind === "closed") this.#finishClosing();
    else this.#fail(new WalError(message.fault, { cause: message.cause }));
  }

  #closeAlone(): void {
    try {
      this.#lone.finish();
    } catch (error) {
      this.#fail(error as Error);
      return;
    }
    this.#finishClosing();
  }

  #finishClosing(): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#letGo();
    void Promise.resolve(this.#worker?.terminate()).then(() => this.#closing?.());
  }

  #fail(error: Error): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#letGo();
    this.#closing?.();
    this.#fatal(error);
  }

  #letGo(): void {
    this.#reports.close();
    this.#port.close();
    this.#opened.file.close();
  }
}
