import { packageTracer } from "@quorate/core/tracing";
import { Metadata } from "@quorate/proto";
import { openWal } from "@quorate/wal";
import type { MemberPorts, MemberSettings } from "./member-options.js";

type LogPorts = Pick<MemberPorts, "clock" | "random" | "logger" | "meter" | "disk" | "fatal" | "tracer">;

/**
 * Upper bound of a log record's size relative to its entry. The log asserts its limit of pending
 * bytes, so that limit must be this much above raft's, which refuses entries instead.
 */
const recordOverheadFactor = 4;

/** Raft's limit on the bytes of uncommitted entries, above which a leader refuses proposals. */
export function uncommittedBytesMax(settings: MemberSettings): number {
  return settings.raft.uncommittedBytesMax ?? 268_435_456;
}

/**
 * @param isWhole read the log from its first entry. If old segments are gone, only the entries after the snapshot are
 * returned.
 */
export function openLog(
  settings: MemberSettings,
  ports: LogPorts,
  { isWhole }: { isWhole: boolean },
): ReturnType<typeof openWal> {
  const { member, cluster } = settings.identity;
  return openWal(
    {
      directory: settings.walDirectory,
      metadata: Metadata.encode({ NodeID: member, ClusterID: cluster }),
      segmentsKept: settings.raft.logFilesKept,
      segmentBytesMax: settings.raft.segmentBytesMax ?? settings.memory?.segmentBytes,
      pendingBytesMax: uncommittedBytesMax(settings) * recordOverheadFactor,
      thread: settings.hasLogThread,
      lock: false,
      unsafeNoSync: settings.store.unsafeNoSync,
      isWhole,
    },
    { ...ports, tracer: packageTracer(ports, "wal") },
  );
}
