import type { Clock, LeaseId, Logger, LogIndex } from "@quorate/common";
import { type LeaseEntry, LeaseExpiry, type LeaseLog } from "@quorate/lease";
import { LeaseWork } from "@quorate/proto/internal";
import type { Entry, MemoryLog, RaftNode } from "@quorate/raft";
import { EntryField, type MemberState, viewEntry } from "@quorate/state-machine";
import type { Turn } from "../contract/process-ports.js";
import { type CoreObserver, type CoreOptions, electionTimeoutMs } from "../contract/core-options.js";
import type { ApplyProgress } from "../contract/apply-progress.js";
import type { LeaderLease } from "../lead/leader-lease.js";
import type { Proposals } from "../propose/proposals.js";
import { describeExpiry } from "../tracing/internal-operations.js";
import { etcdLeaseEntries } from "./etcd-lease-entries.js";
import { UnappliedRevocations } from "./unapplied-revocations.js";

/**
 * The shortest interval between a lease's checkpoints. After a crash of the leader, a lease regains the time since its
 * last one.
 */
export const checkpointIntervalMinSeconds = 5;

type Dependencies = Readonly<{
  state: MemberState;
  raft: RaftNode;
  log: MemoryLog;
  progress: ApplyProgress;
  proposals: Proposals;
  leaderLease: LeaderLease;
  /** Selects the leases whose keys can be deleted with the free space on the disk. */
  deletions: Readonly<{ leasesThatFit(leases: readonly LeaseId[]): readonly LeaseId[] }>;
}>;
type Ports = Readonly<{ clock: Clock; turn: Turn; logger: Logger; observe: Pick<CoreObserver, "leasesExpired"> }>;

/** Connects the lease package, which decides about expiry and renewals, to this member's Raft log. */
export function openLeaseExpiry(
  dependencies: Dependencies,
  options: Pick<CoreOptions, "raft" | "limits">,
  ports: Ports,
): LeaseExpiry {
  return new LeaseExpiry(
    dependencies.state.lessor,
    { electionTimeoutMs: electionTimeoutMs(options.raft), requestTimeoutMs: options.limits.requestTimeoutMs },
    { log: new RaftLeaseLog(dependencies, ports), clock: ports.clock, defer: ports.turn },
  );
}

/** Notifies `expiry` of its proposals among these committed entries. */
export function reportCommitted(expiry: LeaseExpiry, entries: readonly Entry[], term: number): void {
  for (const entry of entries) {
    if (!expiry.hasUncommitted) return;
    if (entry.kind !== "normal" || entry.term !== term || entry.data.length === 0) continue;
    const { field, serial } = viewEntry(entry.data);
    // `leaseWork` is Quorate's own entry, which carries many expirations and checkpoints at once.
    if (field === EntryField.leaseWork) expiry.committed(serial, entry.index);
  }
}

class RaftLeaseLog implements LeaseLog {
  readonly #dependencies: Dependencies;
  readonly #ports: Ports;
  readonly #revocations: UnappliedRevocations;

  constructor(dependencies: Dependencies, ports: Ports) {
    this.#dependencies = dependencies;
    this.#ports = ports;
    this.#revocations = new UnappliedRevocations(dependencies);
  }

  applied(): ApplyProgress["applied"] {
    return this.#dependencies.progress.applied;
  }

  /** The highest index that another member may already treat as committed, which can be ahead of this leader's own. */
  commitIndex(): LogIndex {
    return this.#dependencies.raft.furthestCommit;
  }

  /** The end of the log, including all proposals so far. Undefined while some proposals are held back. */
  lastIndex(): LogIndex | undefined {
    const { proposals, raft } = this.#dependencies;
    proposals.flush();
    return proposals.isHolding ? undefined : raft.status().lastIndex;
  }

  confirmLeadership(done: (isConfirmed: boolean) => void): void {
    this.#dependencies.leaderLease.confirm(done);
  }

  hasLeaderLease(): boolean {
    return this.#dependencies.leaderLease.isValid();
  }

  /** Whether an entry that is not applied yet may grant or revoke this lease. */
  mayGrantOrRevoke(id: LeaseId): boolean {
    return this.#revocations.has(id);
  }

  isOnlyVoter(): boolean {
    return this.#dependencies.raft.singleVoterReadIndex !== undefined;
  }

  /**
   * While the cluster migrates from etcd, an etcd member may become the leader, and it may never clear a checkpoint.
   */
  acceptsCheckpoints(): boolean {
    return this.#dependencies.state.compatibility.mayBatchLeaseWork;
  }

  /** A revocation that does not fit on the disk would block the member until space is added. */
  revocable(overdue: readonly LeaseId[]): readonly LeaseId[] {
    const fitting = this.#dependencies.deletions.leasesThatFit(overdue);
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
    const { state, raft, proposals } = this.#dependencies;
    const attributes = { "lease.count": expired.length };
    if (expired.length > 0) {
      this.#ports.logger.debug("leases expired", attributes);
      this.#ports.observe.leasesExpired(expired.length);
    }
    if (!state.compatibility.mayBatchLeaseWork) {
      proposals.appendAsLeader(raft, (ids) => etcdLeaseEntries({ expired, cleared: checkpoints }, ids));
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
    const grants = state.leaseSpans?.grantsOf(expired) ?? [];
    const operation = expired.length > 0 ? describeExpiry(expired.length, grants) : undefined;
    return proposals.proposeInternal(EntryField.leaseWork, work, operation).serial;
  }
}
