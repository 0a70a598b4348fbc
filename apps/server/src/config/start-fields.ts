import type { LogFields } from "@quorate/common";
import { formatGoDuration } from "@quorate/common/internal";
import { describeCluster, parseInitialCluster } from "@quorate/datadir/internal";
import { effectiveDefaults } from "./effective-defaults.js";
import { gateStates } from "./feature-gates.js";
import { withoutSecret } from "./secrets.js";
import type { Settings } from "./settings.js";
import { parseRetention } from "./start-checks.js";

/** As in etcd, this stage of `--v2-deprecation` applies whatever was configured. */
const v2Deprecation = "write-only";

/** The settings as fields of the log line "starting an etcd server", with etcd's names and formats. */
export function startFields(settings: Settings): LogFields {
  const urls = (name: "listen-peer-urls" | "listen-client-urls" | "listen-metrics-urls"): readonly string[] =>
    settings[name].map((url) => url.text);
  const cluster = parseInitialCluster(settings["initial-cluster"]);
  const retention = parseRetention(settings["auto-compaction-mode"], settings["auto-compaction-retention"]);
  // Go keeps a number of revisions in the same variable as a time, and prints it as nanoseconds.
  const retentionMs = typeof retention !== "number" ? 0 : retention / (isByRevision(settings) ? 1e6 : 1);
  const tickMs = settings["heartbeat-interval"];
  return {
    "force-new-cluster": settings["force-new-cluster"],
    "heartbeat-interval": formatGoDuration(tickMs),
    "election-timeout": formatGoDuration(tickMs * Math.floor(settings["election-timeout"] / tickMs)),
    "initial-election-tick-advance": settings["initial-election-tick-advance"],
    "snapshot-count": settings["snapshot-count"],
    "max-wals": settings["max-wals"],
    "max-snapshots": settings["max-snapshots"],
    "snapshot-catchup-entries": settings["snapshot-catchup-entries"],
    "initial-advertise-peer-urls": settings["initial-advertise-peer-urls"].map((url) => url.text),
    "listen-peer-urls": urls("listen-peer-urls"),
    "advertise-client-urls": settings["advertise-client-urls"].map((url) => url.text),
    "listen-client-urls": urls("listen-client-urls"),
    "listen-metrics-urls": urls("listen-metrics-urls"),
    "local-address": "",
    cors: [...settings.cors].sort(),
    "host-whitelist": [...settings["host-whitelist"]].sort(),
    "initial-cluster": typeof cluster === "string" ? settings["initial-cluster"] : describeCluster(cluster),
    "initial-cluster-state": settings["initial-cluster-state"],
    "initial-cluster-token": settings["initial-cluster-token"],
    "quota-backend-bytes": settings["quota-backend-bytes"] || effectiveDefaults["quota-backend-bytes"],
    "max-request-bytes": settings["max-request-bytes"],
    "max-concurrent-streams": settings["max-concurrent-streams"],
    "pre-vote": settings["pre-vote"],
    "feature-gates": gateStates(settings["feature-gates"])
      .filter((gate) => gate.isSet)
      .map(({ name, isOn }) => `${name}=${isOn}`)
      .join(","),
    "initial-corrupt-check": false,
    "corrupt-check-time-interval": formatGoDuration(settings["corrupt-check-time"]),
    "compact-check-time-interval": formatGoDuration(settings["compact-hash-check-time"]),
    "auto-compaction-mode": settings["auto-compaction-mode"],
    "auto-compaction-retention": formatGoDuration(retentionMs),
    "auto-compaction-interval": formatGoDuration(retentionMs),
    ...discoveryFields(settings),
    "downgrade-check-interval": formatGoDuration(settings["downgrade-check-time"]),
    "max-learners": settings["max-learners"],
    "v2-deprecation": v2Deprecation,
  };
}

function isByRevision(settings: Settings): boolean {
  return settings["auto-compaction-mode"] === "revision";
}

function discoveryFields(settings: Settings): LogFields {
  return {
    "discovery-token": withoutSecret("discovery-token", settings["discovery-token"]),
    "discovery-endpoints": withoutSecret("discovery-endpoints", settings["discovery-endpoints"].join(",")),
    "discovery-dial-timeout": formatGoDuration(settings["discovery-dial-timeout"]),
    "discovery-request-timeout": formatGoDuration(settings["discovery-request-timeout"]),
    "discovery-keepalive-time": formatGoDuration(settings["discovery-keepalive-time"]),
    "discovery-keepalive-timeout": formatGoDuration(settings["discovery-keepalive-timeout"]),
    "discovery-insecure-transport": settings["discovery-insecure-transport"],
    "discovery-insecure-skip-tls-verify": settings["discovery-insecure-skip-tls-verify"],
    "discovery-cert": settings["discovery-cert"],
    "discovery-key": settings["discovery-key"],
    "discovery-cacert": settings["discovery-cacert"],
    "discovery-user": withoutSecret("discovery-user", settings["discovery-user"]),
  };
}
