// What the audit log records of each method. Only what is named here can reach a line, so a new field of a request
// stays out of the log until someone decides that it is no secret.
import { joinBytes } from "@quorate/common/internal";
import type {
  DeleteRangeRequest,
  DiskUsageRequest,
  LeaseRevokeRequest,
  LeaseTimeToLiveRequest,
  PutRequest,
  RangeRequest,
  ResignRequest,
  TxnRequest,
  UnlockRequest,
  WatchCreateRequest,
} from "@quorate/proto";
import { type AuditedRange, allKeys, prefixRangeOf, rangeOf } from "./key-ranges.js";

/** The keys that a request reads and writes. `lease` stands for the keys of a lease, which only the store knows. */
export type Touched = {
  readonly read: AuditedRange[];
  readonly write: AuditedRange[];
  lease?: Readonly<{ id: bigint; access: "read" | "write" }>;
};

/** Which settings can leave a request out: both, only that of the users, or neither. */
export type Narrowing = "prefixes" | "users" | "never";

export type Decision = Readonly<{
  narrowedBy: Narrowing;
  /** The fields of the request that the line shows, by their names in the `.proto` file. */
  fields: readonly string[];
  touch?: (request: never, touched: Touched) => void;
}>;

const data = (touch?: Decision["touch"], ...fields: string[]): Decision => ({
  narrowedBy: "prefixes",
  fields,
  ...(touch && { touch }),
});
const routine = (...fields: string[]): Decision => ({ narrowedBy: "users", fields });
/** A change of the cluster is always logged. Otherwise the request that excludes its own user would have no line. */
const change = (...fields: string[]): Decision => ({ narrowedBy: "never", fields });

function range(
  { key, rangeEnd }: Pick<RangeRequest | WatchCreateRequest, "key" | "rangeEnd">,
  { read }: Touched,
): void {
  read.push(rangeOf(key, rangeEnd));
}

function write(request: PutRequest | DeleteRangeRequest, touched: Touched): void {
  const keys = rangeOf(request.key, "rangeEnd" in request ? request.rangeEnd : undefined);
  touched.write.push(keys);
  if (request.prevKv) touched.read.push(keys);
}

/** Both branches count, as they do for permissions. A comparison is a read, because its result reveals the key. */
function txn({ compare, success, failure }: TxnRequest, touched: Touched): void {
  for (const comparison of compare) range(comparison, touched);
  for (const { request } of [...success, ...failure]) {
    if (request?.kind === "requestTxn") txn(request.value, touched);
    else if (request?.kind === "requestRange") range(request.value, touched);
    else if (request !== undefined) write(request.value, touched);
  }
}

/** The owner of a lock or election, and those who wait for it, have keys under its name. */
function readQueue({ name }: { name: Uint8Array }, { read }: Touched): void {
  read.push(prefixRangeOf(joinBytes([name, Buffer.from("/")])));
}

function joinQueue(request: { name: Uint8Array }, touched: Touched): void {
  readQueue(request, touched);
  touched.write.push(...touched.read);
}

function leaderKey({ leader }: ResignRequest, touched: Touched): void {
  if (leader === undefined) return;
  touched.read.push(rangeOf(leader.key));
  touched.write.push(rangeOf(leader.key));
}

/**
 * The decision for each method, by service. "omitted" methods get no line. Requests for the keys of a lease are not
 * narrowed by prefixes, because a member that lags does not know all of those keys yet.
 */
export const decisions: Readonly<Record<string, Readonly<Record<string, Decision | "omitted">>>> = {
  "etcdserverpb.KV": {
    Range: data(range, "revision", "keys_only", "count_only"),
    RangeStream: data(range, "revision", "keys_only", "count_only"),
    Put: data(write, "lease"),
    DeleteRange: data(write),
    Txn: data(txn),
    Compact: routine("revision"),
  },
  // The request of a watch is its `WatchCreateRequest`.
  "etcdserverpb.Watch": { Watch: data(range, "start_revision") },
  "etcdserverpb.Lease": {
    LeaseGrant: data(undefined, "ID", "TTL"),
    LeaseKeepAlive: data(undefined, "ID"),
    LeaseLeases: data(),
    LeaseRevoke: {
      ...routine("ID"),
      touch({ ID }: LeaseRevokeRequest, touched) {
        touched.lease = { id: ID, access: "write" };
      },
    },
    LeaseTimeToLive: {
      ...routine("ID", "keys"),
      touch({ ID, keys }: LeaseTimeToLiveRequest, touched) {
        if (keys) touched.lease = { id: ID, access: "read" };
      },
    },
  },
  "v3lockpb.Lock": {
    Lock: data(joinQueue, "lease"),
    Unlock: data(({ key }: UnlockRequest, touched) => touched.write.push(rangeOf(key))),
  },
  "v3electionpb.Election": {
    Campaign: data(joinQueue, "lease"),
    Proclaim: data(leaderKey),
    Resign: data(leaderKey),
    Leader: data(readQueue),
    Observe: data(readQueue),
  },
  "etcdserverpb.Cluster": {
    MemberList: routine(),
    MemberAdd: change("peerURLs", "isLearner"),
    MemberUpdate: change("ID", "peerURLs"),
    MemberRemove: change("ID"),
    MemberPromote: change("ID"),
  },
  "etcdserverpb.Maintenance": {
    Snapshot: data((_, { read }) => read.push(allKeys)),
    Status: routine(),
    Hash: routine(),
    HashKV: routine("revision"),
    Alarm: change("action", "memberID", "alarm"),
    Defragment: change(),
    MoveLeader: change("targetID"),
    Downgrade: change("action", "version"),
  },
  "etcdserverpb.Auth": {
    Authenticate: routine("name"),
    AuthStatus: routine(),
    UserGet: routine("name"),
    UserList: routine(),
    RoleGet: routine("role"),
    RoleList: routine(),
    AuthEnable: change(),
    AuthDisable: change(),
    UserAdd: change("name"),
    UserDelete: change("name"),
    UserChangePassword: change("name"),
    UserGrantRole: change("user", "role"),
    UserRevokeRole: change("name", "role"),
    RoleAdd: change("name"),
    RoleDelete: change("role"),
    RoleGrantPermission: change("name", "perm"),
    RoleRevokePermission: change("role", "key", "range_end"),
  },
  "quoratepb.Insight": {
    // Its response names keys.
    DiskUsage: data(({ prefix }: DiskUsageRequest, { read }) => read.push(prefixRangeOf(prefix))),
    Traces: routine(),
    Trace: routine(),
    Changes: routine(),
    Diagnose: routine(),
    Top: routine(),
    BackupStatus: routine(),
    IntegrityStatus: routine(),
    BackupNow: change(),
    Scrub: change(),
    Repair: change("member_id"),
  },
  "quoratepb.Settings": { List: routine(), Change: change("set", "unset", "force") },
  "quoratepb.Quota": {
    List: routine("prefixes"),
    Set: change("prefix", "bytes_limit", "keys_limit"),
    Remove: change("prefix"),
  },
  "quoratepb.Migration": { Status: routine(), Finish: change() },
  "quoratepb.Witness": { Status: routine(), Add: change("url"), Remove: change() },
  // Probes need no credentials, and neither reveal nor change anything.
  "grpc.health.v1.Health": { Check: "omitted", List: "omitted", Watch: "omitted" },
};
