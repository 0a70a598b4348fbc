import type { LeaseId, LogIndex, Term } from "@quorate/common";
import { expect } from "vitest";
import { type LeaseEntry, LeaseExpiry, type LeaseLog, Lessor } from "../src/index.js";
import { entry } from "./build.js";

const electionTimeoutMs = 1000;
const stepMs = 100;

/** `hasShortcuts`: the log has the optional methods, and reports commits. */
type Options = Readonly<{ hasShortcuts: boolean; checkpointIntervalSeconds: number }>;
type Command = { grant: LeaseId; ttlSeconds: number } | { revoke: LeaseId } | { work: LeaseEntry } | { empty: true };
type Entry = Readonly<{ term: Term; command: Command; proposalId?: number }>;

/** One member. It believes that it leads until `learn` tells it otherwise, however long ago it was replaced. */
export class Member {
  readonly lessor: Lessor;
  readonly expiry: LeaseExpiry;
  readonly timers = new Set<{ dueMs: number; run: () => void }>();
  /** `isLeader`: whether it led when it asked. The quorum's response may arrive long after that has changed. */
  confirmations: { isLeader: boolean; done: (isConfirmed: boolean) => void }[] = [];
  applied = { index: entry(0), term: 0 as Term };
  /** The commit index as of when it last led. */
  committed = entry(0);
  term = 0 as Term;
  isLeader = false;
  isStalled = false;

  constructor(cluster: Cluster, { hasShortcuts, checkpointIntervalSeconds }: Options) {
    this.lessor = new Lessor({ checkpointIntervalSeconds, spreadFrom: 3, spreadPerSecond: 2, retryMs: 1500 });
    const log: LeaseLog = {
      applied: () => this.applied,
      commitIndex: () => this.committed,
      lastIndex: () => entry(cluster.log.length),
      confirmLeadership: (done) => this.confirmations.push({ isLeader: cluster.leader === this, done }),
      propose: (work) => {
        const proposalId = cluster.propose({ work });
        return hasShortcuts ? proposalId : undefined;
      },
      ...(hasShortcuts && {
        hasLeaderLease: () => cluster.leader === this,
        mayGrantOrRevoke: (id: LeaseId) =>
          cluster.log
            .slice(this.applied.index, this.committed)
            .some(({ command }) => Object.values(command).includes(id)),
      }),
    };
    const after = (delayMs: number, run: () => void) => {
      const timer = { dueMs: cluster.nowMs + delayMs, run };
      this.timers.add(timer);
      return { cancel: () => this.timers.delete(timer) };
    };
    const clock = { monotonicMs: () => cluster.nowMs, after };
    this.expiry = new LeaseExpiry(this.lessor, { electionTimeoutMs }, { log, clock });
  }

  respond(count: number): void {
    for (const { isLeader, done } of this.confirmations.splice(0, count)) done(isLeader);
  }
}

/**
 * Three members and a log that is not Raft's. Proposals may be dropped, those of a deposed leader reach the log
 * through the new one, and an election may lose what is not committed. Every acknowledged renewal is recorded, and
 * is compared with the time at which the lease's expiry is committed.
 */
export class Cluster {
  readonly log: Entry[] = [];
  readonly members: readonly Member[];
  /** The leases as of the commit index, and until when each has been promised. */
  readonly #committedLeases = new Lessor();
  readonly #promisedUntilMs = new Map<LeaseId, number>();
  readonly counts = { renewals: 0, expiries: 0, unanswered: 0 };
  nowMs = 0;
  term = 0 as Term;
  committed = entry(0);
  leader: Member;
  dropsNext = 0;
  #proposalCount = 0;
  /** When each ID was last granted, revoked or expired. */
  readonly #changedAt = new Map<LeaseId, LogIndex>();

  constructor(options: Options) {
    this.members = [0, 1, 2].map(() => new Member(this, options));
    this.leader = this.members[0] as Member;
    this.elect(this.leader, 0);
  }

  propose(command: Command): number {
    const proposalId = ++this.#proposalCount;
    if (this.dropsNext > 0) this.dropsNext -= 1;
    else this.log.push({ term: this.term, command, proposalId });
    return proposalId;
  }

  elect(member: Member, keptEntries: number): void {
    this.log.length = Math.min(this.log.length, this.committed + keptEntries);
    this.term = (this.term + 1) as Term;
    this.leader = member;
    member.committed = this.committed;
    this.log.push({ term: this.term, command: { empty: true } });
    this.learn(member);
  }

  learn(member: Member): void {
    [member.term, member.isLeader] = [this.term, member === this.leader];
    if (member.isLeader) member.expiry.lead(member.term);
    else member.expiry.follow();
  }

  commit(count: number): void {
    for (const { term, command, proposalId } of this.log.slice(this.committed, this.committed + count)) {
      this.committed = entry(this.committed + 1);
      this.leader.committed = this.committed;
      const before = new Set(this.#committedLeases.list());
      this.#execute(this.#committedLeases, command, this.committed, term);
      const after = new Set(this.#committedLeases.list());
      for (const id of [...before, ...after].filter((one) => before.has(one) !== after.has(one))) {
        if ("work" in command) {
          expect(this.nowMs, "the time of an expiry").toBeGreaterThanOrEqual(this.#promisedUntilMs.get(id) ?? 0);
          this.counts.expiries += 1;
        }
        this.#changedAt.set(id, this.committed);
        this.#promisedUntilMs.set(id, "grant" in command ? this.nowMs + command.ttlSeconds * 1000 : 0);
      }
      if (term === this.term && proposalId !== undefined) this.leader.expiry.committed(proposalId, this.committed);
    }
  }

  apply(member: Member, count: number): void {
    if (member.isStalled) return;
    for (const { term, command } of this.log.slice(member.applied.index, this.committed).slice(0, count)) {
      member.applied = { index: entry(member.applied.index + 1), term };
      this.#execute(member.lessor, command, member.applied.index, term);
    }
    if (member.isLeader) member.expiry.lead(member.term);
    member.expiry.applied();
  }

  renew(member: Member, id: LeaseId): void {
    const { nowMs, committed } = this;
    const existed = this.#committedLeases.has(id);
    const done = (ttlSeconds: number | undefined): void => {
      this.counts.unanswered -= 1;
      if (ttlSeconds === undefined) return;
      const changedAt = this.#changedAt.get(id) ?? 0;
      if (changedAt > committed) return this.#checkConcurrent(id, changedAt, nowMs + ttlSeconds * 1000);
      expect(ttlSeconds > 0, "whether the renewal found the lease").toBe(existed);
      this.#promisedUntilMs.set(id, Math.max(this.#promisedUntilMs.get(id) ?? 0, nowMs + ttlSeconds * 1000));
      if (existed) this.counts.renewals += 1;
    };
    this.counts.unanswered += 1;
    const ttlSeconds = member.expiry.renewNow(id);
    if (ttlSeconds === undefined) member.expiry.renew(id, done);
    else done(ttlSeconds);
  }

  /** Lets time pass. The timers of a paused member run only afterwards. */
  wait(ms: number, paused?: Member): void {
    for (let leftMs = ms; leftMs > 0; leftMs -= stepMs) {
      this.nowMs += Math.min(leftMs, stepMs);
      for (const { timers } of this.members.filter((member) => member !== paused)) {
        for (const timer of [...timers]) if (timer.dueMs <= this.nowMs && timers.delete(timer)) timer.run();
      }
    }
  }

  stall(member: Member, isStalled: boolean): void {
    member.isStalled = isStalled;
    member.expiry.stallChanged({ isStalled });
  }

  /** The lease was granted, revoked or expired during the renewal. Only an expiry can break its promise. */
  #checkConcurrent(id: LeaseId, changedAt: number, untilMs: number): void {
    if (this.#committedLeases.has(id) || !("work" in (this.log[changedAt - 1] as Entry).command)) return;
    expect(this.nowMs, "the time of a renewal that an expiry has overtaken").toBeGreaterThanOrEqual(untilMs);
  }

  #execute(lessor: Lessor, command: Command, index: LogIndex, term: Term): void {
    if ("grant" in command && !lessor.has(command.grant))
      lessor.grant({ id: command.grant, ttlSeconds: command.ttlSeconds, grantedAt: index }, this.nowMs);
    if ("revoke" in command && lessor.has(command.revoke)) lessor.revoke(command.revoke);
    if (!("work" in command)) return;
    const { expired, checkpoints } = lessor.validWork(command.work, term);
    for (const id of expired) lessor.revoke(id);
    for (const { id, remainingTtlSeconds } of checkpoints) lessor.checkpoint(id, remainingTtlSeconds);
  }
}
