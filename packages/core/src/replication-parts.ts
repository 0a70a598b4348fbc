import { Applier } from "./apply/applier.js";
import type { FeatureSet } from "./contract/feature-set.js";
import type { Features } from "./contract/feature.js";
import { Driver } from "./driver.js";
import type { Core } from "./core.js";
import { RaftHooks } from "./raft-hooks.js";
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

export type ReplicationParts = Readonly<{
  snapshotSender: SnapshotSender;
  snapshotReceiver: SnapshotReceiver;
  catchUp: CatchUp;
  logCompaction: LogCompaction;
  installSnapshot: InstallSnapshot;
  peers: Peers;
  hooks: RaftHooks;
  applier: Applier;
  driver: Driver;
}>;

/** Builds the components that replicate and apply the log. The driver comes last, because it starts to step inputs. */
export function openReplicationParts(
  core: Core,
  requestParts: RequestParts,
  featureRoles: Features,
  features: FeatureSet,
): ReplicationParts {
  const {
    state,
    raft,
    log,
    wal,
    watchHub,
    requestIds,
    snapshotRecordIndex,
    options,
    ports,
    inputQueue,
    progress,
    requests,
    spans,
  } = core;
  const { stages, apiStateReporter, readIndexQueue, leadership, leaderLease, voteDelay, stall, heartbeats } = core;
  const { proposals, forwarded, peerRequests, publishMember, leaseExpiry, availability, witness, changeMembers } = core;
  const { responses, logins, spaceAlarm, watches, leaveCluster, clusterVersion } = requestParts;
  // `origins` checks that peers' data comes from the same bootstrap or restore, `logGuard` keeps the log safe for etcd
  // members during a migration, and `changes` records the client and time of each revision.
  const { origins, logGuard, writeGuard, changes } = featureRoles;

  const compacted = new CompactedLog(core, { batchBytes: options.memory?.logTailBytes }, ports);
  const snapshotSender = new SnapshotSender(
    {
      state,
      copies: core.storeInternals,
      log: compacted,
      raft,
      inputQueue,
      delivered: (to) => logGuard.snapshotDelivered(to),
    },
    ports,
  );
  const snapshotReceiver = new SnapshotReceiver({ state, progress, inputQueue, pacing: core.pacing }, options, ports);
  const catchUp = new CatchUp({ state, raft, log, inputQueue, compacted, snapshotSender }, options.raft, ports);
  raft.useCompactedEntries(catchUp);
  const logCompaction = new LogCompaction(
    { state, wal, log, raft, snapshotRecordIndex, compacted, catchUp, origins },
    options.raft,
    ports,
    options.memory,
  );
  const peers = new Peers(
    {
      state,
      raft,
      inputQueue,
      proposals,
      peerRequests,
      origins,
      capabilities: core.capabilities,
      spans,
      heartbeats,
      forwarded,
      links: availability,
      snapshotSender,
      snapshotReceiver,
    },
    ports,
  );

  const hooks = new RaftHooks(
    {
      raft,
      inputQueue,
      progress,
      spans,
      electionWaitTracer: core.electionWaitTracer,
      requestWaits: core.requests.waits,
      readIndexQueue,
      leadership,
      leaderLease,
      availability,
      witness,
      heartbeats,
      apiStateReporter,
      proposals,
      writes: requestParts.writes,
      forwarded,
      leaseExpiry,
      leaseMemory: core.leaseMemory,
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
      ids: requestIds,
      progress,
      requests,
      responses,
      scheduler: core.scheduler,
      flows: core.flows,
      requesters: core.requesters,
      live: core.live,
      leaseKeys: requestParts.leaseKeys,
      writes: requestParts.writes,
      proposals,
      forwarded,
      spans,
      stages,
      changes,
      watches,
      spaceAlarm,
      logins,
      availability,
      witness,
      peers,
      changeMembers,
      leaveCluster,
      logGuard,
      writeGuard,
      hooks,
    },
    options,
    ports,
  );
  const installSnapshot = new InstallSnapshot(
    { state, progress, watchHub, applier, watches, peers, logCompaction, snapshotReceiver, hooks },
    options,
    ports,
  );
  const driver = new Driver(
    {
      inputQueue,
      raft,
      log,
      wal,
      progress,
      spans,
      stages,
      readIndexQueue,
      leaderLease,
      voteDelay,
      forwarded,
      availability,
      witness,
      permissions: new LeaderPermissions({ raft, log }),
      deferred: new DeferredProposals(options.memory?.deferredBytes),
      stall,
      proposals,
      peers,
      applier,
      installSnapshot,
      logCompaction,
      hooks,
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
    hooks,
    applier,
    driver,
  };
}
