import { ArchiveError, type ArchiveWriter, readVerification, type VerificationRecord } from "@quorate/backup";
import { readObjectMetadata } from "@quorate/backup/internal";
import { type BackupContext, createJobReporter } from "./backup-context.js";
import { RetriedJob } from "./retried-job.js";

const checkEveryMs = 5000;
/**
 * How often the newest log segment (`tail`) and the newest copy of the database (`base`) are read again. A read takes
 * up to 1 MiB, as that of a base nearly always does.
 */
const rereadIntervalMs = { tail: 60_000, base: 900_000 };
/**
 * Objects count as lost only after this long, so that a briefly unmounted volume gets no new timeline in its mount
 * point.
 */
const missingMsMax = 10_000;

/**
 * Periodically checks the backup archive for changes that the uploading member did not make: objects that have
 * disappeared or become unreadable, timelines (backed-up histories) of other clusters, and results of `backup verify`.
 */
export class ArchiveCheck {
  /** The result of the last `backup verify`, as read from the archive. */
  verification: VerificationRecord | undefined;
  readonly #context: BackupContext;
  readonly #job: RetriedJob;
  #dueMs = 0;
  readonly #lastRead: Record<"tail" | "base", { name?: string; dueMs: number }> = {
    tail: { dueMs: 0 },
    base: { dueMs: 0 },
  };
  #missingSinceMs: number | undefined;
  #isCorrupt = false;
  #loggedCompetitor: string | undefined;

  constructor(context: BackupContext) {
    this.#context = context;
    const report = createJobReporter(context, "check");
    this.#job = new RetriedJob({ timeoutMs: 30_000, retryMs: [500, checkEveryMs], report }, context.ports);
  }

  /** Why the last check failed. */
  get error(): string | undefined {
    return this.#job.error;
  }

  /**
   * True if objects are corrupt or have long been missing. The uploader must then find its position in the archive
   * again.
   */
  get isLost(): boolean {
    if (this.#isCorrupt) return true;
    return this.#missingSinceMs !== undefined && this.#nowMs() - this.#missingSinceMs >= missingMsMax;
  }

  /** Starts a check if one is due. */
  tick(writer: ArchiveWriter): void {
    if (this.#nowMs() < this.#dueMs && this.#job.error === undefined) return;
    this.#job.attempt(async (signal) => {
      const { source, ports, options } = this.#context;
      this.#dueMs = this.#nowMs() + checkEveryMs;
      await this.assertEndExists(writer, signal);
      // Confirms that this member still leads and has applied everything that is committed.
      const isCurrent = async (): Promise<boolean> => (await source.catchUp()) && source.leadership.isLeader;
      // A competitor is the timeline of another cluster that uses the same archive.
      const competitor = await writer.meetOthers(isCurrent, signal);
      if (competitor !== undefined && competitor !== this.#loggedCompetitor)
        ports.logger.warn(competitorMessage(options.url, writer.timeline, competitor));
      this.#loggedCompetitor = competitor;
      // Failing to read the verification record is no error: no restore needs it, and it may have been written with
      // another key or other permissions.
      const archive = { store: ports.store, key: options.key, signal };
      this.verification = await readVerification(archive).catch(() => this.verification);
      for (const name of this.verification?.basesToReplace ?? []) writer.discardBase(name);
      for (const kind of ["tail", "base"] as const) await this.#readAgain(kind, writer, signal);
    });
  }

  /** An object that exists may no longer be readable, as after a change of permissions or of a KMS key. */
  async #readAgain(kind: "tail" | "base", writer: ArchiveWriter, signal: AbortSignal): Promise<void> {
    const { ports, options } = this.#context;
    const name = writer.checkpoint?.[kind]?.name;
    const last = this.#lastRead[kind];
    if (name === undefined || (name === last.name && this.#nowMs() < last.dueMs)) return;
    try {
      // An object with a new name has just been read by the writer.
      if (name === last.name) await readObjectMetadata({ store: ports.store, key: options.key, signal }, name);
    } catch (error) {
      const code = error instanceof ArchiveError ? error.fault.code : undefined;
      if (code === "archive/corrupt") this.#isCorrupt = true;
      // Retention may have deleted the object. A real loss is detected by `assertEndExists`.
      if (code !== "archive/missing") throw error;
    }
    this.#lastRead[kind] = { name, dueMs: this.#nowMs() + rereadIntervalMs[kind] };
  }

  /** @throws unless the target has the objects that the next segment would continue. */
  async assertEndExists(writer: ArchiveWriter, signal: AbortSignal): Promise<void> {
    this.#throwIfMissing(await writer.findMissing(signal));
  }

  /**
   * For a new uploader that has not found its timeline. @throws until the timeline has been missing for `missingMsMax`.
   */
  throwUntilConsideredLost(lastObject: string): void {
    if (!this.isLost) this.#throwIfMissing(lastObject);
  }

  #throwIfMissing(missing: string | undefined): void {
    this.#missingSinceMs = missing === undefined ? undefined : (this.#missingSinceMs ?? this.#nowMs());
    if (missing !== undefined) throw new Error(`object ${missing} has disappeared from the backup target`);
  }

  /** Clears the loss, once the uploader has found its position again. */
  reset(): void {
    this.#missingSinceMs = undefined;
    this.#isCorrupt = false;
    this.#job.skipDelay();
  }

  stop(): void {
    this.#job.stop();
  }

  #nowMs(): number {
    return this.#context.ports.clock.monotonicMs();
  }
}

export const competitorMessage = (url: string, own: string, other: string): string =>
  `another cluster also uses this archive or has used it, with timeline ${other}, so this cluster is not restored by default: ` +
  `if this cluster has the intended data, run "quorateutl backup set-default ${url} --timeline=${own}"; ` +
  "if it has lost its data, restore the other timeline; if it is a copy, give it its own --backup-url";
