/**
 * Whether a request may be retried when its outcome is unknown. A "read" changes nothing, so it may. A "write" may not.
 */
export type Effect = "read" | "write";

/**
 * Decides which calls the client library, the command line and the gRPC proxy may send twice. Every method has a row.
 *
 * - "read": a second run does no harm, as with a login or a lease renewal. It is retried, and also sent elsewhere if its member falls silent.
 * - "long-read": it is retried, but never runs on two members at once, because its own work may be why a member is silent.
 * - "write": it changes data or starts a job, so it is retried only if it certainly did not run.
 * - "either": it counts as a write, unless the caller knows that its request only reads.
 */
export const methodEffects = {
  "/etcdserverpb.Auth/AuthDisable": "write",
  "/etcdserverpb.Auth/AuthEnable": "write",
  "/etcdserverpb.Auth/AuthStatus": "read",
  "/etcdserverpb.Auth/Authenticate": "read",
  "/etcdserverpb.Auth/RoleAdd": "write",
  "/etcdserverpb.Auth/RoleDelete": "write",
  "/etcdserverpb.Auth/RoleGet": "read",
  "/etcdserverpb.Auth/RoleGrantPermission": "write",
  "/etcdserverpb.Auth/RoleList": "read",
  "/etcdserverpb.Auth/RoleRevokePermission": "write",
  "/etcdserverpb.Auth/UserAdd": "write",
  "/etcdserverpb.Auth/UserChangePassword": "write",
  "/etcdserverpb.Auth/UserDelete": "write",
  "/etcdserverpb.Auth/UserGet": "read",
  "/etcdserverpb.Auth/UserGrantRole": "write",
  "/etcdserverpb.Auth/UserList": "read",
  "/etcdserverpb.Auth/UserRevokeRole": "write",
  "/etcdserverpb.Cluster/MemberAdd": "write",
  "/etcdserverpb.Cluster/MemberList": "read",
  "/etcdserverpb.Cluster/MemberPromote": "write",
  "/etcdserverpb.Cluster/MemberRemove": "write",
  "/etcdserverpb.Cluster/MemberUpdate": "write",
  "/etcdserverpb.KV/Compact": "write",
  "/etcdserverpb.KV/DeleteRange": "write",
  "/etcdserverpb.KV/Put": "write",
  "/etcdserverpb.KV/Range": "read",
  "/etcdserverpb.KV/RangeStream": "read",
  "/etcdserverpb.KV/Txn": "either",
  "/etcdserverpb.Lease/LeaseGrant": "write",
  "/etcdserverpb.Lease/LeaseKeepAlive": "read",
  "/etcdserverpb.Lease/LeaseLeases": "read",
  "/etcdserverpb.Lease/LeaseRevoke": "write",
  "/etcdserverpb.Lease/LeaseTimeToLive": "read",
  "/etcdserverpb.Maintenance/Alarm": "either",
  "/etcdserverpb.Maintenance/Defragment": "write",
  "/etcdserverpb.Maintenance/Downgrade": "write",
  "/etcdserverpb.Maintenance/Hash": "long-read",
  "/etcdserverpb.Maintenance/HashKV": "long-read",
  "/etcdserverpb.Maintenance/MoveLeader": "write",
  "/etcdserverpb.Maintenance/Snapshot": "long-read",
  "/etcdserverpb.Maintenance/Status": "read",
  "/etcdserverpb.Watch/Watch": "read",
  "/grpc.health.v1.Health/Check": "read",
  "/grpc.health.v1.Health/List": "read",
  "/grpc.health.v1.Health/Watch": "read",
  "/quoratepb.Insight/BackupNow": "write",
  "/quoratepb.Insight/BackupStatus": "read",
  "/quoratepb.Insight/Changes": "read",
  "/quoratepb.Insight/Diagnose": "read",
  "/quoratepb.Insight/DiskUsage": "long-read",
  "/quoratepb.Insight/IntegrityStatus": "read",
  "/quoratepb.Insight/Repair": "write",
  "/quoratepb.Insight/Scrub": "write",
  "/quoratepb.Insight/Top": "read",
  "/quoratepb.Insight/Trace": "read",
  "/quoratepb.Insight/Traces": "read",
  "/quoratepb.Migration/Finish": "write",
  "/quoratepb.Migration/Status": "read",
  "/quoratepb.Quota/List": "read",
  "/quoratepb.Quota/Remove": "write",
  "/quoratepb.Quota/Set": "write",
  "/quoratepb.Settings/Change": "write",
  "/quoratepb.Settings/List": "read",
  "/quoratepb.Witness/Add": "write",
  "/quoratepb.Witness/Remove": "write",
  "/quoratepb.Witness/Status": "read",
  "/v3electionpb.Election/Campaign": "write",
  "/v3electionpb.Election/Leader": "read",
  "/v3electionpb.Election/Observe": "read",
  "/v3electionpb.Election/Proclaim": "write",
  "/v3electionpb.Election/Resign": "write",
  "/v3lockpb.Lock/Lock": "write",
  "/v3lockpb.Lock/Unlock": "write",
} as const satisfies Record<string, Effect | "long-read" | "either">;

export type MethodPath = keyof typeof methodEffects;

/** An unknown method counts as a write. */
export function effectOf(path: string): Effect {
  return methodEffects[path as MethodPath] === "read" || isLongRead(path) ? "read" : "write";
}

export function isLongRead(path: string): boolean {
  return methodEffects[path as MethodPath] === "long-read";
}
