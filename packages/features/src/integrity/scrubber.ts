import type { SpanContext, Timer } from "@quorate/common";
import { formatGoDuration } from "@quorate/common/internal";
import type { CoreView } from "@quorate/core";
import { startChildSpan } from "@quorate/core/tracing";
import type { ScrubResult } from "@quorate/mvcc";
import { isCorruptionError } from "@quorate/mvcc/internal";
import type { IntegrityCondition } from "@quorate/proto/internal";
import { WalError } from "@quorate/wal";
import { type CorruptionHandler, describeCorruption } from "./corruption-handler.js";
import type { IntegrityFile } from "./integrity-file.js";
import type { PeerComparison } from "./peer-comparison.js";
import { checkWal } from "./wal-scrub.js";

type Core = CoreView<"state" | "wal" | "walDirectory" | "disk" | "pacing">;
type Dependencies = Readonly<{
  /** Stores the scrub schedule and the history of repairs. */
  file: IntegrityFile;
  corruptionHandler: CorruptionHandler;
  peers: PeerComparison;
  /** Makes all applied entries durable in the database, and lets the WAL delete them. */
  checkpointLog(): Promise<void>;
}>;

/** The interval between checks of the schedule. An overdue scrub begins this long after startup. */
const scheduleCheckIntervalMs = 60_000;
const scrubAttempts = 10;
/** A corrupt WAL segment cannot be deleted until its entries are applied. Each attempt waits one second for that. */
const segmentRemovalAttempts = 60;

/**
 * Runs scrubs, on a schedule and on request. A scrub verifies the retained WAL and the whole database, and compares the
 * state with the other members.
 */
export class Scrubber {
  readonly #core: Core;
  readonly #dependencies: Dependencies;
  readonly #intervalMs: number;
  readonly #stopping = new AbortController();
  #timer: Timer | undefined;
  /** The finished fraction of the running scrub, from 0 to 1. Undefined while no scrub runs. */
  #progress: number | undefined;
  /** The records of the last complete pass over the database, and how many of them have no checksum. */
  #result = { records: 0, uncheckedRecords: 0 };
  #error = "";
  #walCorruption: string | undefined;
  /** Delays the retry of a failed scrub. The schedule on disk stays overdue, so a restart repeats the scrub sooner. */
  #retryAtMs = 0;

  constructor(core: Core, dependencies: Dependencies) {
    this.#core = core;
    this.#dependencies = dependencies;
    this.#intervalMs = core.options.integrity?.scrubIntervalMs ?? 0;
  }

  start(): void {
    if (this.#intervalMs === 0) return;
    this.#timer = this.#core.ports.clock.after(Math.min(scheduleCheckIntervalMs, this.#intervalMs), () => {
      if (this.#isDue()) this.run();
      this.start();
    });
  }

  stop(): void {
    this.#timer?.cancel();
    this.#stopping.abort();
  }

  /** Starts a scrub, unless one is running. */
  run(trace?: SpanContext): void {
    if (this.#progress !== undefined) return;
    this.#progress = 0;
    this.#error = "";
    void this.#scrub(trace).finally(() => {
      this.#progress = undefined;
    });
  }

  /** The scrubs' part of this member's status report. */
  condition(): Partial<IntegrityCondition> {
    return {
      scrubbing: this.#progress !== undefined,
      scrubPercent: BigInt(Math.floor(100 * (this.#progress ?? 0))),
      scrubError: this.#error,
      scrubbedRecords: BigInt(this.#result.records),
      uncheckedRecords: BigInt(this.#result.uncheckedRecords),
      walCorruption: this.#walCorruption ?? "",
    };
  }

  #isDue(): boolean {
    const { clock, random } = this.#core.ports;
    const { file } = this.#dependencies;
    const [nowMs, { scheduledFromMs }] = [clock.wallMs(), file.contents];
    if (scheduledFromMs !== undefined && scheduledFromMs <= nowMs) {
      return nowMs - scheduledFromMs >= this.#intervalMs && clock.monotonicMs() >= this.#retryAtMs;
    }
    // The first start, or the clock was set back. Members that start together should not scrub together.
    void file.update({ scheduledFromMs: nowMs - random.integer(0, Math.floor(this.#intervalMs / 2)) });
    return false;
  }

  async #scrub(trace: SpanContext | undefined): Promise<void> {
    const { clock, logger, tracer } = this.#core.ports;
    const { signal } = this.#stopping;
    const span = startChildSpan(tracer, "core.scrub", trace) ?? tracer?.startSpan("core.scrub", { root: true });
    const [startMs, beganAtMs] = [clock.monotonicMs(), clock.wallMs()];
    logger.info("starting scrub");
    const detectionsAtStart = this.#dependencies.corruptionHandler.detectionCount;
    try {
      await this.#scrubWal();
      this.#result = await this.#scrubDatabase(signal);
      await this.#dependencies.peers.verify();
      signal.throwIfAborted();
      this.#dependencies.corruptionHandler.onScrubPassed(detectionsAtStart);
      if (this.#walCorruption !== undefined) throw new Error(this.#walCorruption);
      const { records, uncheckedRecords } = this.#result;
      span?.setAttribute("scrub.records", records);
      const took = formatGoDuration(clock.monotonicMs() - startMs);
      logger.info("finished scrub", { records, "records-without-checksum": uncheckedRecords, took });
      await this.#dependencies.file.update({ scheduledFromMs: beganAtMs, scrubbedAtMs: clock.wallMs() });
    } catch (error) {
      if (signal.aborted) return;
      this.#error = describeCorruption(error as Error);
      span?.setAttribute("error.type", isCorruptionError(error) ? "mvcc/corrupt" : "scrub/failed");
      // A scrub can also fail without corruption, as when a snapshot replaces the database. Then it is retried sooner.
      const foundCorruption = isCorruptionError(error) || this.#walCorruption !== undefined;
      this.#retryAtMs = clock.monotonicMs() + (foundCorruption ? this.#intervalMs : this.#intervalMs / 24);
      if (isCorruptionError(error)) this.#dependencies.corruptionHandler.onCorruption(error as Error);
      else logger.warn("scrub failed", { error: this.#error });
    } finally {
      span?.end();
    }
  }

  /**
   * Scrubs the database. Scrubs and copies share one thread, so a copy for a peer cancels a scrub, which then starts
   * again and queues behind that copy.
   */
  async #scrubDatabase(signal: AbortSignal): Promise<ScrubResult> {
    const onProgress = (fraction: number): void => {
      this.#progress = fraction;
    };
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#core.state.mvcc.scrub({ signal, onProgress });
      } catch (error) {
        if ((error as { code?: unknown }).code !== "mvcc/copy-cancelled" || attempt === scrubAttempts) throw error;
      }
    }
  }

  async #scrubWal(): Promise<void> {
    const { options, ports } = this.#core;
    try {
      await checkWal(this.#core, this.#stopping.signal);
      this.#walCorruption = undefined;
    } catch (error) {
      if (!(error instanceof WalError && "file" in error.fault)) throw error;
      const reason = `the WAL is corrupt: ${error.message}`;
      this.#walCorruption = reason;
      ports.logger.error("the WAL is corrupt", { path: error.fault.file, error: error.message });
      if (options.integrity?.isAutoRepairOn !== true || !(await this.#removeCorruptSegment(error.fault.file))) return;
      this.#walCorruption = undefined;
      ports.logger.warn("repaired the WAL: the database has all entries of the corrupt segment, which was deleted");
      await this.#dependencies.file.addRepair({ reason });
    }
  }

  /**
   * Deletes a corrupt WAL segment once it is no longer needed. A running member has its term, vote and unapplied
   * entries in memory, so it never has to read the segment. @returns whether the segment is gone.
   */
  async #removeCorruptSegment(segment: string): Promise<boolean> {
    const { wal, disk, ports } = this.#core;
    wal.retireSegments();
    for (let attempt = 0; attempt < segmentRemovalAttempts && disk.exists(segment); attempt++) {
      await this.#dependencies.checkpointLog();
      await new Promise<void>((resolve) => ports.clock.after(1000, resolve));
      this.#stopping.signal.throwIfAborted();
    }
    return !disk.exists(segment);
  }
}
