import type { WitnessReport } from "@quorate/core/witness";
import type { Metrics } from "@quorate/telemetry";
import type { CounterCell, Family, GaugeCell } from "@quorate/telemetry/internal";
import type { Member } from "../member/member.js";

type Core = Pick<Member["core"], "witness" | "witnessStatus">;
/** Reads a metric's value from the member's current report on the witness and from its counters. */
type Read = (now: WitnessReport & Core["witness"]["totals"] & Readonly<{ isRedundant: boolean }>) => number | boolean;

/**
 * A claim is a record that names one of two voters, which may then serve alone. A release ends that with a record that
 * names both again.
 */
const families: Readonly<Record<string, readonly [help: string, read: Read]>> = {
  quorate_witness_redundant: [
    "Whether the cluster would survive the loss of either voter (1) or not (0).",
    ({ isRedundant }) => isRedundant,
  ],
  quorate_witness_alone: ["Whether this member is a quorum by itself (1) or not (0).", ({ isAlone }) => isAlone],
  quorate_witness_failing: [
    "Whether this member's last access to the witness failed (1) or not (0).",
    ({ problem }) => problem !== undefined,
  ],
  quorate_witness_claims_total: ["Claims that let this member continue alone.", ({ claims }) => claims],
  quorate_witness_releases_total: ["Records of this member that name both voters.", ({ releases }) => releases],
  quorate_witness_failures_total: ["Failed accesses to the witness.", ({ failures }) => failures],
};

/** The series exist only while the cluster has a witness. `metrics.own` registers a metric that etcd lacks. */
export function collectWitness(metrics: Metrics, core: Core): void {
  const all = Object.entries(families).map(([name, [help, read]]) => {
    const type = name.endsWith("_total") ? "counter" : "gauge";
    return { family: metrics.own(name, { type, help, labels: ["url"] }) as Family<GaugeCell | CounterCell>, read };
  });
  metrics.onCollect(async () => {
    const isRedundant = core.witness.report() !== undefined && (await core.witnessStatus.isRedundant());
    const report = core.witness.report();
    for (const { family, read } of all) {
      family.reset();
      if (report === undefined) continue;
      const [cell, value] = [family.with(report.url), Number(read({ ...report, ...core.witness.totals, isRedundant }))];
      if ("set" in cell) cell.set(value);
      else cell.add(value);
    }
  });
}
