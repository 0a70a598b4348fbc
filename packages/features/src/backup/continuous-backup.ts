import type { WriterCheckpoint } from "@quorate/backup";
import { hasObject, probeWrite, readObjectMetadata } from "@quorate/backup/internal";
import type { Timer } from "@quorate/common";
import { BackupCondition } from "@quorate/proto/internal";
import { type BackupSource, backupStopMsMax, type MemberBackup } from "./backup-port.js";
import { AppliedLog } from "./applied-log.js";
import {
  type BackupContext,
  type BackupOptions,
  type BackupPorts,
  recordCheckpoint,
  createJobReporter,
} from "./backup-context.js";
import { Journal } from "./journal.js";
import { ArchiveEndFile } from "./archive-end-file.js";
import { RetriedJob } from "./retried-job.js";
import { Uploader } from "./uploader.js";

/** The first byte of a request to the leader. */
const LeaderRequestKind = { checkpoint: 0, base: 1 } as const;
type LeaderResponse = Readonly<{
  isUploader: boolean;
  checkpoint?: WriterCheckpoint | undefined;
  /** The last entry that the member has applied. */
  applied?: number;
}>;

const tickMsMax = 100;
const leaderPollIntervalMs = 1000;
/** How often a follower tests its own access to the leader's archive. */
const probeEveryMs = 30_000;
/** Each trial write leaves a version in a versioned bucket. */
const probeWriteEveryMs = 900_000;
/**
 * A stop waits this long for the remaining entries to be uploaded, and extends the wait while uploads make progress.
 */
const stopWaitMs = 5000;

/**
 * Continuous backup at one member. The archive holds base snapshots (copies of the database) and segments of the log. A
 * timeline is the history of one cluster in it.
 *
 * The leader uploads. A follower polls the leader's checkpoint, its position in the archive, so that it can take over
 * without listing the archive. It also checks that it sees the same archive.
 */
export class ContinuousBackup implements MemberBackup {
  readonly totals = { bytes: 0, segments: 0, bases: 0, failures: 0, gaps: 0 };
  readonly #context: BackupContext;
  readonly #probeJob: RetriedJob;
  readonly #archiveEndFile: ArchiveEndFile;
  #uploader: Uploader | undefined;
  #timer: Timer | undefined;
  #pollDueMs = 0;
  #probeDueMs = 0;
  /** The base snapshot with which the encryption key and the permissions were last tested. */
  #probedBase: string | undefined;
  #probeWriteDueMs = 0;
  #isStopping = false;

  constructor(source: BackupSource, options: BackupOptions, ports: BackupPorts) {
    const journal = new Journal(source, ports);
    const log = new AppliedLog({ journal, departures: source.departures }, options.walDirectory, ports);
    const { startsTimeline, isEstablished = false } = options;
    const archiveState = {
      checkpoint: undefined,
      checkpointMs: Number.NEGATIVE_INFINITY,
      recordedEnd: options.files.read("archived"),
      restorableIndex: 0,
      startsTimeline,
      isEstablished,
      gap: undefined,
    };
    this.#context = { source, options, ports, journal, log, archiveState, totals: this.totals };
    this.#archiveEndFile = new ArchiveEndFile(this.#context);
    const report = createJobReporter(this.#context, "standby");
    this.#probeJob = new RetriedJob({ timeoutMs: 30_000, retryMs: [1000, 10_000], report }, ports);
  }

  start(): void {
    const { source, options, ports, archiveState } = this.#context;
    this.#timer = ports.clock.after(Math.min(tickMsMax, options.lagMaxMs / 10), () => this.start());
    if (source.leadership.isLeader) this.#uploader ??= new Uploader(this.#context);
    else if (!this.#isStopping) {
      this.#uploader?.stop();
      this.#uploader = undefined;
      archiveState.gap = undefined;
    }
    if (this.#uploader !== undefined) this.#uploader.tick();
    else this.#standBy();
    this.#archiveEndFile.tick();
  }

  applied(): void {
    this.#context.journal.applied();
  }

  handlePeerRequest(request: Uint8Array): Uint8Array {
    if (request[0] === LeaderRequestKind.base) this.#uploader?.requestBase();
    const { archiveState, ports, journal } = this.#context;
    const isCurrent = ports.clock.monotonicMs() - archiveState.checkpointMs < leaderPollIntervalMs;
    const response: LeaderResponse = {
      isUploader: this.#uploader !== undefined,
      checkpoint: isCurrent ? archiveState.checkpoint : undefined,
      applied: journal.last.index,
    };
    return Buffer.from(JSON.stringify(response));
  }

  async requestBase(): Promise<boolean> {
    if (!this.#context.source.leadership.isLeader)
      return (await this.#requestFromLeader(LeaderRequestKind.base))?.isUploader === true;
    this.#uploader?.requestBase();
    return this.#uploader !== undefined;
  }

  condition(): BackupCondition {
    const { url, key, lagMaxMs } = this.#context.options;
    const own = this.#uploader?.condition() ?? { error: this.#probeJob.error ?? "" };
    return BackupCondition.create({
      url,
      encrypted: key !== undefined,
      maxLagUs: BigInt(Math.round(lagMaxMs * 1000)),
      ...own,
    });
  }

  prepareStop(): void {
    this.#isStopping = true;
  }

  async stop(): Promise<void> {
    const { journal, archiveState, ports, source } = this.#context;
    this.#timer?.cancel();
    this.#probeJob.stop();
    // When a whole cluster stops, no successor may get to upload, so every member sends what it has.
    const archived = archiveState.checkpoint?.tail.at.index;
    const isBehind =
      archived === undefined ? source.leadership.isLeader : journal.firstChangeAfter(archived) !== undefined;
    const uploader = this.#uploader ?? (isBehind ? new Uploader(this.#context) : undefined);
    if (uploader !== undefined) {
      if (!(await this.#drain(uploader))) {
        const error = uploader.condition().error || "the time limit has passed";
        ports.logger.warn("stopping before the backup is complete; the next uploader continues from its log", {
          error,
        });
      }
      uploader.stop();
    }
    this.#uploader = undefined;
    this.#archiveEndFile.write();
    ports.store.close?.();
  }

  /** @returns whether the rest was uploaded in time. */
  async #drain(uploader: Uploader): Promise<boolean> {
    let timer: Timer | undefined;
    const isDone = await new Promise<boolean>((resolve) => {
      // `count` numbers the periods of `stopWaitMs`. Another one follows only if a segment was uploaded in this one.
      const wait = (count: number): void => {
        const { segments } = this.totals;
        timer = this.#context.ports.clock.after(stopWaitMs, () =>
          this.totals.segments > segments && count * stopWaitMs < backupStopMsMax ? wait(count + 1) : resolve(false),
        );
      };
      wait(1);
      void uploader.drain().then(resolve);
    });
    timer?.cancel();
    return isDone;
  }

  /** A follower's periodic work: it polls the leader's checkpoint and probes the archive. */
  #standBy(): void {
    const nowMs = this.#context.ports.clock.monotonicMs();
    if (nowMs < this.#pollDueMs || this.#context.source.leadership.leader === undefined) return;
    this.#pollDueMs = nowMs + leaderPollIntervalMs;
    void this.#requestFromLeader(LeaderRequestKind.checkpoint).then((response) => {
      if (this.#uploader !== undefined) return;
      if (response?.isUploader && response.applied !== undefined)
        this.#context.journal.recordLeaderPosition(response.applied, nowMs);
      if (response?.checkpoint !== undefined) recordCheckpoint(this.#context, response.checkpoint, nowMs);
      if (nowMs < this.#probeDueMs && this.#probeJob.error === undefined) return;
      this.#probeJob.attempt((signal) => this.#probe(signal));
    });
  }

  /** Finds out, before this member has to take over, whether it can read and write the leader's archive. */
  async #probe(signal: AbortSignal): Promise<void> {
    const { ports, options } = this.#context;
    const baseOfLeader = async () =>
      (await this.#requestFromLeader(LeaderRequestKind.checkpoint))?.checkpoint?.base?.name;
    const base = await baseOfLeader();
    // Retention deletes a base only after the leader has moved on to a newer one.
    if (base === undefined) return;
    const archive = { store: ports.store, key: options.key, signal };
    if (!(await hasObject(archive, base))) {
      if (base !== (await baseOfLeader())) return;
      const remedy = options.url.startsWith("file:")
        ? "a directory that all members share"
        : "the same for all members";
      throw new Error(`the leader's archive is not at ${options.url} on this member: --backup-url must be ${remedy}`);
    }
    if (base !== this.#probedBase || ports.clock.monotonicMs() >= this.#probeWriteDueMs) {
      await readObjectMetadata(archive, base);
      await probeWrite(archive);
      this.#probedBase = base;
      this.#probeWriteDueMs = ports.clock.monotonicMs() + probeWriteEveryMs;
    }
    this.#probeDueMs = ports.clock.monotonicMs() + probeEveryMs;
  }

  async #requestFromLeader(request: number): Promise<LeaderResponse | undefined> {
    const { leadership, sendPeerRequest } = this.#context.source;
    const bytes =
      leadership.leader === undefined ? undefined : await sendPeerRequest(leadership.leader, Uint8Array.of(request));
    return bytes && (JSON.parse(Buffer.from(bytes).toString()) as LeaderResponse);
  }
}
