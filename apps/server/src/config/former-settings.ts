import type { FeatureGate } from "./feature-gates.js";
import { choice, duration, flag, integer, type Setting, text } from "./setting.js";
import { type SettingName, settingNames, settingOf } from "./settings.js";

/** What has become of a setting that etcd 3.4, 3.5 or 3.6 has and 3.7 does not. */
export type FormerSetting =
  | Readonly<{ kind: "renamed"; to: SettingName }>
  | Readonly<{ kind: "gate"; to: FeatureGate }>
  /** `--debug`: a log level when it is true. */
  | Readonly<{ kind: "debug" }>
  /** No value has an effect. */
  | Readonly<{ kind: "obsolete"; setting: Setting<unknown>; reason: string }>
  /** Every value but the default asks for a feature that is missing. */
  | Readonly<{ kind: "unsupported"; setting: Setting<unknown>; reason: string; advice: string; fatalWhen: FatalWhen }>;

/** When a setting that asks for a missing feature stops a start. Otherwise it is a warning. */
export type FatalWhen = Readonly<{
  /** On the command line, where etcd 3.7 refuses it too. */
  asFlag: boolean;
  /** When a member without data has no other way to find its cluster, and would bootstrap a new one by mistake. */
  asOnlyBootstrap: boolean;
}>;

const renamed = (to: SettingName): FormerSetting => ({ kind: "renamed", to });
const gate = (to: FeatureGate): FormerSetting => ({ kind: "gate", to });

function obsolete<Value>(setting: Setting<Value>, reason: string): FormerSetting {
  return { kind: "obsolete", setting, reason };
}

function unsupported<Value>(
  setting: Setting<Value>,
  reason: string,
  advice: string,
  fatalWhen: FatalWhen,
): FormerSetting {
  return { kind: "unsupported", setting, reason, advice, fatalWhen };
}

const noV2Api = "the v2 API was removed in etcd 3.6";
const useV3Api = "Move its clients to the v3 API and remove the setting";
const noV2Proxy = "the v2 proxy was removed in etcd 3.6";
const noV2Discovery = "v2 discovery was removed in etcd 3.7";
const proxyTime = obsolete(integer(0, "uint", ""), noV2Proxy);

/** All former settings by the name of their flag, which is also their key in a file. */
export const formerSettings = {
  "experimental-backend-bbolt-freelist-type": renamed("backend-bbolt-freelist-type"),
  "experimental-bootstrap-defrag-threshold-megabytes": renamed("bootstrap-defrag-threshold-megabytes"),
  "experimental-compact-hash-check-time": renamed("compact-hash-check-time"),
  "experimental-compaction-batch-limit": renamed("compaction-batch-limit"),
  "experimental-compaction-sleep-interval": renamed("compaction-sleep-interval"),
  "experimental-corrupt-check-time": renamed("corrupt-check-time"),
  "experimental-distributed-tracing-address": renamed("distributed-tracing-address"),
  "experimental-distributed-tracing-instance-id": renamed("distributed-tracing-instance-id"),
  "experimental-distributed-tracing-sampling-rate": renamed("distributed-tracing-sampling-rate"),
  "experimental-distributed-tracing-service-name": renamed("distributed-tracing-service-name"),
  "experimental-downgrade-check-time": renamed("downgrade-check-time"),
  "experimental-enable-distributed-tracing": renamed("enable-distributed-tracing"),
  "experimental-max-learners": renamed("max-learners"),
  "experimental-memory-mlock": renamed("memory-mlock"),
  "experimental-peer-skip-client-san-verification": renamed("peer-skip-client-san-verification"),
  "experimental-snapshot-catchup-entries": renamed("snapshot-catchup-entries"),
  // etcd spells the key in a file differently from the flag.
  "experimental-snapshot-catch-up-entries": renamed("snapshot-catchup-entries"),
  "experimental-warning-apply-duration": renamed("warning-apply-duration"),
  "experimental-warning-unary-request-duration": renamed("warning-unary-request-duration"),
  "experimental-watch-progress-notify-interval": renamed("watch-progress-notify-interval"),
  "log-output": renamed("log-outputs"),

  "experimental-compact-hash-check-enabled": gate("CompactHashCheck"),
  "experimental-enable-lease-checkpoint": gate("LeaseCheckpoint"),
  "experimental-enable-lease-checkpoint-persist": gate("LeaseCheckpointPersist"),
  "experimental-initial-corrupt-check": gate("InitialCorruptCheck"),
  "experimental-set-member-localaddr": gate("SetMemberLocalAddr"),
  "experimental-stop-grpc-service-on-defrag": gate("StopGRPCServiceOnDefrag"),
  "experimental-txn-mode-write-with-shared-buffer": gate("TxnModeWriteWithSharedBuffer"),

  debug: { kind: "debug" },

  "discovery-proxy": obsolete(text("", ""), noV2Discovery),
  "experimental-wait-cluster-ready-timeout": obsolete(
    duration(0, ""),
    "a member serves clients once it has joined its cluster",
  ),
  "log-package-levels": obsolete(text("", ""), "--log-level applies to the whole member"),
  "next-cluster-version-compatible": obsolete(flag(false, ""), "it is for a downgrade from etcd 3.5 to 3.4"),
  "proxy-dial-timeout": proxyTime,
  "proxy-failure-wait": proxyTime,
  "proxy-read-timeout": proxyTime,
  "proxy-refresh-interval": proxyTime,
  "proxy-write-timeout": proxyTime,

  discovery: unsupported(
    text("", ""),
    noV2Discovery,
    "Bootstrap a new cluster with --initial-cluster, --discovery-srv or --discovery-endpoints",
    { asFlag: false, asOnlyBootstrap: true },
  ),
  "enable-v2": unsupported(flag(false, ""), noV2Api, useV3Api, { asFlag: true, asOnlyBootstrap: false }),
  "experimental-enable-v2v3": unsupported(text("", ""), noV2Api, useV3Api, { asFlag: true, asOnlyBootstrap: false }),
  proxy: unsupported(
    choice("off", ["off", "on", "readonly"], ""),
    noV2Proxy,
    'Run "etcd gateway start" or "etcd grpc-proxy start" instead',
    { asFlag: true, asOnlyBootstrap: true },
  ),
} as const satisfies Record<string, FormerSetting>;

export type FormerName = keyof typeof formerSettings;
/** The name of a current or a former setting. */
export type AcceptedName = SettingName | FormerName;

/** The names of all current and former settings, sorted. */
export const acceptedNames: readonly AcceptedName[] = [
  ...settingNames,
  ...(Object.keys(formerSettings) as FormerName[]),
].sort();

/** Whether etcd 3.7 no longer has a setting of this name. */
export function isFormerName(name: string): name is FormerName {
  return Object.hasOwn(formerSettings, name);
}

/** How a current or a former setting is parsed. */
export function syntaxOf(name: AcceptedName): Setting<unknown> {
  if (!isFormerName(name)) return settingOf(name);
  const former: FormerSetting = formerSettings[name];
  if (former.kind === "renamed") return { ...settingOf(former.to), fileKey: name };
  return "setting" in former ? former.setting : flag(false, "");
}
