import { BackupRequest } from "@quorate/proto";
import type { Rpcs } from "../../core/contract/rpc.js";

export const backupRpcs = {
  status: { path: "/quoratepb.Insight/BackupStatus", request: BackupRequest, permission: "admin" },
  now: { path: "/quoratepb.Insight/BackupNow", request: BackupRequest, permission: "admin" },
} as const satisfies Rpcs;
