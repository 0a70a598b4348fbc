import type { Rpcs } from "@quorate/core/contract";
import { DiskUsageRequest, TopRequest } from "@quorate/proto";

export const usageRpcs = {
  diskUsage: {
    path: "/quoratepb.Insight/DiskUsage",
    request: DiskUsageRequest,
    permission: "admin",
    revealsData: true,
    duration: "stream",
  },
  top: { path: "/quoratepb.Insight/Top", request: TopRequest, permission: "admin", revealsData: true },
} as const satisfies Rpcs;
