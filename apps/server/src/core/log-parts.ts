import { Applier } from "./apply/applier.js";
import type { FeatureSet } from "./contract/feature-set.js";
import type { Features } from "./contract/feature.js";
import { Driver } from "./driver.js";
import type { Kernel } from "./kernel.js";
import { Milestones } from "./milestones.js";
import { Peers } from "./peers/peers.js";
import { DeferredProposals } from "./propose/deferred-proposals.js";
import { LeaderPermissions } from "./propose/leader-permissions.js";
import type { RequestParts } from "./request-parts.js";
import { CatchUp } from "./snapshot/catch-up.js";
import { CompactedLog } from "./snapshot/compacted-log.js";
import { InstallSnapshot } from "./snapshot/install-snapshot.js";
import { LogCompaction } from "./snapshot/log-compaction.js";
import { SnapshotReceiver } from "./snapshot/snapshot-receiver.js";
import { SnapshotSender } from "./snapshot/snapshot-sender.js";

export type LogParts = Readonly<{
  snapshotSender: SnapshotSender;
  snapshotReceiver: SnapshotReceiver;
  catchUp: CatchUp;
  logCompaction: LogCompaction;
  installSnapshot: InstallSnapshot;
  peers: Peers;
  milestones: Milestones;
  applier: Applier;
  driver: Driver;
}>;

/** Builds the components that replicate and apply the log. The driver comes last, because it starts to step inputs. */
export function openLogParts(kernel: Kernel, served: RequestParts, roles: Features, features: FeatureSet): LogParts {
  const { state, raft, log, wal, hub, ids, markedIndex, options, ports, inbox, progress, requests, spans } = kernel;
  const { stages, report, gate, leadership, leaderLease, voteDelay, stall, heartbeats } = kernel;
  const { proposals, forwarded, questions, publishMember, leaseExpiry, availability, claims, changeMembers } = kernel;
  const { responses, logins, spaceAlarm, watches, leaveCluster, clusterVersion } = served;
  const { origins, logGuard, changes } = roles;

  const compacted = new CompactedLog(kernel, { runBytes: options.memory?.logTailBytes }, ports);
  const snapshotSender = new SnapshotSender(
    { state, copies: kernel.copies, log: compacted, raft, inbox, delivered: (to) => logGuard.snapshotDelivered(to) },
    ports,
  );
  const snapshotReceiver = new SnapshotReceiver({ state, progress, inbox, pacing: kernel.pacing }, options, ports);
  const catchUp = new CatchUp({ state, raft, log, inbox, compacted, snapshotSender }, options.raft, ports);
  raft.useCompactedEntries(catchUp);
  const logCompaction = new LogCompaction(
    { state, wal, log, raft, markedIndex, compacted, catchUp, origins },
    options.raft,
    ports,
    options.memory,
  );
  const peers = new Peers(
    {
      state,
      raft,
      inbox,
      proposals,
      questions,
      origins,
      capabilities: kernel.capabilities,
      spans,
      heartbeats,
      forwarded,
      links: availability,
      snapshotSender,
      snapshotReceiver,
    },
    ports,
  );

  const milestones = new Milestones(
    {
      raft,
      inbox,
      progress,
      spans,
      leaderWaits: kernel.leaderWaits,
      gate,
      leadership,
      leaderLease,
      availability,
      claims,
      heartbeats,
      report,
      proposals,
      writes: served.writes,
      forwarded,
      leaseExpiry,
      leaseMemory: kernel.leaseMemory,
      publishMember,
      clusterVersion,
      logCompaction,
      catchUp,
      features,
    },
    options.raft,
  );
  const applier = new Applier(
    {
      state,
      raft,
      log,
      ids,
      progress,
      requests,
      responses,
      scheduler: kernel.scheduler,
      flows: kernel.flows,
      leaseKeys: served.leaseKeys,
      writes: served.writes,
      proposals,
      forwarded,
      spans,
      stages,
      changes,
      watches,
      spaceAlarm,
      logins,
      availability,
      claims,
      peers,
      changeMembers,
      leaveCluster,
      logGuard,
      milestones,
    },
    options,
    ports,
  );
  const installSnapshot = new InstallSnapshot(
    { state, progress, hub, applier, watches, peers, logCompaction, snapshotReceiver, milestones },
    options,
    ports,
  );
  const driver = new Driver(
    {
      inbox,
      raft,
      log,
      wal,
      progress,
      spans,
      stages,
      gate,
      leaderLease,
      voteDelay,
      forwarded,
      availability,
      claims,
      permissions: new LeaderPermissions({ raft, log }),
      deferred: new DeferredProposals(options.memory?.deferredBytes),
      stall,
      proposals,
      peers,
      applier,
      installSnapshot,
      logCompaction,
      milestones,
    },
    ports,
  );

  return {
    snapshotSender,
    snapshotReceiver,
    catchUp,
    logCompaction,
    installSnapshot,
    peers,
    milestones,
    applier,
    driver,
  };
}
