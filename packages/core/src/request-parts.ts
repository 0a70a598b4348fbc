import { Access } from "./access/access.js";
import { Admission } from "./access/admission.js";
import type { CoreLink } from "./contract/core-link.js";
import { schedulingOf } from "./contract/core-options.js";
import type { FeatureSet } from "./contract/feature-set.js";
import type { Core } from "./core.js";
import { LeaseForwarding } from "./lease/lease-forwarding.js";
import { LeaseKeyLists } from "./lease/lease-key-lists.js";
import { LeaseRequests } from "./lease/lease-requests.js";
import { ClusterVersion } from "./members/cluster-version.js";
import { Downgrade } from "./members/downgrade.js";
import { LeaveCluster } from "./members/leave-cluster.js";
import { PromoteLearner } from "./members/promote-learner.js";
import { AdminCheck } from "./peers/admin-check.js";
import { Logins } from "./propose/logins.js";
import { SpaceAlarm } from "./propose/space-alarm.js";
import { WriteQueue, type WriteRequest } from "./propose/write-queue.js";
import { Reads } from "./read/reads.js";
import { ResponsePacer } from "./respond/pacer.js";
import { ResponseMemory } from "./respond/response-memory.js";
import type { ResponseDependencies } from "./respond/responses.js";
import { WatchStreams } from "./watch/watch-streams.js";

export type RequestParts = Readonly<{
  /** The memory accounting and the scheduling that large responses share. */
  responses: ResponseDependencies;
  /** Checks the permissions of each request before it is routed. */
  admission: Admission;
  /** Has the leader confirm the permission for an administrative RPC. */
  adminCheck: AdminCheck;
  logins: Logins;
  spaceAlarm: SpaceAlarm;
  leaseForwarding: LeaseForwarding;
  leaseKeys: LeaseKeyLists;
  leaseRequests: LeaseRequests;
  watches: WatchStreams;
  reads: Reads;
  writes: WriteQueue;
  promoteLearner: PromoteLearner;
  leaveCluster: LeaveCluster;
  clusterVersion: ClusterVersion;
  downgrade: Downgrade;
}>;

/** Builds the components that handle client requests. @param link receives the requests that resume after a wait. */
export function openRequestParts(
  core: Core,
  features: FeatureSet,
  link: CoreLink & { propose(request: WriteRequest): boolean },
): RequestParts {
  const {
    state,
    raft,
    log,
    watchHub,
    requestIds,
    options,
    ports,
    emit,
    progress,
    requests,
    headers,
    readSpans,
    stages,
  } = core;
  const { readIndexQueue, leadership, proposals, forwarded, peerRequests, leaseExpiry } = core;
  const { scheduler, flows, queueWaits, changeMembers, requesters } = core;
  const { member } = state;

  const memory = new ResponseMemory(options, ports);
  const pacer = new ResponsePacer({ memory, scheduler, mvcc: state.mvcc, waits: requests.waits }, ports);
  const responses = { requests, memory, pacer };
  const access = new Access(state, (path) => features.routeOf(path).permission);
  const admission = new Admission(
    { access, readIndexQueue, features, progress, requests, requesters, core: link },
    options,
  );
  const writes = new WriteQueue(
    { scheduler, waits: queueWaits, requests, mvcc: state.mvcc, log, progress, proposals, propose: link.propose },
    options,
    ports,
  );
  const logins = new Logins(
    { state, ids: requestIds, readIndexQueue, requests, proposals, writes, flows, scheduler, readSpans, core: link },
    options,
    ports,
  );
  const spaceAlarm = new SpaceAlarm({ state, proposals, live: core.live }, options.limits, ports);

  const promoteLearner = new PromoteLearner(
    {
      state,
      raft,
      ids: requestIds,
      progress,
      requests,
      leadership,
      peerRequests,
      changeMembers,
      requesters,
      forwarded,
      barrier: proposals.barrier,
    },
    options,
    ports,
  );
  const leaveCluster = new LeaveCluster({ state, leadership }, options.raft, ports);
  const clusterVersion = new ClusterVersion({ state, proposals, leadership, peerRequests }, options, ports);
  const downgrade = new Downgrade(
    {
      state,
      ids: requestIds,
      requests,
      readIndexQueue,
      headers,
      leadership,
      proposals,
      clusterVersion,
      readSpans: core.readSpans,
    },
    options,
    ports,
  );

  const leaseKeys = new LeaseKeyLists({ state, responses }, ports);
  const leaseForwarding = new LeaseForwarding(
    {
      member,
      leadership,
      requests,
      publishMember: core.publishMember,
      lessor: state.lessor,
      leaseExpiry,
      leaseKeys,
      flows,
      peerRequests,
      spans: state.leaseSpans,
    },
    options.limits,
    ports,
  );
  const leaseRequests = new LeaseRequests(
    { state, progress, requests, headers, leaseForwarding, access, responses, flows, barrier: proposals.barrier },
    ports,
  );
  const watches = new WatchStreams(
    {
      watchHub,
      state,
      headers,
      access,
      memory,
      pacer,
      scheduler,
      flows,
      emit,
      tracedRevisions: core.tracedRevisions,
    },
    { limits: options.limits, ...schedulingOf(options) },
    ports,
  );
  const reads = new Reads(
    {
      state,
      readIndexQueue,
      progress,
      requests,
      responses,
      headers,
      access,
      stages,
      scheduler,
      flows,
      spans: readSpans,
    },
    options,
    ports,
  );

  return {
    responses,
    admission,
    adminCheck: new AdminCheck({
      state,
      access,
      progress,
      requests,
      leadership,
      peerRequests,
      otherMembers: core.otherMembers,
    }),
    logins,
    spaceAlarm,
    leaseForwarding,
    leaseKeys,
    leaseRequests,
    watches,
    reads,
    writes,
    promoteLearner,
    leaveCluster,
    clusterVersion,
    downgrade,
  };
}
