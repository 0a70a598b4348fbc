import { assert } from "@quorate/common";
import { backupSettings, s3Settings } from "./backup-settings.js";
import { localSettingsOf } from "./cluster-settings.js";
import type { Config, RegistrySettings } from "./config.js";
import { effectiveDefaults } from "./effective-defaults.js";
import { type FeatureGate, gateStates } from "./feature-gates.js";
import { joinSettings } from "./join-settings.js";
import { listenerSettings, authenticatesByCertificate } from "./listener-policy.js";
import { auditSettingsOf, type LogSettings } from "./log-settings.js";
import type { SettingName, Settings } from "./settings.js";
import { startFields } from "./start-fields.js";
import { bcryptCosts } from "./start-checks.js";
import { autoCompactionOf, quotaBytesOf } from "./store-settings.js";
import { parseTokenConfig, type TokenConfig } from "./token-config.js";
import { divideMemory } from "./memory-budget.js";

/** Shorter intervals between watch progress notifications are raised to this. */
const progressMinMs = 100;
/** Shorter peer timeouts are raised to this. */
export const peerTimeoutMinMs = 5000;
const requestTimeoutBaseMs = 5000;

/** Converts validated settings to a `Config`. `availableBytes` caps the memory limit. */
export function buildConfig(
  settings: Settings,
  { log, isGiven }: Readonly<{ log: LogSettings; isGiven(name: SettingName): boolean }>,
  availableBytes = Number.MAX_SAFE_INTEGER,
): Config {
  const gates = gateStates(settings["feature-gates"]);
  const isGateOn = (name: FeatureGate): boolean => gates.some((gate) => gate.name === name && gate.isOn);
  return deepFreeze({
    name: settings.name,
    dataDir: settings["data-dir"],
    walDir: settings["wal-dir"] === "" ? undefined : settings["wal-dir"],
    migrateFromEtcd: settings["migrate-from-etcd"],
    bootstrap: {
      initialCluster: settings["initial-cluster"],
      srv:
        settings["discovery-srv"] === ""
          ? undefined
          : { domain: settings["discovery-srv"], suffix: settings["discovery-srv-name"] },
      registry: registrySettings(settings),
      join: joinSettings(settings),
      token: settings["initial-cluster-token"],
      isNewCluster: settings["initial-cluster-state"] === "new",
      advertisedPeerUrls: settings["initial-advertise-peer-urls"],
      forcesNewCluster: settings["force-new-cluster"],
      strictReconfigCheck: settings["strict-reconfig-check"],
      learnersMax: settings["max-learners"],
    },
    advertisedClientUrls: settings["advertise-client-urls"].map((url) => url.text),
    ...listenerSettings(settings),
    // Fault masking hides a faulty member from clients, by sending them to another member and moving the leadership.
    raft: { ...raftConfig(settings), masksFaults: isGateOn("FaultMasking") },
    store: storeConfig(settings),
    limits: limitsConfig(settings),
    apiThreads: settings["front-threads"],
    memory: Object.seal({
      ...divideMemory(Math.min(settings["memory-limit"] || availableBytes, availableBytes), {
        apiThreads: settings["front-threads"],
      }),
      availableBytes,
      configuredBytes: settings["memory-limit"] || undefined,
    }),
    blockFile: { directory: settings["block-file-dir"] || undefined, bytesMax: settings["block-file-size"] },
    http: {
      isGatewayOn: settings["enable-grpc-gateway"],
      corsOrigins: settings.cors,
      hostWhitelist: allWhenEmpty(settings["host-whitelist"]),
      isPprofOn: settings["enable-pprof"] || log.level === "debug",
      console: !settings["enable-console"] ? "off" : settings["console-read-only"] ? "read-only" : "on",
    },
    auth: {
      tokens: tokenConfigOf(settings),
      bcryptCost: bcryptCost(settings["bcrypt-cost"]),
      authenticatesByCertificate: authenticatesByCertificate(settings),
    },
    log,
    audit: auditSettingsOf(settings),
    metrics: metricsConfig(settings),
    tracing: tracingConfig(settings),
    maintenance: {
      autoCompaction: autoCompactionOf(settings),
      corruptCheckMs: settings["corrupt-check-time"],
      compactHashCheckMs: isGateOn("CompactHashCheck") ? settings["compact-hash-check-time"] : 0,
      downgradeCheckMs: settings["downgrade-check-time"],
      transfersFromSlowDisk: settings["move-leader-from-slow-disk"],
    },
    integrity: { scrubIntervalMs: settings["scrub-interval"], isAutoRepairOn: settings["auto-repair"] },
    backup: backupSettings(settings, isGiven),
    s3: s3Settings(settings),
    checksDataAtStart: isGateOn("InitialCorruptCheck"),
    gates,
    localSettings: localSettingsOf(settings, isGiven),
    startLogFields: startFields(settings),
  });
}

function registrySettings(settings: Settings): RegistrySettings | undefined {
  if (settings["discovery-endpoints"].length === 0) return undefined;
  const insecureSkipVerify = settings["discovery-insecure-skip-tls-verify"];
  const files = {
    ...(settings["discovery-cacert"] === "" ? {} : { ca: { file: settings["discovery-cacert"] } }),
    ...(settings["discovery-cert"] === "" ? {} : { cert: { file: settings["discovery-cert"] } }),
    ...(settings["discovery-key"] === "" ? {} : { key: { file: settings["discovery-key"] } }),
  };
  const isTlsWanted = Object.keys(files).length > 0 || insecureSkipVerify || !settings["discovery-insecure-transport"];
  const [user, password] = [settings["discovery-user"], settings["discovery-password"]];
  return {
    token: settings["discovery-token"],
    endpoints: settings["discovery-endpoints"],
    dialTimeoutMs: settings["discovery-dial-timeout"],
    requestTimeoutMs: settings["discovery-request-timeout"],
    keepAlive: { everyMs: settings["discovery-keepalive-time"], timeoutMs: settings["discovery-keepalive-timeout"] },
    tls: isTlsWanted ? { ...files, insecureSkipVerify } : undefined,
    credentials: user === "" || password === "" ? undefined : { user, password },
  };
}

function raftConfig(settings: Settings): Config["raft"] {
  const heartbeatMs = settings["heartbeat-interval"];
  const electionMs = settings["election-timeout"];
  return {
    heartbeatMs,
    electionMs,
    electionTicks: Math.floor(electionMs / heartbeatMs),
    advancesFirstElection: settings["initial-election-tick-advance"],
    isPreVoteOn: settings["pre-vote"],
    snapshotCount: settings["snapshot-count"] || effectiveDefaults["snapshot-count"],
    catchUpEntries: settings["snapshot-catchup-entries"],
    snapshotsKept: settings["max-snapshots"],
    logFilesKept: settings["max-wals"],
    readTimeoutMs: Math.max(settings["raft-read-timeout"], peerTimeoutMinMs),
    writeTimeoutMs: Math.max(settings["raft-write-timeout"], peerTimeoutMinMs),
  };
}

function storeConfig(settings: Settings): Config["store"] {
  return {
    quotaBytes: quotaBytesOf(settings),
    configuredQuotaBytes: settings["quota-backend-bytes"],
    batchIntervalMs: settings["backend-batch-interval"] || effectiveDefaults["backend-batch-interval"],
    compactionBatchLimit: settings["compaction-batch-limit"] || effectiveDefaults["compaction-batch-limit"],
    compactionSleepMs: settings["compaction-sleep-interval"],
    dataFormatMax: settings["max-data-format"],
    unsafeNoSync: settings["unsafe-no-fsync"],
    isMemoryLocked: settings["memory-mlock"],
    defragmentMegabytes: settings["bootstrap-defrag-threshold-megabytes"],
  };
}

function limitsConfig(settings: Settings): Config["limits"] {
  const progressMs = settings["watch-progress-notify-interval"];
  return {
    requestBytesMax: settings["max-request-bytes"],
    txnOperationsMax: settings["max-txn-ops"],
    concurrentStreamsMax: settings["max-concurrent-streams"],
    requestTimeoutMs: requestTimeoutBaseMs + 2 * settings["election-timeout"],
    slowApplyMs: settings["warning-apply-duration"],
    slowRequestMs: settings["warning-unary-request-duration"] || effectiveDefaults["warning-unary-request-duration"],
    watchProgressMs:
      progressMs === 0 ? effectiveDefaults["watch-progress-notify-interval"] : Math.max(progressMs, progressMinMs),
  };
}

function metricsConfig(settings: Settings): Config["metrics"] {
  const address = settings["metrics-export-address"];
  return {
    isExtensive: settings.metrics === "extensive",
    prefixes: [...new Set(settings["metrics-prefixes"])],
    export:
      address === ""
        ? undefined
        : {
            address,
            intervalMs: settings["metrics-export-interval"],
            ...serviceNames(settings),
          },
  };
}

function tracingConfig(settings: Settings): Config["tracing"] {
  if (!settings["enable-distributed-tracing"]) return undefined;
  const address = settings["distributed-tracing-address"];
  // A setting that has its default leaves the choice to the OTEL_* variables.
  return {
    address: address === "localhost:4317" || address === "" ? undefined : address,
    ...serviceNames(settings),
    samplingPerMillion: settings["distributed-tracing-sampling-rate"],
    isVerbose: settings["distributed-tracing-verbose"],
  };
}

/** The service names that metrics and traces share. An empty name leaves the choice to the OTEL_* variables. */
function serviceNames(settings: Settings): { serviceName: string; instanceId: string; defaultInstanceId: string } {
  const serviceName = settings["distributed-tracing-service-name"];
  return {
    serviceName: serviceName === "etcd" ? "" : serviceName,
    instanceId: settings["distributed-tracing-instance-id"],
    defaultInstanceId: settings.name,
  };
}

/** The settings have been checked by now. */
function tokenConfigOf(settings: Settings): TokenConfig {
  const plan = parseTokenConfig(settings["auth-token"], settings["auth-token-ttl"]);
  assert(!("problem" in plan), "only settings that can be carried out become a configuration");
  return plan;
}

function bcryptCost(given: number): number {
  return given < bcryptCosts.min || given > bcryptCosts.max ? bcryptCosts.defaultCost : given;
}

function allWhenEmpty(names: readonly string[]): readonly string[] {
  return names.length === 0 || (names.length === 1 && names[0] === "") ? ["*"] : names;
}

/** Freezes recursively. An object that is already sealed stays writable, which lets the memory budget be resized. */
function deepFreeze<Value>(value: Value): Value {
  if (typeof value !== "object" || value === null || Object.isSealed(value)) return value;
  Object.freeze(value);
  for (const part of Object.values(value)) deepFreeze(part);
  return value;
}
