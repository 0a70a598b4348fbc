import type { FeatureGate } from "./feature-gates.js";
import type { LogLine } from "./log-line.js";
import type { SettingName, Settings } from "./settings.js";

/**
 * etcd settings for mechanisms that this server does not have. They are accepted, so that existing deployments start,
 * and a warning gives the reason why they have no effect.
 */
const settingsWithoutEffect: Readonly<Partial<Record<SettingName, string>>> = {
  "backend-batch-limit": "the write buffer is flushed by size, not by operation count",
  "backend-bbolt-freelist-type": "the database is SQLite, which keeps its free pages itself",
  "client-cert-file": "this member never connects to a client port of its own",
  "client-key-file": "this member never connects to a client port of its own",
  "max-snapshots": "a member keeps one database and no files of older snapshots",
  "socket-reuse-address": "listeners always set SO_REUSEADDR",
};

/** Feature gates of the same kind. */
const gatesWithoutEffect: Readonly<Partial<Record<FeatureGate, string>>> = {
  FastLeaseKeepAlive: "a renewal waits for the log only where it has to",
  LeaseCheckpoint: "the remaining TTL of leases is always checkpointed",
  LeaseCheckpointPersist: "the remaining TTL of leases is always checkpointed",
  PriorityRequest: "lease expiry does not wait behind client requests",
  SetMemberLocalAddr: "the system chooses the address from which other members are connected to",
  StopGRPCServiceOnDefrag: "a member goes on serving while it defragments",
  TxnModeWriteWithSharedBuffer: "it applies to a buffer of etcd's bbolt backend",
};

/** One warning for each of these settings and gates that is set. */
export function warnWithoutEffect(settings: Settings, isGiven: (name: SettingName) => boolean): readonly LogLine[] {
  const names = Object.keys(settingsWithoutEffect) as SettingName[];
  const flags = names.filter(isGiven).map((name) => [`--${name}`, settingsWithoutEffect[name]]);
  const gates = [...settings["feature-gates"].keys()].map((name) => [
    `--feature-gates=${name}`,
    gatesWithoutEffect[name],
  ]);
  return [...flags, ...gates].flatMap(([flag, reason]): readonly LogLine[] =>
    reason === undefined ? [] : [withoutEffectLine(String(flag), reason)],
  );
}

/** The warning for a setting that is accepted and changes nothing. */
export function withoutEffectLine(flag: string, reason: string): LogLine {
  return { level: "warn", message: "setting has no effect here", fields: { flag, reason } };
}
