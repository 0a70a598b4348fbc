import type { Finding, MemberCondition } from "@quorate/proto";
import type { Feature } from "../../core/contract/feature.js";
import { routesOf } from "../../core/contract/rpc.js";
import type { KernelView } from "../../core/kernel.js";
import { DiskUsageCalls } from "./disk-usage-calls.js";
import { QuotaFindings } from "./quota-findings.js";
import { usageRpcs } from "./rpcs.js";

type Kernel = KernelView<"state" | "requests" | "headers">;

type Usage = Readonly<{
  /** What this feature adds to a diagnosis. It never rejects. */
  findings(members: readonly MemberCondition[]): Promise<Finding[]>;
}>;

/** Reports what uses the cluster's resources. Nothing of it is replicated or stored. */
export function openUsage(kernel: Kernel): Feature<keyof typeof usageRpcs> & Usage {
  const diskUsage = new DiskUsageCalls(kernel);
  const quota = new QuotaFindings(kernel);
  return {
    findings: (members) => quota.find(members),
    routes: routesOf(usageRpcs, {
      diskUsage: ({ serial, request }) => diskUsage.open(serial, request),
    }),
    start() {},
    stop() {
      diskUsage.stop();
      quota.stop();
    },
  };
}
