import type { Rpcs } from "@quorate/core/contract";
import { BackupRequest } from "@quorate/proto";

export const backupRpcs = {
  status: { path: "/quoratepb.Insight/BackupStatus", request: BackupRequest, permission: "admin" },
  now: { path: "/quoratepb.Insight/BackupNow", request: BackupRequest, permission: "admin" },
} as const satisfies Rpcs;
