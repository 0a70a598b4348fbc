import type { Span } from "@opentelemetry/api";
import { collectGarbage } from "@quorate/common";
import { formatGoDuration } from "@quorate/common/internal";
import { isCorruptionError } from "@quorate/mvcc/internal";
import { ArchiveWriter, type Mark, type RecordedHash, type Written } from "@quorate/backup";
import { freeBuffer, restoredFromKey, restoredRevisionKey } from "@quorate/backup/internal";
import type { BackupCondition } from "@quorate/proto/internal";
import { withoutCredentials } from "@quorate/state-machine";
import type { EntryBatch } from "./applied-log.js";
import { ArchiveCheck, competitorMessage } from "./archive-check.js";
import { type BackupContext, recordCheckpoint, createJobReporter } from "./backup-context.js";
import { isChange } from "./is-change.js";
import { RetriedJob } from "./retried-job.js";
import { backoffMessageSuffix, UploadBackoff } from "./upload-backoff.js";
import { withSpan } from "./with-span.js";

/**
 * A change is held back for this share of the allowed lag, to batch uploads. The rest of the lag allows for an election
 * and the upload.
 */
const batchingDelayShare = 0.45;
/** This many bytes are uploaded without waiting, even if they change nothing. */
const flushBytes = 2_097_152;
/** A copy of the database is read in buffers of this size, so that each chunk can be freed by itself. */
const chunkBytes = 1_048_576;
/** An older checkpoint (the last known upload position) may be far behind, so the archive is listed instead. */
const checkpointAgeMaxMs = 30_000;
const firstPruneMs = 5000;
const pruneEveryMs = 3_600_000;
/** Retention also finds lost objects, so it runs sooner for a timeline that is cheap to list. */
const pruneMsPerObject = 100;
const pruneEveryMsMin = 10_000;
/** At a stop, the last segment includes a hash if the database is at most this large: a fraction of a second's work. */
const quickHashBytesMax = 33_554_432;
const lossMessage = `the backup target has lost objects, so a new base snapshot is needed; if that happens again, ${backoffMessageSuffix}`;

/**
 * Writes the backup archive, and exists only while this member is the one that uploads, normally the leader. It runs
 * three independent jobs: uploading log segments, uploading base snapshots (copies of the database), and deleting
 * expired objects. All objects belong to a timeline, which is the history of one cluster in the archive.
 */
export class Uploader {
  readonly #context: BackupContext;
  readonly #logJob: RetriedJob;
  readonly #baseJob: RetriedJob;
  readonly #pruneJob: RetriedJob;
  readonly #check: ArchiveCheck;
  readonly #logBackoff: UploadBackoff;
  readonly #baseBackoff: UploadBackoff;
  #writer: ArchiveWriter | undefined;
  /** True from a loss of objects until the archive can be restored again. */
  #hasLostObjects = false;
  /** Calls of `requestBase` so far, and how many of them preceded the start of the last uploaded base. */
  #basesRequested = 0;
  #basesServed = 0;
  #pruneDueMs = 0;
  /** The cluster's retention at the last pruning. */
  #prunedWith: unknown;
  /** During a stop: the last entry to upload. Later ones are the next leader's. */
  #drainIndex: number | undefined;

  constructor(context: BackupContext) {
    this.#context = context;
    const { options, ports, journal } = context;
    const job = (step: string, timeoutMs: number, retryMs: [number, number]): RetriedJob =>
      new RetriedJob({ timeoutMs, retryMs, report: createJobReporter(context, step) }, ports);
    this.#logJob = job("log", 30_000, [100, 2000]);
    this.#baseJob = job("base", 120_000, [2000, 300_000]);
    this.#pruneJob = job("retention", 120_000, [5000, 300_000]);
    this.#logBackoff = new UploadBackoff([2000, 60_000], ports.clock);
    this.#baseBackoff = new UploadBackoff([10_000, 900_000], ports.clock);
    this.#check = new ArchiveCheck(context);
    journal.retainEntries(options.retainedBytesMax);
  }

  /** Starts the jobs that are due. */
  tick(): void {
    const { tracer } = this.#context.source;
    const writer = this.#writer;
    if (writer === undefined)
      return void this.#logJob.attempt((signal, onProgress) =>
        withSpan(tracer, "core.backup-open", () => this.#open(signal, onProgress)),
      );
    if (this.#context.source.live?.backupRetention !== this.#prunedWith) this.#pruneDueMs = 0;
    // The writer is overtaken if its timeline has segments that may be another cluster's.
    if (this.#check.isLost || writer.isOvertaken) return this.#discardWriter(writer);
    this.#recordCheckpoint(writer);
    if (!writer.needsBase) this.#hasLostObjects = false;
    if (!this.#isDraining && !writer.needsBase) this.#check.tick(writer);
    if (this.#isLogDue(writer)) this.#uploadLog(writer);
    // A copy of the database is costly, so none is made for a target that is known to fail.
    if (writer.last === undefined || this.#logJob.error !== undefined) return;
    if (this.#hasLostObjects && this.#baseBackoff.isPaused && this.#baseJob.error === undefined) return;
    const isBaseDue = this.#isBaseDue(writer);
    // A jump of the clock can make a failed base unnecessary, and then no attempt would clear its error.
    if (!isBaseDue) this.#baseJob.error = undefined;
    if (isBaseDue)
      this.#baseJob.attempt((signal, onProgress) =>
        withSpan(tracer, "core.backup-base", (span) => this.#writeBase(writer, signal, onProgress, span)),
      );
    else if (!this.#isDraining && (this.#nowMs() >= this.#pruneDueMs || this.#pruneJob.error !== undefined)) {
      this.#pruneJob.attempt((signal, onProgress) =>
        withSpan(tracer, "core.backup-retention", (span) => this.#prune(writer, signal, onProgress, span)),
      );
    }
  }

  requestBase(): void {
    this.#basesRequested++;
    if (this.#baseJob.running === undefined) this.#baseJob.error = undefined;
    this.#baseJob.skipDelay();
    this.#baseBackoff.skipPause();
  }

  condition(): Partial<BackupCondition> {
    const { journal, archiveState, options } = this.#context;
    const writer = this.#writer;
    const { last, base } = writer ?? {};
    const oldest = writer?.oldest;
    // The oldest change that the archive cannot restore yet. Its age is the backup's lag.
    const waiting = journal.firstChangeAfter(archiveState.restorableIndex);
    const { verification } = this.#check;
    // A competitor is the timeline of another cluster that uses the same archive.
    const competitor = writer?.competitor && competitorMessage(options.url, writer.timeline, writer.competitor);
    const uploadError = this.#logJob.error ?? this.#baseJob.error;
    const archiveError =
      this.#pruneJob.error ?? this.#check.error ?? competitor ?? (this.#hasLostObjects ? lossMessage : undefined);
    const us = (ms = 0): bigint => BigInt(Math.round(ms * 1000));
    return {
      uploader: true,
      error: uploadError ?? archiveError ?? "",
      uploadsDespiteError: uploadError === undefined && archiveError !== undefined,
      timeline: writer?.timeline ?? "",
      lagUs: us(waiting && this.#nowMs() - waiting.monotonicMs),
      archivedRevision: BigInt(Math.max(last?.revision ?? 0, base?.revision ?? 0)),
      archivedTimeUs: us(last?.timeMs),
      baseRevision: BigInt(base?.revision ?? 0),
      baseTimeUs: us(base?.timeMs),
      baseBytes: BigInt(base?.bytes ?? 0),
      oldestRevision: BigInt(oldest?.revision ?? 0),
      oldestTimeUs: us(oldest?.timeMs),
      basePending: writer === undefined || this.#isBaseDue(writer) || (base?.index ?? 0) > (last?.index ?? 0),
      gapAfterRevision: BigInt(archiveState.gap?.afterRevision ?? 0),
      gapBeforeRevision: BigInt(archiveState.gap?.beforeRevision ?? 0),
      verifiedTimeUs: us(verification?.timeMs),
      verificationFailure: verification?.failure ?? "",
    };
  }

  /** Uploads what is applied, until that is done, fails, or `stop` is called. @returns whether it is done. */
  async drain(): Promise<boolean> {
    this.#drainIndex = this.#context.journal.last.index;
    this.#logJob.skipDelay();
    this.#baseJob.skipDelay();
    this.#logBackoff.skipPause();
    this.#baseBackoff.skipPause();
    for (;;) {
      const writer = this.#writer;
      if (writer !== undefined && !writer.needsBase && !this.#isLogDue(writer)) return true;
      this.tick();
      const running = this.#logJob.running ?? this.#baseJob.running;
      if (running === undefined) return false;
      await running;
    }
  }

  stop(): void {
    for (const job of [this.#logJob, this.#baseJob, this.#pruneJob, this.#check]) job.stop();
    this.#context.journal.retainEntries(0);
  }

  get #isDraining(): boolean {
    return this.#drainIndex !== undefined;
  }

  /**
   * Uploads a segment, and the next ones at once if there is a backlog. One per tick would not keep up with a bulk
   * load.
   */
  #uploadLog(writer: ArchiveWriter): void {
    const attempt = this.#logJob.attempt((signal) =>
      withSpan(this.#context.source.tracer, "core.backup-log", (span) => this.#append(writer, signal, span)),
    );
    void attempt?.then(() => {
      const hasBacklog = this.#context.journal.bytesAfter(writer.last?.index ?? 0) >= flushBytes;
      if (hasBacklog && writer === this.#writer && this.#isLogDue(writer)) this.#uploadLog(writer);
    });
  }

  /** Opens the writer, which finds this cluster's timeline in the archive or starts a new one. */
  async #open(signal: AbortSignal, onProgress: () => void): Promise<void> {
    const { source, options, ports, journal, log, archiveState } = this.#context;
    const { state, leadership } = source;
    const isFresh = this.#nowMs() - archiveState.checkpointMs < checkpointAgeMaxMs;
    const open = (startsTimeline: boolean): Promise<ArchiveWriter> =>
      ArchiveWriter.open(
        {
          store: ports.store,
          // Listing a large archive takes longer than the job's time limit.
          onProgress,
          key: options.key,
          cluster: state.cluster,
          restoredFrom: state.mvcc.bucket("cluster").get(restoredFromKey),
          restoredRevision: state.mvcc.bucket("cluster").get(restoredRevisionKey),
          minLeaseTtlSeconds: options.minLeaseTtlSeconds,
          entryAt: (index) => log.entryAt(index, signal),
          applied: () => journal.last,
          isEstablished: archiveState.isEstablished,
          archivedForm: withoutCredentials,
          knownTimeline: archiveState.checkpoint?.timeline,
          knownEnd: archiveState.recordedEnd,
          resume: isFresh && !startsTimeline ? archiveState.checkpoint : undefined,
          startsTimeline,
        },
        ports,
        signal,
      );
    // A leader that lags, or has been deposed, would not find the archive's end in its log.
    const isCurrent = async (): Promise<boolean> => (await source.catchUp()) && leadership.isLeader;
    if (!isFresh && !(await isCurrent())) throw new Error("the leader has no quorum");
    const writer = await open(archiveState.startsTimeline);
    if (writer.isNew && !(await isCurrent())) throw new Error("the leader has no quorum");
    if (writer.isNew && archiveState.checkpoint !== undefined && !writer.hasSeen(archiveState.checkpoint.timeline))
      this.#check.throwUntilConsideredLost(archiveState.checkpoint.tail.name);
    if (writer.isNew) archiveState.gap = undefined;
    archiveState.restorableIndex = writer.isNew ? 0 : Math.min(archiveState.restorableIndex, writer.last?.index ?? 0);
    this.#check.reset();
    this.#writer = writer;
    this.#recordCheckpoint(writer);
    this.#pruneDueMs = this.#nowMs() + firstPruneMs;
    journal.release(writer.last?.index ?? 0);
    ports.logger.info("uploading backups", {
      url: options.url,
      timeline: writer.timeline,
      "new-timeline": writer.isNew,
    });
  }

  #isLogDue(writer: ArchiveWriter): boolean {
    const { journal, options } = this.#context;
    const { last } = writer;
    if (last === undefined) return journal.last.index > 0;
    if (needsSegment(writer) && journal.last.index > last.index) return true;
    const waiting = journal.firstChangeAfter(last.index);
    if (this.#drainIndex !== undefined) return waiting !== undefined && last.index < this.#drainIndex;
    if (journal.bytesAfter(last.index) >= flushBytes && journal.last.index > last.index) return true;
    if (waiting === undefined) return false;
    return (
      this.#basesRequested > this.#basesServed ||
      this.#nowMs() - waiting.monotonicMs >= options.lagMaxMs * batchingDelayShare
    );
  }

  async #append(writer: ArchiveWriter, signal: AbortSignal, span?: Span): Promise<void> {
    const { log, source } = this.#context;
    const { last } = writer;
    await this.#check.assertEndExists(writer, signal);
    if (await this.#logBackoff.resume(signal)) return;
    const next = last && (await log.after(last.index, signal));
    if (next !== undefined && !needsSegment(writer) && this.#skipIfUnchanged(next)) return;
    const batch = next ?? (await log.latest(signal));
    const isHashed = this.#isDraining && source.state.mvcc.size().totalBytes <= quickHashBytesMax;
    const hash = isHashed ? await this.#hash() : undefined;
    const first = batch.entries[0]?.index ?? 0;
    await this.#logBackoff.track(writer.append({ ...batch, hashes: hash && [hash] }, signal), signal, ({ bytes }) => {
      span?.setAttributes({ "backup.bytes": bytes, "mvcc.revision": writer.last?.revision });
      this.#appended(writer, bytes, last !== undefined && first > last.index + 1 ? last : undefined);
    });
  }

  /** @param gapAfter the previous end of the log, if the segment does not continue it. */
  #appended(writer: ArchiveWriter, bytes: number, gapAfter: Mark | undefined): void {
    const { journal, totals, archiveState, ports } = this.#context;
    totals.segments++;
    totals.bytes += bytes;
    journal.release(writer.last?.index ?? 0);
    if (this.#logJob.error !== undefined) this.#baseJob.skipDelay();
    if (gapAfter !== undefined) {
      totals.gaps++;
      archiveState.gap = { afterRevision: gapAfter.revision, beforeRevision: 0 };
      ports.logger.warn(
        "the backup has a gap, because the entries are no longer in the WAL or cannot be replayed; a new base snapshot will close it",
        {
          "after-revision": gapAfter.revision,
        },
      );
    }
    this.#recordCheckpoint(writer);
  }

  /**
   * Skips a batch that turns out to hold no change. That is unknown for entries from before the start until they are
   * read.
   */
  #skipIfUnchanged({ entries }: EntryBatch): boolean {
    const { journal } = this.#context;
    const [first, last] = [entries[0]?.index ?? 0, entries.at(-1)?.index ?? 0];
    if (last < journal.last.lastChangeIndex || journal.bytesAfter(first - 1) >= flushBytes || entries.some(isChange))
      return false;
    journal.unchangedThroughIndex = last;
    return true;
  }

  #isBaseDue({ base, needsBase, last }: ArchiveWriter): boolean {
    if (base === undefined || needsBase) return true;
    if (this.#isDraining) return false;
    if (this.#basesRequested > this.#basesServed) return true;
    const { options, ports, journal } = this.#context;
    const hasChanged = Math.min(last?.index ?? 0, journal.last.lastChangeIndex) > base.index;
    return hasChanged && Math.abs(ports.clock.wallMs() - base.timeMs) >= options.baseEveryMs;
  }

  async #writeBase(writer: ArchiveWriter, signal: AbortSignal, onProgress: () => void, span?: Span): Promise<void> {
    const { source, ports, totals, archiveState } = this.#context;
    const requested = this.#basesRequested;
    await this.#check.assertEndExists(writer, signal);
    if (await this.#baseBackoff.resume(signal)) return;
    // Keep the job from timing out: hashing and copying a large database is slow, but does not involve the target.
    const keepAlive = (): void => {
      onProgress();
      timer = ports.clock.after(10_000, keepAlive);
    };
    let timer = ports.clock.after(10_000, keepAlive);
    const { hash, copy } = await this.#hash()
      .then(async (hash) => ({ hash, copy: await source.copies.backup(signal, { purpose: "backup" }) }))
      .catch((error: Error) => {
        if (isCorruptionError(error)) source.onCorruption?.(error);
        throw error;
      })
      .finally(() => timer.cancel());
    async function* chunks(): AsyncGenerator<Uint8Array> {
      for await (const chunk of copy.chunks(chunkBytes)) {
        onProgress();
        yield chunk;
        // V8 would let tens of megabytes of dead buffers accumulate. The chunk has lived long enough to be promoted,
        // whereas the buffers of its compression and encryption are still young.
        if (chunk.length === chunk.buffer.byteLength) freeBuffer(chunk);
        collectGarbage("young");
      }
    }
    const { revision, applied } = copy;
    const done = ({ name, bytes }: Written): void => {
      span?.setAttributes({ "backup.bytes": bytes, "mvcc.revision": revision });
      totals.bases++;
      totals.bytes += bytes;
      if (archiveState.gap?.beforeRevision === 0 && !writer.needsBase) archiveState.gap.beforeRevision = revision;
      ports.logger.info("uploaded a base snapshot", { object: name, revision, bytes });
      this.#basesServed = requested;
      this.#pruneDueMs = 0;
      this.#recordCheckpoint(writer);
    };
    try {
      const base = { index: applied.index, revision, timeMs: ports.clock.wallMs(), hash, chunks: chunks() };
      await this.#baseBackoff.track(writer.writeBase(base, signal), signal, done);
    } finally {
      copy.close();
    }
  }

  /** Applies the retention limits. The listing also shows gaps that lost objects have left. */
  async #prune(writer: ArchiveWriter, signal: AbortSignal, onProgress: () => void, span?: Span): Promise<void> {
    const { ports, options, archiveState, totals } = this.#context;
    const { gaps } = totals;
    this.#prunedWith = this.#context.source.live?.backupRetention;
    const retention = this.#context.source.live?.backupRetention ?? options.retention;
    this.#pruneDueMs = this.#nowMs() + Math.min(pruneEveryMs, retention.ageMs / 4 || pruneEveryMs);
    await this.#check.assertEndExists(writer, signal);
    const isFirst = writer.retention === undefined;
    const { removed } = await writer.prune(retention, signal, onProgress);
    const { ageMs = 0, days = 0 } = writer.retention ?? retention;
    if (isFirst && (ageMs !== Math.ceil(retention.ageMs) || days !== (retention.days ?? 0))) {
      ports.logger.info("keeping the longer retention that the archive remembers; set the flags to shorten it", {
        "backup-retention-age": formatGoDuration(ageMs),
        "backup-retention-days": days,
      });
    }
    if (writer === this.#writer && writer.needsBase && totals.gaps === gaps) this.#recordLoss();
    span?.setAttribute("backup.deleted", removed);
    const pruneDelayMs = Math.max(pruneEveryMsMin, writer.listedCount * pruneMsPerObject);
    this.#pruneDueMs = Math.min(this.#pruneDueMs, this.#nowMs() + pruneDelayMs);
    if (removed > 0) ports.logger.info("deleted expired backup objects", { objects: removed });
    // These are the spans of revisions that can be restored. If there are several, gaps lie between them.
    const [first, ...later] = writer.restorable ?? [];
    if (writer !== this.#writer || first === undefined) return;
    const beforeRevision = writer.needsBase ? 0 : later.at(-1)?.from.revision;
    archiveState.gap = beforeRevision === undefined ? undefined : { afterRevision: first.to.revision, beforeRevision };
  }

  /**
   * Drops a writer at whose position the archive no longer ends. The next tick lists the archive and opens a new one.
   */
  #discardWriter({ isOvertaken }: ArchiveWriter): void {
    this.#writer = undefined;
    this.#context.archiveState.checkpointMs = Number.NEGATIVE_INFINITY;
    this.#logJob.skipDelay();
    // The next position may need no base, and then nothing else would clear the error.
    this.#baseJob.error = undefined;
    this.#logBackoff.forgetUpload();
    this.#baseBackoff.forgetUpload();
    if (!isOvertaken) this.#recordLoss();
  }

  #recordLoss(): void {
    const { ports, options } = this.#context;
    this.#hasLostObjects = true;
    this.#baseBackoff.failed();
    ports.logger.warn("the backup target has lost objects", { url: options.url });
  }

  async #hash(): Promise<RecordedHash | undefined> {
    // A compaction can interrupt it. The backup is complete without it.
    const found = await this.#context.source.state.mvcc.hashKv(undefined).catch(() => undefined);
    return found && { revision: found.hashRevision, compactRevision: found.compactRevision, hash: found.hash };
  }

  #recordCheckpoint(writer: ArchiveWriter): void {
    const { checkpoint } = writer;
    if (checkpoint === undefined || writer !== this.#writer) return;
    recordCheckpoint(this.#context, checkpoint, this.#nowMs());
  }

  #nowMs(): number {
    return this.#context.ports.clock.monotonicMs();
  }
}

/**
 * True if a segment is needed even without a change: if the archived log does not reach the base snapshot, which would
 * look like a gap, or if it has no entry with data yet, by which a restarted member would recognize it.
 */
function needsSegment({ checkpoint, base }: ArchiveWriter): boolean {
  // `tail` is the newest segment, and `link` identifies the last archived entry with data.
  return checkpoint?.tail.link === undefined || (base?.index ?? 0) > checkpoint.tail.at.index;
}
