import type { Metrics } from "@quorate/telemetry";
import type { GaugeCell } from "@quorate/telemetry/internal";
import { buildVersion } from "../ports/build-version.js";

/**
 * Publishes the version and the commit as labels, as is Prometheus's convention. `own` adds a metric that etcd lacks.
 */
export function collectBuild(metrics: Metrics): void {
  const [version = "", commit = ""] = buildVersion().split("+");
  const family = metrics.own("quorate_build_info", {
    type: "gauge",
    help: "Always 1. The labels are Quorate's version and its commit, which is empty when unknown.",
    labels: ["version", "commit"],
  });
  (family.with(version, commit) as GaugeCell).set(1);
}
