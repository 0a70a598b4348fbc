import * as proto from "@quorate/proto";
import { type Effect, effectOf, type MethodPath } from "./method-effects.js";

/** A unary method. */
export type Rpc<Request, Response> = {
  /** As "/etcdserverpb.KV/Put". */
  readonly path: string;
  readonly request: proto.MessageCodec<Request>;
  readonly answer: proto.MessageCodec<Response>;
  /** Whether the method only reads or may write, which decides when it can be retried. */
  readonly effect: Effect;
};

/** @param codecs is called lazily, so that a program loads only the codecs of the methods that it uses. */
function rpc<Request, Response>(
  path: MethodPath,
  codecs: () => readonly [proto.MessageCodec<Request>, proto.MessageCodec<Response>],
  effect = effectOf(path),
): Rpc<Request, Response> {
  return {
    path,
    get request() {
      return codecs()[0];
    },
    get answer() {
      return codecs()[1];
    },
    effect,
  };
}

/** The unary methods, for `client.call`. It serves for methods that have no wrapper, and returns full responses. */
export const rpcs = {
  range: rpc("/etcdserverpb.KV/Range", () => [proto.RangeRequest, proto.RangeResponse]),
  put: rpc("/etcdserverpb.KV/Put", () => [proto.PutRequest, proto.PutResponse]),
  deleteRange: rpc("/etcdserverpb.KV/DeleteRange", () => [proto.DeleteRangeRequest, proto.DeleteRangeResponse]),
  txn: rpc("/etcdserverpb.KV/Txn", () => [proto.TxnRequest, proto.TxnResponse]),
  /** A transaction of nothing but ranges. */
  readTxn: rpc("/etcdserverpb.KV/Txn", () => [proto.TxnRequest, proto.TxnResponse], "read"),
  compact: rpc("/etcdserverpb.KV/Compact", () => [proto.CompactionRequest, proto.CompactionResponse]),
  leaseGrant: rpc("/etcdserverpb.Lease/LeaseGrant", () => [proto.LeaseGrantRequest, proto.LeaseGrantResponse]),
  leaseRevoke: rpc("/etcdserverpb.Lease/LeaseRevoke", () => [proto.LeaseRevokeRequest, proto.LeaseRevokeResponse]),
  leaseTimeToLive: rpc("/etcdserverpb.Lease/LeaseTimeToLive", () => [
    proto.LeaseTimeToLiveRequest,
    proto.LeaseTimeToLiveResponse,
  ]),
  leaseLeases: rpc("/etcdserverpb.Lease/LeaseLeases", () => [proto.LeaseLeasesRequest, proto.LeaseLeasesResponse]),
  memberList: rpc("/etcdserverpb.Cluster/MemberList", () => [proto.MemberListRequest, proto.MemberListResponse]),
  memberAdd: rpc("/etcdserverpb.Cluster/MemberAdd", () => [proto.MemberAddRequest, proto.MemberAddResponse]),
  memberRemove: rpc("/etcdserverpb.Cluster/MemberRemove", () => [
    proto.MemberRemoveRequest,
    proto.MemberRemoveResponse,
  ]),
  memberUpdate: rpc("/etcdserverpb.Cluster/MemberUpdate", () => [
    proto.MemberUpdateRequest,
    proto.MemberUpdateResponse,
  ]),
  memberPromote: rpc("/etcdserverpb.Cluster/MemberPromote", () => [
    proto.MemberPromoteRequest,
    proto.MemberPromoteResponse,
  ]),
  status: rpc("/etcdserverpb.Maintenance/Status", () => [proto.StatusRequest, proto.StatusResponse]),
  alarmList: rpc("/etcdserverpb.Maintenance/Alarm", () => [proto.AlarmRequest, proto.AlarmResponse], "read"),
  alarm: rpc("/etcdserverpb.Maintenance/Alarm", () => [proto.AlarmRequest, proto.AlarmResponse]),
  defragment: rpc("/etcdserverpb.Maintenance/Defragment", () => [proto.DefragmentRequest, proto.DefragmentResponse]),
  hash: rpc("/etcdserverpb.Maintenance/Hash", () => [proto.HashRequest, proto.HashResponse]),
  hashKv: rpc("/etcdserverpb.Maintenance/HashKV", () => [proto.HashKVRequest, proto.HashKVResponse]),
  moveLeader: rpc("/etcdserverpb.Maintenance/MoveLeader", () => [proto.MoveLeaderRequest, proto.MoveLeaderResponse]),
  downgrade: rpc("/etcdserverpb.Maintenance/Downgrade", () => [proto.DowngradeRequest, proto.DowngradeResponse]),
  /** Quorate's extensions: retained request traces and cluster diagnostics. */
  traces: rpc("/quoratepb.Insight/Traces", () => [proto.TracesRequest, proto.TracesResponse]),
  trace: rpc("/quoratepb.Insight/Trace", () => [proto.TraceRequest, proto.TraceResponse]),
  /** Reports when revisions of the key-value store were made, and by whom. */
  changes: rpc("/quoratepb.Insight/Changes", () => [proto.ChangesRequest, proto.ChangesResponse]),
  diagnose: rpc("/quoratepb.Insight/Diagnose", () => [proto.DiagnoseRequest, proto.DiagnoseResponse]),
  /** Reports the clients and key prefixes that put the most load on the members. */
  top: rpc("/quoratepb.Insight/Top", () => [proto.TopRequest, proto.TopResponse]),
  /** Quorate's own: the member-by-member migration from etcd. */
  migrationStatus: rpc("/quoratepb.Migration/Status", () => [
    proto.MigrationStatusRequest,
    proto.MigrationStatusResponse,
  ]),
  migrationFinish: rpc("/quoratepb.Migration/Finish", () => [
    proto.MigrationFinishRequest,
    proto.MigrationFinishResponse,
  ]),
  /** Quorate's own: limits on the space and the keys of a prefix. */
  quotaSet: rpc("/quoratepb.Quota/Set", () => [proto.QuotaSetRequest, proto.QuotaResponse]),
  quotaRemove: rpc("/quoratepb.Quota/Remove", () => [proto.QuotaRemoveRequest, proto.QuotaResponse]),
  quotaList: rpc("/quoratepb.Quota/List", () => [proto.QuotaListRequest, proto.QuotaResponse]),
  /** Quorate's own: cluster settings. */
  settingsList: rpc("/quoratepb.Settings/List", () => [proto.SettingsListRequest, proto.SettingsResponse]),
  settingsChange: rpc("/quoratepb.Settings/Change", () => [proto.SettingsChangeRequest, proto.SettingsResponse]),
  /** Quorate's own: the witness. */
  witnessAdd: rpc("/quoratepb.Witness/Add", () => [proto.WitnessAddRequest, proto.WitnessAddResponse]),
  witnessRemove: rpc("/quoratepb.Witness/Remove", () => [proto.WitnessRemoveRequest, proto.WitnessRemoveResponse]),
  witnessStatus: rpc("/quoratepb.Witness/Status", () => [proto.WitnessStatusRequest, proto.WitnessStatusResponse]),
  backupStatus: rpc("/quoratepb.Insight/BackupStatus", () => [proto.BackupRequest, proto.BackupResponse]),
  backupNow: rpc("/quoratepb.Insight/BackupNow", () => [proto.BackupRequest, proto.BackupResponse]),
  integrityStatus: rpc("/quoratepb.Insight/IntegrityStatus", () => [proto.IntegrityRequest, proto.IntegrityResponse]),
  scrub: rpc("/quoratepb.Insight/Scrub", () => [proto.IntegrityRequest, proto.IntegrityResponse]),
  repair: rpc("/quoratepb.Insight/Repair", () => [proto.RepairRequest, proto.IntegrityResponse]),
  healthCheck: rpc("/grpc.health.v1.Health/Check", () => [proto.HealthCheckRequest, proto.HealthCheckResponse]),
  authenticate: rpc("/etcdserverpb.Auth/Authenticate", () => [proto.AuthenticateRequest, proto.AuthenticateResponse]),
  authEnable: rpc("/etcdserverpb.Auth/AuthEnable", () => [proto.AuthEnableRequest, proto.AuthEnableResponse]),
  authDisable: rpc("/etcdserverpb.Auth/AuthDisable", () => [proto.AuthDisableRequest, proto.AuthDisableResponse]),
  authStatus: rpc("/etcdserverpb.Auth/AuthStatus", () => [proto.AuthStatusRequest, proto.AuthStatusResponse]),
  userAdd: rpc("/etcdserverpb.Auth/UserAdd", () => [proto.AuthUserAddRequest, proto.AuthUserAddResponse]),
  userGet: rpc("/etcdserverpb.Auth/UserGet", () => [proto.AuthUserGetRequest, proto.AuthUserGetResponse]),
  userList: rpc("/etcdserverpb.Auth/UserList", () => [proto.AuthUserListRequest, proto.AuthUserListResponse]),
  userDelete: rpc("/etcdserverpb.Auth/UserDelete", () => [proto.AuthUserDeleteRequest, proto.AuthUserDeleteResponse]),
  userChangePassword: rpc("/etcdserverpb.Auth/UserChangePassword", () => [
    proto.AuthUserChangePasswordRequest,
    proto.AuthUserChangePasswordResponse,
  ]),
  userGrantRole: rpc("/etcdserverpb.Auth/UserGrantRole", () => [
    proto.AuthUserGrantRoleRequest,
    proto.AuthUserGrantRoleResponse,
  ]),
  userRevokeRole: rpc("/etcdserverpb.Auth/UserRevokeRole", () => [
    proto.AuthUserRevokeRoleRequest,
    proto.AuthUserRevokeRoleResponse,
  ]),
  roleAdd: rpc("/etcdserverpb.Auth/RoleAdd", () => [proto.AuthRoleAddRequest, proto.AuthRoleAddResponse]),
  roleGet: rpc("/etcdserverpb.Auth/RoleGet", () => [proto.AuthRoleGetRequest, proto.AuthRoleGetResponse]),
  roleList: rpc("/etcdserverpb.Auth/RoleList", () => [proto.AuthRoleListRequest, proto.AuthRoleListResponse]),
  roleDelete: rpc("/etcdserverpb.Auth/RoleDelete", () => [proto.AuthRoleDeleteRequest, proto.AuthRoleDeleteResponse]),
  roleGrantPermission: rpc("/etcdserverpb.Auth/RoleGrantPermission", () => [
    proto.AuthRoleGrantPermissionRequest,
    proto.AuthRoleGrantPermissionResponse,
  ]),
  roleRevokePermission: rpc("/etcdserverpb.Auth/RoleRevokePermission", () => [
    proto.AuthRoleRevokePermissionRequest,
    proto.AuthRoleRevokePermissionResponse,
  ]),
} as const;

/** A server-streaming method. */
export type StreamRpc<Request, Response> = Omit<Rpc<Request, Response>, "effect">;

/** The read-only server-streaming methods, for `client.stream`. */
export const streamRpcs = {
  rangeStream: {
    path: "/etcdserverpb.KV/RangeStream",
    request: proto.RangeRequest,
    answer: proto.RangeStreamResponse,
  } satisfies StreamRpc<proto.RangeRequest, proto.RangeStreamResponse>,
  diskUsage: rpc("/quoratepb.Insight/DiskUsage", () => [proto.DiskUsageRequest, proto.DiskUsageResponse]),
} as const;

/** Paths of the methods that stream. */
export const streamPaths = {
  watch: "/etcdserverpb.Watch/Watch",
  leaseKeepAlive: "/etcdserverpb.Lease/LeaseKeepAlive",
  rangeStream: "/etcdserverpb.KV/RangeStream",
  snapshot: "/etcdserverpb.Maintenance/Snapshot",
} as const;
