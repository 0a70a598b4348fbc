import type { WriterCheckpoint } from "@quorate/backup";
import { hasObject, probeWrite, readObjectMetadata } from "@quorate/backup/internal";
import type { Timer } from "@quorate/common";
import { BackupCondition } from "@quorate/proto";
import { type BackupSource, backupStopMsMax, type MemberBackup } from "./backup-port.js";
import { AppliedLog } from "./applied-log.js";
import { type BackupContext, type BackupOptions, type BackupPorts, learn, reporter } from "./backup-context.js";
import { Journal } from "./journal.js";
import { RecordedEnd } from "./recorded-end.js";
import { RetriedJob } from "./retried-job.js";
import { Uploader } from "./uploader.js";

/** The first byte of a request to the leader. */
const Question = { checkpoint: 0, base: 1 } as const;
type Answer = Readonly<{
  isUploader: boolean;
  checkpoint?: WriterCheckpoint | undefined;
  /** The last entry that the member has applied. */
  applied?: number;
}>;

const tickMsMax = 100;
const askEveryMs = 1000;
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
  readonly #recordedEnd: RecordedEnd;
  #uploader: Uploader | undefined;
  #timer: Timer | undefined;
  #askDueMs = 0;
  #probeDueMs = 0;
  /** The base snapshot with which the encryption key and the permissions were last tested. */
  #probedBase: string | undefined;
  #probeWriteDueMs = 0;
  #isStopping = false;

  constructor(source: BackupSource, options: BackupOptions, ports: BackupPorts) {
    const journal = new Journal(source, ports);
    const log = new AppliedLog({ journal, departures: source.departures }, options.walDirectory, ports);
    const { startsTimeline, isEstablished = false } = options;
    const known = {
      checkpoint: undefined,
      checkpointMs: Number.NEGATIVE_INFINITY,
      recordedEnd: options.files.read("archived"),
      restorable: 0,
      startsTimeline,
      isEstablished,
      gap: undefined,
    };
    this.#context = { source, options, ports, journal, log, known, totals: this.totals };
    this.#recordedEnd = new RecordedEnd(this.#context);
    const report = reporter(this.#context, "standby");
    this.#probeJob = new RetriedJob({ timeoutMs: 30_000, retryMs: [1000, 10_000], report }, ports);
  }

  start(): void {
    const { source, options, ports, known } = this.#context;
    this.#timer = ports.clock.after(Math.min(tickMsMax, options.lagMaxMs / 10), () => this.start());
    if (source.leadership.isLeader) this.#uploader ??= new Uploader(this.#context);
    else if (!this.#isStopping) {
      this.#uploader?.stop();
      this.#uploader = undefined;
      known.gap = undefined;
    }
    if (this.#uploader !== undefined) this.#uploader.tick();
    else this.#standBy();
    this.#recordedEnd.tick();
  }

  applied(): void {
    this.#context.journal.applied();
  }

  answer(question: Uint8Array): Uint8Array {
    if (question[0] === Question.base) this.#uploader?.requestBase();
    const { known, ports, journal } = this.#context;
    const isCurrent = ports.clock.monotonicMs() - known.checkpointMs < askEveryMs;
    const answer: Answer = {
      isUploader: this.#uploader !== undefined,
      checkpoint: isCurrent ? known.checkpoint : undefined,
      applied: journal.last.index,
    };
    return Buffer.from(JSON.stringify(answer));
  }

  async requestBase(): Promise<boolean> {
    if (!this.#context.source.leadership.isLeader) return (await this.#askLeader(Question.base))?.isUploader === true;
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
    const { journal, known, ports, source } = this.#context;
    this.#timer?.cancel();
    this.#probeJob.stop();
    // When a whole cluster stops, no successor may get to upload, so every member sends what it has.
    const archived = known.checkpoint?.tail.at.index;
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
    this.#recordedEnd.write();
    ports.store.close?.();
  }

  /** @returns whether the rest was uploaded in time. */
  async #drain(uploader: Uploader): Promise<boolean> {
    let timer: Timer | undefined;
    const isDone = await new Promise<boolean>((resolve) => {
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

  #standBy(): void {
    const nowMs = this.#context.ports.clock.monotonicMs();
    if (nowMs < this.#askDueMs || this.#context.source.leadership.leader === undefined) return;
    this.#askDueMs = nowMs + askEveryMs;
    void this.#askLeader(Question.checkpoint).then((answer) => {
      if (this.#uploader !== undefined) return;
      if (answer?.isUploader && answer.applied !== undefined) this.#context.journal.heard(answer.applied, nowMs);
      if (answer?.checkpoint !== undefined) learn(this.#context, answer.checkpoint, nowMs);
      if (nowMs < this.#probeDueMs && this.#probeJob.error === undefined) return;
      this.#probeJob.attempt((signal) => this.#probe(signal));
    });
  }

  /** Finds out, before this member has to take over, whether it can read and write the leader's archive. */
  async #probe(signal: AbortSignal): Promise<void> {
    const { ports, options } = this.#context;
    const baseOfLeader = async () => (await this.#askLeader(Question.checkpoint))?.checkpoint?.base?.name;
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

  async #askLeader(question: number): Promise<Answer | undefined> {
    const { leadership, ask } = this.#context.source;
    const answer = leadership.leader === undefined ? undefined : await ask(leadership.leader, Uint8Array.of(question));
    return answer && (JSON.parse(Buffer.from(answer).toString()) as Answer);
  }
}
