import type { Mvcc } from "@quorate/mvcc";
import { AlarmType } from "@quorate/proto";
import type { MemberState } from "@quorate/state-machine";
import type { Metrics } from "@quorate/telemetry";
import type { EtcdMetrics } from "@quorate/telemetry/internal";
import type { Member } from "../member/member.js";
import { createDeltaTracker } from "./count-calls.js";

/**
 * etcd's metrics of the store, the cluster and watches. They are read at each scrape, which is cheaper than tracking
 * them.
 */
export function collectMember(metrics: Metrics, { member }: { member: Member }): void {
  const { etcd } = metrics;
  etcd.etcd_server_id.with(member.id.toString(16)).set(1);
  const addDelta = createDeltaTracker();
  const collectCluster = clusterCollector(etcd, member);
  metrics.onCollect(() => {
    etcd.etcd_server_quota_backend_bytes.set(member.core.live.reportedQuotaBytes);
    collectStore(etcd, member.state.mvcc);
    const { commit, applied } = member.core.raftStatus();
    etcd.etcd_server_proposals_committed_total.set(commit);
    etcd.etcd_server_proposals_applied_total.set(applied);
    collectCluster();
    const watches = member.watchHub.stats();
    etcd.etcd_debugging_mvcc_watcher_total.set(watches.watchers);
    etcd.etcd_debugging_mvcc_slow_watcher_total.set(watches.slowWatchers);
    etcd.etcd_debugging_mvcc_pending_events_total.set(watches.pendingEvents);
    etcd.etcd_debugging_mvcc_watch_stream_total.set(member.core.watchStreams);
    addDelta("events", etcd.etcd_debugging_mvcc_events_total, watches.eventsTotal);
    const { ranges, deletes, txns } = member.state.operations;
    // etcd reads the previous value of a watch event with a range, and counts that too.
    addDelta("ranges", etcd.etcd_mvcc_range_total, ranges + member.watchHub.previousValuesTotal);
    addDelta("deletes", etcd.etcd_mvcc_delete_total, deletes);
    addDelta("txns", etcd.etcd_mvcc_txn_total, txns);
  });
}

function collectStore(etcd: EtcdMetrics, mvcc: Mvcc): void {
  const size = mvcc.size();
  etcd.etcd_mvcc_db_total_size_in_bytes.set(size.totalBytes);
  etcd.etcd_mvcc_db_total_size_in_use_in_bytes.set(size.inUseBytes);
  etcd.etcd_debugging_mvcc_keys_total.set(mvcc.keyCount());
  etcd.etcd_debugging_mvcc_current_revision.set(mvcc.revision);
  etcd.etcd_debugging_mvcc_compact_revision.set(mvcc.compactedRevision ?? -1);
}

/**
 * Returns a function that updates the metrics of the cluster. It sets series that are out of date to zero: those of an
 * earlier version, and of removed members.
 */
function clusterCollector(etcd: EtcdMetrics, { state }: Member): () => void {
  const self = state.member.toString(16);
  // The label values of the previous scrape.
  const exported = { version: "", peers: new Set<string>() };
  return () => {
    const version = state.membership.clusterVersion?.split(".").slice(0, 2).join(".") ?? "";
    if (exported.version !== version && exported.version !== "")
      etcd.etcd_cluster_version.with(exported.version).set(0);
    if (version !== "") etcd.etcd_cluster_version.with(version).set(1);
    exported.version = version;
    const peers = new Set(state.membership.list().map(({ id }) => id.toString(16)));
    for (const gone of exported.peers) if (!peers.has(gone)) etcd.etcd_network_known_peers.with(self, gone).set(0);
    for (const peer of peers) etcd.etcd_network_known_peers.with(self, peer).set(1);
    exported.peers = peers;
    collectState(etcd, state);
  };
}

function collectState(etcd: EtcdMetrics, state: MemberState): void {
  etcd.etcd_debugging_auth_revision.set(state.auth.revision);
  etcd.etcd_server_is_learner.set(state.membership.get(state.member)?.isLearner === true ? 1 : 0);
  for (const { member, isActive } of state.alarms.history()) {
    const name = Object.entries(AlarmType).find(([, value]) => value === member.alarm)?.[0] ?? String(member.alarm);
    etcd.etcd_debugging_server_alarms.with(member.memberID.toString(16), name).set(isActive ? 1 : 0);
  }
}
