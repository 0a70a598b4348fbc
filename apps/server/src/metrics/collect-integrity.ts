import type { IntegrityCondition } from "@quorate/proto/internal";
import type { Metrics } from "@quorate/telemetry";
import type { CounterCell, Family, GaugeCell } from "@quorate/telemetry/internal";

/** Reads a metric's value from the member's report on scrubs and repairs. */
type Read = (condition: IntegrityCondition) => number | bigint | boolean;

const families: Readonly<Record<string, readonly [help: string, read: Read]>> = {
  quorate_scrub_in_progress: ["Whether a scrub is running (1) or not (0).", (current) => current.scrubbing],
  quorate_scrub_progress_ratio: [
    "Progress of the running scrub, from 0 to 1.",
    (current) => Number(current.scrubPercent) / 100,
  ],
  quorate_scrub_success_timestamp_seconds: [
    "End of the last successful scrub. 0 before the first one.",
    (current) => Number(current.scrubTimeUs) / 1e6,
  ],
  quorate_corruption_detected: [
    "Whether the database or the WAL has corruption that is not repaired yet (1) or not (0).",
    (current) => current.corruption !== "" || current.walCorruption !== "",
  ],
  quorate_probable_bug_detected: [
    "Whether a record cannot be read although the disk is not the likely cause (1) or not (0).",
    (current) => current.probableBug !== "",
  ],
  quorate_repair_in_progress: [
    "Whether the member is repairing its database (1) or not (0).",
    (current) => current.repairState !== "",
  ],
  quorate_repair_timestamp_seconds: [
    "End of the last repair, if that was automatic. Otherwise 0.",
    (current) => (current.repairRequested ? 0 : Number(current.repairTimeUs) / 1e6),
  ],
  quorate_repairs_total: [
    "Repairs of the database or the WAL. The count survives restarts.",
    (current) => current.repairs,
  ],
};

/**
 * The metrics of scrubs (full verifications of the WAL and the database) and of repairs of the corruption that a member
 * finds. `metrics.own` registers a metric that etcd lacks.
 * @param condition the member's current report on these; undefined while the member is starting.
 */
export function collectIntegrity(metrics: Metrics, condition: () => IntegrityCondition | undefined): void {
  const cells = Object.entries(families).map(([name, [help, read]]) => {
    const type = name.endsWith("_total") ? "counter" : "gauge";
    return { cell: (metrics.own(name, { type, help, labels: [] }) as Family<GaugeCell | CounterCell>).with(), read };
  });
  metrics.onCollect(() => {
    const current = condition();
    for (const { cell, read } of current === undefined ? [] : cells) {
      const value = Number(read(current as IntegrityCondition));
      if ("set" in cell) cell.set(value);
      else cell.add(Math.max(0, value - cell.value));
    }
  });
}
