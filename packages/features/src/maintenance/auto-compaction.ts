import type { Clock, Logger, Revision, Timer } from "@quorate/common";
import type { AutoCompactionOptions, LiveOptions } from "@quorate/core/contract";
import type { Leadership } from "@quorate/core/lead";
import type { Proposals } from "@quorate/core/propose";
import { CompactionRequest } from "@quorate/proto";
import { EntryField, type MemberState } from "@quorate/state-machine";

type AutoCompactionDependencies = Readonly<{
  state: { mvcc: Pick<MemberState["mvcc"], "revision" | "compactedRevision"> };
  live: Pick<LiveOptions, "autoCompaction">;
  /** Only the leader compacts: one proposal is enough for all members. */
  leadership: Pick<Leadership, "isLeader">;
  proposals: Pick<Proposals, "proposeInternal">;
}>;

const hourMs = 3_600_000;
/** A period is sampled in this many steps. */
const samplesPerPeriod = 10;
const revisionCheckMs = 5 * 60_000;

/**
 * Implements etcd's `periodic` and `revision` modes of automatic compaction.
 *
 * The compacted revision shows whether a proposal took effect. A proposal that was lost with its leader is therefore
 * repeated at the next check, by whichever member leads then.
 */
export class AutoCompaction {
  readonly #dependencies: AutoCompactionDependencies;
  #options: AutoCompactionOptions;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** The store's revision at each past check, oldest first, covering at most one retention period. */
  readonly #samples: Revision[] = [];
  /** When `periodic` mode may compact next. */
  #dueMs = 0;
  #lastProposal: Readonly<{ revision: Revision; atMs: number }> | undefined;
  #timer: Timer | undefined;

  constructor(dependencies: AutoCompactionDependencies, ports: Readonly<{ clock: Clock; logger: Logger }>) {
    this.#dependencies = dependencies;
    this.#options = dependencies.live.autoCompaction;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
  }

  start(): void {
    const options = this.#options;
    if (options.mode === "off") return;
    if (options.mode === "revision")
      return this.#every(revisionCheckMs, () => this.#compactByRevision(options.retention));
    const { retentionMs } = options;
    const sampleMs = Math.min(retentionMs, hourMs) / samplesPerPeriod;
    const samplesMax = Math.floor(retentionMs / sampleMs);
    this.#dueMs = this.#clock.monotonicMs() + retentionMs;
    this.#sample(samplesMax);
    this.#every(sampleMs, () => {
      this.#compactPeriodic(retentionMs, sampleMs);
      this.#sample(samplesMax);
    });
  }

  /**
   * Starts again if the cluster's settings have changed. As after a restart, `periodic` mode first waits for one
   * retention period. Call it only while this member has applied an entry of the current term.
   */
  followSettings(): void {
    const options = this.#dependencies.live.autoCompaction;
    if (options === this.#options) return;
    const isSame = JSON.stringify(options) === JSON.stringify(this.#options);
    this.#options = options;
    if (isSame) return;
    this.stop();
    this.#samples.length = 0;
    this.#lastProposal = undefined;
    this.start();
    if (options.mode === "revision") this.#compactByRevision(options.retention);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** The compacted revision, or 0 before the first compaction. */
  get #compacted(): number {
    return this.#dependencies.state.mvcc.compactedRevision ?? 0;
  }

  #every(delayMs: number, run: () => void): void {
    this.#timer = this.#clock.after(delayMs, () => {
      this.#every(delayMs, run);
      run();
    });
  }

  #sample(samplesMax: number): void {
    this.#samples.push(this.#dependencies.state.mvcc.revision);
    if (this.#samples.length > samplesMax) this.#samples.shift();
  }

  #compactPeriodic(retentionMs: number, sampleMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    const isDone = this.#reportLastProposal({ "compact-period": `${retentionMs / 1000}s` });
    if (isDone) this.#dueMs = (this.#lastProposal?.atMs ?? nowMs) + Math.min(retentionMs, hourMs);
    this.#lastProposal = undefined;
    // Timers fire late, so the checks drift. Compacting up to half a sampling interval early compensates for that.
    if (nowMs + sampleMs / 2 < this.#dueMs) return;
    this.#compact(this.#samples[0] as Revision, { "compact-period": `${retentionMs / 1000}s` });
  }

  #compactByRevision(retention: number): void {
    this.#reportLastProposal({ "revision-compaction-retention": retention });
    this.#lastProposal = undefined;
    this.#compact((this.#dependencies.state.mvcc.revision - retention) as Revision, {
      "revision-compaction-retention": retention,
    });
  }

  #compact(revision: Revision, fields: Readonly<Record<string, unknown>>): void {
    if (revision <= this.#compacted || !this.#dependencies.leadership.isLeader) return;
    this.#logger.info(`starting auto ${this.#options.mode} compaction`, { revision, ...fields });
    this.#lastProposal = { revision, atMs: this.#clock.monotonicMs() };
    const request = CompactionRequest.encode({ revision: BigInt(revision) });
    this.#dependencies.proposals.proposeInternal(EntryField.compaction, request);
  }

  /** Logs the outcome of the last proposal. @returns true if that revision has been compacted, by any member. */
  #reportLastProposal(fields: Readonly<Record<string, unknown>>): boolean {
    if (this.#lastProposal === undefined) return false;
    const { revision } = this.#lastProposal;
    const isDone = this.#compacted >= revision;
    const { mode } = this.#options;
    if (isDone) this.#logger.info(`completed auto ${mode} compaction`, { revision, ...fields });
    else this.#logger.warn(`failed auto ${mode} compaction`, { revision, ...fields });
    return isDone;
  }
}
