import { DiskUsageRequest } from "@quorate/proto";
import type { Rpcs } from "../../core/contract/rpc.js";

export const usageRpcs = {
  diskUsage: {
    path: "/quoratepb.Insight/DiskUsage",
    request: DiskUsageRequest,
    permission: "admin",
    duration: "stream",
  },
} as const satisfies Rpcs;
