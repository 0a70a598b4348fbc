import { type CoreObserver, serviceCauses } from "@quorate/core/contract";
import type { Committed } from "@quorate/mvcc";
import { EntryField } from "@quorate/state-machine";
import type { Metrics } from "@quorate/telemetry";
import type { CounterCell, EtcdMetrics, Family } from "@quorate/telemetry/internal";
import type { PrefixMetrics } from "./prefix-metrics.js";

/** Names of replicated requests as metrics show them. */
const operationNames: Readonly<Record<number, string>> = {
  [EntryField.put]: "Put",
  [EntryField.deleteRange]: "DeleteRange",
  [EntryField.txn]: "Txn",
  [EntryField.compaction]: "Compaction",
  [EntryField.leaseGrant]: "LeaseGrant",
  [EntryField.leaseRevoke]: "LeaseRevoke",
  [EntryField.leaseWork]: "LeaseRevoke",
  [EntryField.alarm]: "Alarm",
  [EntryField.authEnable]: "AuthEnable",
  [EntryField.authDisable]: "AuthDisable",
  [EntryField.authenticate]: "Authenticate",
  [EntryField.userAdd]: "AuthUserAdd",
  [EntryField.userDelete]: "AuthUserDelete",
  [EntryField.userGet]: "AuthUserGet",
  [EntryField.userChangePassword]: "AuthUserChangePassword",
  [EntryField.userGrantRole]: "AuthUserGrantRole",
  [EntryField.userRevokeRole]: "AuthUserRevokeRole",
  [EntryField.userList]: "AuthUserList",
  [EntryField.roleList]: "AuthRoleList",
  [EntryField.roleAdd]: "AuthRoleAdd",
  [EntryField.roleDelete]: "AuthRoleDelete",
  [EntryField.roleGet]: "AuthRoleGet",
  [EntryField.roleGrantPermission]: "AuthRoleGrantPermission",
  [EntryField.roleRevokePermission]: "AuthRoleRevokePermission",
  [EntryField.clusterMemberAttrSet]: "ClusterMemberAttrSet",
  [EntryField.clusterVersionSet]: "ClusterVersionSet",
  [EntryField.downgradeInfoSet]: "DowngradeInfoSet",
};

/**
 * Records the events of the core (Raft, apply and reads) in metrics, mostly with etcd's names. `metrics.own` registers
 * those that etcd lacks. Series are looked up once, so that an event costs an addition.
 */
export function observeCore(metrics: Metrics, prefixes?: PrefixMetrics): CoreObserver {
  const { etcd } = metrics;
  const counter = (name: string, help: string, labels: readonly string[] = []) =>
    metrics.own(name, { type: "counter", help, labels }) as Family<CounterCell>;
  const refused = counter(
    "quorate_refused_requests_total",
    "Requests and streams that were refused so that their clients try another member.",
    ["cause"],
  );
  for (const cause of serviceCauses) if (cause !== "none") refused.with(cause);
  const proposedAgain = counter(
    "quorate_reproposed_writes_total",
    "Writes that were proposed again because a leader change had lost them.",
  ).with();
  const doneDurations = new Map<number, { observe(seconds: number): void }>();
  const refusedDurations = new Map<number, { observe(seconds: number): void }>();
  const applyDuration = (field: number, isSuccess: boolean): { observe(seconds: number): void } => {
    const durations = isSuccess ? doneDurations : refusedDurations;
    const known = durations.get(field);
    if (known !== undefined) return known;
    const cell = etcd.etcd_server_apply_duration_seconds.with(
      "v3",
      operationNames[field] ?? "unknown",
      String(isSuccess),
    );
    durations.set(field, cell);
    return cell;
  };
  const changed = (committed: Pick<Committed, "changes">): void => {
    countChanges(etcd, committed);
    prefixes?.changed(committed);
  };
  let defragmentations = 0;
  return {
    applied: (field, seconds, isSuccess) => {
      applyDuration(field, isSuccess).observe(seconds);
      if (seconds > slowApplySeconds) etcd.etcd_server_slow_apply_total.add();
      if (!isSuccess) return;
      if (field === EntryField.leaseGrant) etcd.etcd_debugging_lease_granted_total.add();
      if (field === EntryField.leaseRevoke) etcd.etcd_debugging_lease_revoked_total.add();
    },
    changed,
    // A very large entry is applied in steps, and reports its changes in parts.
    changedPart: (changes) => changed({ changes }),
    rangeServed: (seconds, isSuccess) => {
      etcd.etcd_mvcc_range_total.add();
      etcd.etcd_server_range_duration_seconds.with(String(isSuccess)).observe(seconds);
    },
    proposalFailed: () => etcd.etcd_server_proposals_failed_total.add(),
    proposedAgain: () => proposedAgain.add(),
    rejected: (cause) => refused.with(cause).add(),
    // `isNew` is set if the change is to a new leader, and not merely the loss of one.
    leaderChanged: ({ isLeader, hasLeader, isNew }) => {
      etcd.etcd_server_is_leader.set(isLeader ? 1 : 0);
      etcd.etcd_server_has_leader.set(hasLeader ? 1 : 0);
      if (isNew) etcd.etcd_server_leader_changes_seen_total.add();
    },
    heartbeatLate: () => etcd.etcd_server_heartbeat_send_failures_total.add(),
    readIndexSlow: () => etcd.etcd_server_slow_read_indexes_total.add(),
    readIndexFailed: () => etcd.etcd_server_read_indexes_failed_total.add(),
    learnerPromoted: (rejection) => {
      if (rejection === undefined) etcd.etcd_server_learner_promote_successes.add();
      else etcd.etcd_server_learner_promote_failures.with(rejection).add();
    },
    leaseGranted: (ttlSeconds) => etcd.etcd_debugging_lease_ttl_total.observe(ttlSeconds),
    leasesExpired: (count) => {
      etcd.etcd_debugging_server_lease_expired_total.add(count);
      etcd.etcd_debugging_lease_revoked_total.add(count);
    },
    leaseRenewed: () => etcd.etcd_debugging_lease_renewed_total.add(),
    snapshotSaved: ({ totalSeconds, syncSeconds }) => {
      etcd.etcd_snap_db_save_total_duration_seconds.observe(totalSeconds);
      etcd.etcd_snap_db_fsync_duration_seconds.observe(syncSeconds);
    },
    snapshotInstalling: (isInstalling) => etcd.etcd_server_snapshot_apply_in_progress_total.set(isInstalling ? 1 : 0),
    maintenanceStarted: (kind) => {
      if (kind === "hash") return (seconds) => etcd.etcd_mvcc_hash_duration_seconds.observe(seconds);
      if (kind === "hash-kv") return (seconds) => etcd.etcd_mvcc_hash_rev_duration_seconds.observe(seconds);
      etcd.etcd_disk_defrag_inflight.set(Math.min(1, ++defragmentations));
      return (seconds) => {
        etcd.etcd_disk_defrag_inflight.set(Math.min(1, --defragmentations));
        etcd.etcd_disk_backend_defrag_duration_seconds.observe(seconds);
      };
    },
  };
}

const slowApplySeconds = 0.1;

function countChanges(etcd: EtcdMetrics, { changes }: Pick<Committed, "changes">): void {
  for (const change of changes) {
    if (change.kind !== "delete") {
      etcd.etcd_mvcc_put_total.add();
      etcd.etcd_debugging_mvcc_total_put_size_in_bytes.add(
        (change.keyBytes ?? change.keyLatin1.length) + (change.valueBytes ?? 0),
      );
    }
  }
}
