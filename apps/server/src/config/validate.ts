import { formatGoDuration, messageOf } from "@quorate/common/internal";
import { isBindable, joinUrls, type MemberUrl } from "@quorate/datadir/internal";
import { parseCollector } from "@quorate/telemetry/internal";
import { findBackupProblem } from "./backup-settings.js";
import { gateStates } from "./feature-gates.js";
import { findJoinProblem } from "./join-settings.js";
import type { LogLine } from "./log-line.js";
import { findAuditProblem } from "./log-settings.js";
import { type SettingName, settingNames, type Settings } from "./settings.js";
import { findCompactionModeProblem } from "./store-settings.js";
import { isQuoted } from "./stray-characters.js";
import { parseTlsVersion } from "./tls-settings.js";
import { memoryLimitMin } from "./memory-budget.js";

const electionMaxMs = 50_000;
const exportMinMs = 1000;
/** Limited, because the key of every change is compared with each prefix. */
const prefixesMax = 32;
/** The main thread could not keep up with more API threads. */
const apiThreadsMax = 64;
/** Exported because, as in etcd, this error also causes a second log line. */
export const unsetAdvertiseError = "--advertise-client-urls is required when --listen-client-urls is set explicitly";

type Rule = (settings: Settings, isGiven: (name: SettingName) => boolean) => string | undefined;

/**
 * Checks the settings against each other, in etcd's order.
 * @returns the texts of all rules that are broken.
 * @see etcd 3.7.1, embed.Config.Validate, which stops at the first one.
 */
export function validate(settings: Settings, isGiven: (name: SettingName) => boolean): readonly string[] {
  return rules.map((rule) => rule(settings, isGiven)).filter((error) => error !== undefined);
}

/** Warnings about settings that are legal. */
export function settingWarnings(settings: Settings, isGiven: (name: SettingName) => boolean): readonly LogLine[] {
  const lines: LogLine[] = [];
  const warn = (message: string, fields?: LogLine["fields"]): void => {
    lines.push(fields === undefined ? { level: "warn", message } : { level: "warn", message, fields });
  };
  if (isGiven("max-snapshots")) warn("--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.");
  if (isGiven("v2-deprecation")) {
    warn(
      "--v2-deprecation is deprecated and scheduled for removal in v3.8. The default value is enforced, ignoring user input.",
    );
  }
  for (const name of settingNames) {
    const given = settings[name];
    if (typeof given === "string" && isGiven(name) && isQuoted(given)) {
      warn("the value has quotes around it, and they count as a part of it", { flag: `--${name}` });
    }
  }
  if ((settings["discovery-user"] === "") !== (settings["discovery-password"] === "")) {
    warn("--discovery-user and --discovery-password count together only: nobody will be logged in");
  }
  if (settings["listen-client-http-urls"].length === 0) {
    warn("Running http and grpc server on single port. This is not recommended for production.");
  }
  if (settings.name === "default") {
    warn(
      "it isn't recommended to use default name, please set a value for --name. Note that etcd might run into issue when multiple members have the same default name",
      { name: settings.name },
    );
  }
  return lines;
}

const rules: readonly Rule[] = [
  (settings) => {
    if (settings["discovery-fallback"] !== "proxy") return undefined;
    return `v2 proxy is deprecated, and --discovery-fallback can't be configured as "proxy"`;
  },
  (settings) => {
    const bound = [
      ...settings["listen-peer-urls"],
      ...settings["listen-client-urls"],
      ...settings["listen-client-http-urls"],
      ...settings["listen-metrics-urls"],
    ];
    const wrong = bound.find((url) => !isBindable(url));
    return wrong === undefined ? undefined : `expected IP in URL for binding (${wrong.text})`;
  },
  (settings) => {
    const urls = settings["initial-advertise-peer-urls"];
    const wrong = emptyHost(urls);
    return wrong === undefined
      ? undefined
      : `--initial-advertise-peer-urls "${joinUrls(urls)}" must be "host:port" (${wrong})`;
  },
  (settings) => {
    const urls = settings["advertise-client-urls"];
    const wrong = emptyHost(urls);
    const form = `"host:port", "unix:/path/to/socket" or "unixs:/path/to/socket"`;
    return wrong === undefined
      ? undefined
      : `--advertise-client-urls "${joinUrls(urls)}" must be in the format ${form} (${wrong})`;
  },
  (settings) => {
    const state = settings["initial-cluster-state"];
    return state === "new" || state === "existing" ? undefined : `unexpected clusterState ${JSON.stringify(state)}`;
  },
  (settings) => {
    const ways = [
      settings["initial-cluster"] !== "",
      settings["discovery-srv"] !== "",
      settings["discovery-endpoints"].length > 0,
    ];
    if (ways.filter(Boolean).length < 2) return undefined;
    return 'multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", "discovery-endpoints" or "discovery-srv"';
  },
  (settings) => {
    const endpoints = settings["discovery-endpoints"];
    if ((settings["discovery-token"] !== "") !== endpoints.length > 0) {
      return "both --discovery-token and --discovery-endpoints must be set";
    }
    return endpoints.includes("") ? "--discovery-endpoints must not contain empty endpoints" : undefined;
  },
  checkTicks,
  (settings, isGiven) => {
    return isGiven("listen-client-urls") && settings["advertise-client-urls"].length === 0
      ? unsetAdvertiseError
      : undefined;
  },
  findCompactionModeProblem,
  (settings) => {
    const on = new Set(
      gateStates(settings["feature-gates"])
        .filter((gate) => gate.isOn)
        .map((gate) => gate.name),
    );
    if (!on.has("LeaseCheckpointPersist") || on.has("LeaseCheckpoint")) return undefined;
    return "enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint";
  },
  (settings) => {
    const ms = settings["compact-hash-check-time"];
    return ms > 0 ? undefined : `--compact-hash-check-time must be >0 (set to ${formatGoDuration(ms)})`;
  },
  (settings) => {
    const ms = settings["corrupt-check-time"];
    return ms >= 0 ? undefined : `--corrupt-check-time must be >=0 (set to ${formatGoDuration(ms)})`;
  },
  (settings) => {
    const ms = settings["scrub-interval"];
    return ms === 0 || ms >= 1000
      ? undefined
      : `--scrub-interval must be 0 or at least 1s (set to ${formatGoDuration(ms)})`;
  },
  checkTlsVersions,
  (settings) => {
    const ms = settings["metrics-export-interval"];
    return ms >= exportMinMs
      ? undefined
      : `--metrics-export-interval must be at least 1s (set to ${formatGoDuration(ms)})`;
  },
  ({ "metrics-export-address": address }) => {
    try {
      if (address !== "") parseCollector(address, { isTls: false });
      return undefined;
    } catch (error) {
      return `--metrics-export-address: ${messageOf(error)}`;
    }
  },
  (settings) => {
    const { length } = settings["metrics-prefixes"];
    return length > prefixesMax
      ? `--metrics-prefixes has ${length} prefixes, at most ${prefixesMax} can be counted`
      : undefined;
  },
  (settings) => {
    const count = settings["front-threads"];
    return count > apiThreadsMax ? `--front-threads is ${count}, and at most ${apiThreadsMax}` : undefined;
  },
  findAuditProblem,
  findBackupProblem,
  findJoinProblem,
  ({ "max-data-format": format }) =>
    format === 1 || format === 2 ? undefined : `--max-data-format is ${format}, but must be 1 or 2`,
  (settings) => {
    const [limit, threads] = [settings["memory-limit"], settings["front-threads"]];
    const needed = memoryLimitMin(threads);
    if (limit === 0 || limit >= needed) return undefined;
    const member = threads === 0 ? "a member" : `a member with --front-threads=${threads}`;
    return `--memory-limit is ${limit} bytes, but ${member} needs at least ${needed / 2 ** 20}MiB`;
  },
];

function emptyHost(urls: readonly MemberUrl[]): string | undefined {
  const wrong = urls.find((url) => !url.scheme.startsWith("unix") && url.host === "");
  return wrong === undefined ? undefined : `unexpected empty host (${wrong.text})`;
}

function checkTicks(settings: Settings): string | undefined {
  const heartbeat = settings["heartbeat-interval"];
  const election = settings["election-timeout"];
  if (heartbeat === 0) return `--heartbeat-interval must be >0 (set to ${heartbeat}ms)`;
  if (election === 0) return `--election-timeout must be >0 (set to ${election}ms)`;
  if (5 * heartbeat > election) {
    return `--election-timeout[${election}ms] should be at least as 5 times as --heartbeat-interval[${heartbeat}ms]`;
  }
  if (election <= electionMaxMs) return undefined;
  return `--election-timeout[${election}ms] is too long, and should be set less than ${electionMaxMs}ms`;
}

function checkTlsVersions(settings: Settings): string | undefined {
  const low = parseTlsVersion(settings["tls-min-version"]);
  if ("reason" in low) return low.reason;
  const high = parseTlsVersion(settings["tls-max-version"]);
  if ("reason" in high) return high.reason;
  if (low.version === "TLSv1.3" && high.version === "TLSv1.2") {
    return `min version (${settings["tls-min-version"]}) is greater than max version (${settings["tls-max-version"]})`;
  }
  if (low.version !== "TLSv1.3" || settings["cipher-suites"].length === 0) return undefined;
  return "cipher suites cannot be configured when only TLS1.3 is enabled";
}
