import type { Rpcs } from "@quorate/core/contract";
import { DefragmentRequest, HashKVRequest, HashRequest, SnapshotRequest, StatusRequest } from "@quorate/proto";

const service = "/etcdserverpb.Maintenance/";

export const maintenanceRpcs = {
  status: { path: `${service}Status`, request: StatusRequest, permission: "user" },
  hash: { path: `${service}Hash`, request: HashRequest, permission: "admin", revealsData: true, duration: "long" },
  hashKv: {
    path: `${service}HashKV`,
    request: HashKVRequest,
    permission: "admin",
    revealsData: true,
    duration: "long",
  },
  defragment: { path: `${service}Defragment`, request: DefragmentRequest, permission: "admin", duration: "long" },
  snapshot: {
    path: `${service}Snapshot`,
    request: SnapshotRequest,
    permission: "admin",
    revealsData: true,
    duration: "stream",
    // A client sets this metadata to request a format other than etcd's.
    metadataKey: "quorate-snapshot-format",
  },
} as const satisfies Rpcs;
