import type { Rpcs } from "@quorate/core/contract";
import { QuotaListRequest, QuotaRemoveRequest, QuotaSetRequest } from "@quorate/proto";

export const quotaRpcs = {
  setQuota: { path: "/quoratepb.Quota/Set", request: QuotaSetRequest, permission: "admin" },
  removeQuota: { path: "/quoratepb.Quota/Remove", request: QuotaRemoveRequest, permission: "admin" },
  listQuotas: { path: "/quoratepb.Quota/List", request: QuotaListRequest, permission: "admin", revealsData: true },
} as const satisfies Rpcs;
