import type { CoreView } from "@quorate/core";
import { type Feature, routesOf } from "@quorate/core/contract";
import { describeClient } from "@quorate/core/respond";
import { ifSampled } from "@quorate/core/tracing";
import { AutoCompaction } from "./auto-compaction.js";
import { CorruptionCheck } from "./corruption-check.js";
import { FormatUpgrade } from "./format-upgrade.js";
import { MaintenanceJobs } from "./maintenance-jobs.js";
import { OriginCheck, type OriginRecord } from "../origin/origin-check.js";
import { OrphanedAlarms } from "./orphaned-alarms.js";
import { maintenanceRpcs } from "./rpcs.js";

type Core = CoreView<
  | "state"
  | "live"
  | "files"
  | "log"
  | "raft"
  | "progress"
  | "requests"
  | "headers"
  | "leadership"
  | "apiStateReporter"
  | "proposals"
  | "peerRequests"
  | "otherMembers"
  | "flows"
  | "readIndexQueue"
>;

/**
 * etcd's Maintenance service (status, hashes, snapshots, defragmentation), automatic compaction and data checks.
 * @param origin says whether the member's data came from a restored snapshot or an import from etcd.
 */
export function openMaintenance(
  core: Core,
  origin: OriginRecord,
): Feature<keyof typeof maintenanceRpcs> & Readonly<{ originCheck: OriginCheck; corruptionCheck: CorruptionCheck }> {
  const { options, ports } = core;
  const originCheck = new OriginCheck({ ...core, origin }, options, ports);
  const orphanedAlarms = new OrphanedAlarms({ ...core, origin: origin.found }, ports);
  const autoCompaction = new AutoCompaction(core, ports);
  const corruptionCheck = new CorruptionCheck(core, options, ports);
  const formats = new FormatUpgrade(core, options, ports);
  const jobs = new MaintenanceJobs(core, options, ports);
  return {
    originCheck,
    corruptionCheck,
    routes: routesOf(maintenanceRpcs, {
      status: ({ serial }) => jobs.status(serial),
      hash: ({ serial, trace }) => jobs.hash(serial, ifSampled(trace)),
      hashKv: ({ serial, request, trace }) => jobs.hashKv(serial, request.revision, ifSampled(trace)),
      defragment: ({ serial, trace }) => jobs.defragment(serial, ifSampled(trace)),
      snapshot: (call) =>
        jobs.snapshot(call.serial, call.metadata ?? "etcd", describeClient(core.flows.of(call.caller)), call.trace),
    }),
    start() {
      autoCompaction.start();
      corruptionCheck.start();
    },
    // Called while this member has applied an entry of the current term.
    upToDate() {
      orphanedAlarms.check();
      formats.check();
      autoCompaction.followSettings();
    },
    applied: () => originCheck.applied(),
    stop() {
      for (const part of [jobs, autoCompaction, corruptionCheck, originCheck]) part.stop();
    },
  };
}
