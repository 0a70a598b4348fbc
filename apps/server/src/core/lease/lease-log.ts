import type { Clock, LeaseId, Logger, LogIndex } from "@quorate/common";
import { type LeaseEntry, LeaseExpiry, type LeaseLog } from "@quorate/lease";
import { LeaseWork } from "@quorate/proto";
import type { Entry, MemoryLog, RaftNode } from "@quorate/raft";
import { EntryField, type MemberState, viewEntry } from "@quorate/state-machine";
import type { Turn } from "../../ports/turn.js";
import { type CoreObserver, type CoreOptions, electionTimeoutMs } from "../contract/core-options.js";
import type { Progress } from "../contract/progress.js";
import type { LeaderLease } from "../lead/leader-lease.js";
import type { Proposals } from "../propose/proposals.js";
import type { ProposalSpans } from "../tracing/proposal-spans.js";
import { singleLeaseEntries } from "./single-lease-entries.js";
import { UnappliedRevocations } from "./unapplied-revocations.js";

/**
 * The shortest interval between a lease's checkpoints. After a crash of the leader, a lease regains the time since its
 * last one.
 */
export const checkpointIntervalMinSeconds = 5;

type Parts = Readonly<{
  state: MemberState;
  raft: RaftNode;
  log: MemoryLog;
  progress: Progress;
  proposals: Proposals;
  spans: ProposalSpans;
  leaderLease: LeaderLease;
  deletions: Readonly<{ leasesThatFit(leases: readonly LeaseId[]): readonly LeaseId[] }>;
}>;
type Ports = Readonly<{ clock: Clock; turn: Turn; logger: Logger; observe: Pick<CoreObserver, "leasesExpired"> }>;

/** Connects the lease package, which decides about expiry and renewals, to this member's Raft log. */
export function openLeaseExpiry(
  parts: Parts,
  options: Pick<CoreOptions, "raft" | "limits">,
  ports: Ports,
): LeaseExpiry {
  return new LeaseExpiry(
    parts.state.lessor,
    { electionTimeoutMs: electionTimeoutMs(options.raft), requestTimeoutMs: options.limits.requestTimeoutMs },
    { log: new RaftLeaseLog(parts, ports), clock: ports.clock, defer: ports.turn },
  );
}

/** Notifies `expiry` of its proposals among these committed entries. */
export function reportCommitted(expiry: LeaseExpiry, entries: readonly Entry[], term: number): void {
  for (const entry of entries) {
    if (!expiry.hasUncommitted) return;
    if (entry.kind !== "normal" || entry.term !== term || entry.data.length === 0) continue;
    const { field, serial } = viewEntry(entry.data);
    if (field === EntryField.leaseWork) expiry.committed(serial, entry.index);
  }
}

class RaftLeaseLog implements LeaseLog {
  readonly #parts: Parts;
  readonly #ports: Ports;
  readonly #spans: ProposalSpans;
  readonly #revocations: UnappliedRevocations;

  constructor(parts: Parts, ports: Ports) {
    this.#parts = parts;
    this.#ports = ports;
    this.#spans = parts.spans;
    this.#revocations = new UnappliedRevocations(parts);
  }

  applied(): Progress["applied"] {
    return this.#parts.progress.applied;
  }

  commitIndex(): LogIndex {
    return this.#parts.raft.furthestCommit;
  }

  lastIndex(): LogIndex | undefined {
    const { proposals, raft } = this.#parts;
    proposals.flush();
    return proposals.isHolding ? undefined : raft.status().lastIndex;
  }

  confirmLeadership(done: (isConfirmed: boolean) => void): void {
    this.#parts.leaderLease.confirm(done);
  }

  hasLeaderLease(): boolean {
    return this.#parts.leaderLease.check();
  }

  mayGrantOrRevoke(id: LeaseId): boolean {
    return this.#revocations.has(id);
  }

  isOnlyVoter(): boolean {
    return this.#parts.raft.singleVoterReadIndex !== undefined;
  }

  /** During a migration an etcd member may become the leader, and it may never clear a checkpoint. */
  acceptsCheckpoints(): boolean {
    return this.#parts.state.compatibility.mayBatchLeaseWork;
  }

  /** A revocation that does not fit on the disk would block the member until space is added. */
  revocable(overdue: readonly LeaseId[]): readonly LeaseId[] {
    const fitting = this.#parts.deletions.leasesThatFit(overdue);
    if (fitting.length === overdue.length) return fitting;
    const fits = new Set(fitting);
    this.#ports.logger.warn(
      "not enough free disk space to expire a lease; delete its keys in parts, or add disk space",
      {
        "lease.id": BigInt.asUintN(64, overdue.find((id) => !fits.has(id)) as LeaseId).toString(16),
        "lease.count": overdue.length - fitting.length,
      },
    );
    return fitting;
  }

  propose({ expired, checkpoints, term, appliedIndex }: LeaseEntry): number | undefined {
    const { state, raft, proposals } = this.#parts;
    const attributes = { "lease.count": expired.length };
    if (expired.length > 0) {
      this.#ports.logger.debug("leases expired", attributes);
      this.#ports.observe.leasesExpired(expired.length);
    }
    if (!state.compatibility.mayBatchLeaseWork) {
      proposals.appendAsLeader(raft, (ids) => singleLeaseEntries({ expired, cleared: checkpoints }, ids));
      return undefined;
    }
    const work = LeaseWork.encode({
      expired: [...expired],
      checkpoints: checkpoints.map(({ id, remainingTtlSeconds }) => ({
        ID: id,
        remainingTTL: BigInt(remainingTtlSeconds),
      })),
      term: BigInt(term),
      seenIndex: BigInt(appliedIndex),
    });
    const span = expired.length > 0 ? this.#spans.start("core.lease-expiry", attributes) : undefined;
    return proposals.proposeOwn(EntryField.leaseWork, work, span).serial;
  }
}
