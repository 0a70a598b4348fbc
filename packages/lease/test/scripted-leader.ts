import type { LeaseId, LogIndex, Term } from "@quorate/common";
import { SimulatedClock } from "@quorate/testkit";
import { type LeaseEntry, LeaseExpiry, type LeaseLog, Lessor, type LessorOptions } from "../src/index.js";
import { entry, leaseId } from "./build.js";

export const electionTimeoutMs = 1000;

type Settings = Readonly<{
  electionTimeoutMs?: number;
  lessor?: Partial<LessorOptions>;
  log?: Partial<LeaseLog>;
  defer?: (run: () => void) => void;
}>;

/** The leader of term 1. The test decides when its leadership is confirmed, and what becomes of its proposals. */
export class ScriptedLeader {
  readonly clock = new SimulatedClock();
  readonly lessor: Lessor;
  readonly expiry: LeaseExpiry;
  /** Proposals that have been neither applied nor dropped. */
  readonly proposals: (LeaseEntry & { proposalId: number })[] = [];
  applied = { index: entry(1), term: 1 as Term };
  commitIndex = entry(1);
  confirm: LeaseLog["confirmLeadership"] = (done) => done(true);
  #pausedMs = 0;
  #proposalCount = 0;

  constructor(settings: Settings = {}) {
    const log: LeaseLog = {
      applied: () => this.applied,
      commitIndex: () => this.commitIndex,
      lastIndex: () => (this.applied.index + this.proposals.length) as LogIndex,
      confirmLeadership: (done) => this.confirm(done),
      propose: (proposed) => {
        this.proposals.push({ ...proposed, proposalId: ++this.#proposalCount });
        return this.#proposalCount;
      },
      ...settings.log,
    };
    const clock = { monotonicMs: () => this.nowMs, after: this.clock.after.bind(this.clock) };
    this.lessor = new Lessor({ checkpointIntervalSeconds: 5, ...settings.lessor });
    this.expiry = new LeaseExpiry(
      this.lessor,
      { electionTimeoutMs: settings.electionTimeoutMs ?? electionTimeoutMs },
      { log, clock, defer: settings.defer },
    );
    this.expiry.lead(this.applied.term);
  }

  get nowMs(): number {
    return this.clock.monotonicMs() + this.#pausedMs;
  }

  /** The leases that the open proposals expire. */
  get expired(): LeaseId[] {
    return this.proposals.flatMap(({ expired }) => expired);
  }

  /** The remaining TTLs in the open proposals. */
  get checkpoints(): number[] {
    return this.proposals.flatMap(({ checkpoints }) => checkpoints.map((one) => one.remainingTtlSeconds));
  }

  /** Time passes in which no timer runs. */
  pause(ms: number): void {
    this.#pausedMs += ms;
  }

  grant(id: number, ttlSeconds: number): void {
    this.apply((grantedAt) => this.lessor.grant({ id: leaseId(id), ttlSeconds, grantedAt }, this.nowMs));
  }

  /** @returns the responses, which are added as they come. */
  renew(id: number): (number | undefined)[] {
    const responses: (number | undefined)[] = [];
    this.expiry.renew(leaseId(id), (ttlSeconds) => responses.push(ttlSeconds));
    return responses;
  }

  /** Commits and applies one entry. */
  apply(effect: (index: LogIndex) => void = () => {}, term = this.applied.term): void {
    const index = entry(this.applied.index + 1);
    effect(index);
    this.applied = { index, term };
    this.commitIndex = entry(Math.max(index, this.commitIndex));
    this.expiry.applied();
  }

  applyProposals(): void {
    for (const proposal of this.proposals.splice(0)) {
      this.apply(() => {
        const { expired, checkpoints } = this.lessor.validWork(proposal, this.applied.term);
        for (const id of expired) this.lessor.revoke(id);
        for (const { id, remainingTtlSeconds } of checkpoints) this.lessor.checkpoint(id, remainingTtlSeconds);
      });
    }
  }

  /** Commits the open proposals without applying them. */
  commitProposals(): void {
    for (const [at, { proposalId }] of this.proposals.entries()) {
      this.commitIndex = entry(this.applied.index + at + 1);
      this.expiry.committed(proposalId, this.commitIndex);
    }
  }
}
