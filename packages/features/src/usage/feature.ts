import type { CoreView } from "@quorate/core";
import { type Feature, routesOf, unaryHandler } from "@quorate/core/contract";
import { TopResponse } from "@quorate/proto";
import type { Finding, MemberCondition } from "@quorate/proto/internal";
import { DiskUsageCalls } from "./disk-usage-calls.js";
import { LoadFindings } from "./load-findings.js";
import { LoadHistory } from "./load-history.js";
import { LoadMeter } from "./load-meter.js";
import type { LoadPeriod } from "./load-period.js";
import { QuotaFindings } from "./quota-findings.js";
import { usageRpcs } from "./rpcs.js";
import { TopReports } from "./top-reports.js";

type Core = CoreView<
  | "state"
  | "live"
  | "readIndexQueue"
  | "requests"
  | "headers"
  | "flows"
  | "scheduler"
  | "peerRequests"
  | "otherMembers"
  | "capabilities"
>;

type Usage = Readonly<{
  /** What this feature adds to a diagnosis. It never rejects. */
  findings(members: readonly MemberCondition[]): Promise<Finding[]>;
  /** Adds the load of the reads that another thread has served without the core. */
  addLoad(period: LoadPeriod): void;
}>;

/** The usage feature reports which clients and key prefixes use time, traffic and disk space. It stores nothing. */
export function openUsage(core: Core): Feature<keyof typeof usageRpcs> & Usage {
  const diskUsage = new DiskUsageCalls(core);
  const quota = new QuotaFindings(core);
  // A flow is the requests of one user on one connection. The meter attributes load to clients through their flows.
  const meter = new LoadMeter(core.flows);
  const history = new LoadHistory(core.ports.clock, () => meter.take());
  // Serves `Top`, the report on the heaviest clients and key prefixes.
  const top = new TopReports(core, history);
  const load = new LoadFindings(core, history);
  core.flows.observer = meter;
  core.scheduler.onWork = meter.onWork;
  return {
    // These findings reveal key prefixes, so they are withheld until the member has caught up.
    findings: async (members) =>
      core.readIndexQueue.hasCaughtUp ? (await Promise.all([quota.find(members), load.find(members)])).flat() : [],
    addLoad: (period) => history.add(period),
    routes: routesOf(usageRpcs, {
      diskUsage: ({ serial, request, trace }) => diskUsage.open(serial, request, trace),
      top: unaryHandler(core, TopResponse, (request) => top.report(request)),
    }),
    start: () => history.start(),
    stop() {
      diskUsage.stop();
      quota.stop();
      history.stop();
    },
  };
}
