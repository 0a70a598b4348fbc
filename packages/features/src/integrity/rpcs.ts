import type { Rpcs } from "@quorate/core/contract";
import { IntegrityRequest, RepairRequest } from "@quorate/proto";

export const integrityRpcs = {
  status: { path: "/quoratepb.Insight/IntegrityStatus", request: IntegrityRequest, permission: "admin" },
  scrub: { path: "/quoratepb.Insight/Scrub", request: IntegrityRequest, permission: "admin" },
  repair: { path: "/quoratepb.Insight/Repair", request: RepairRequest, permission: "admin" },
} as const satisfies Rpcs;
