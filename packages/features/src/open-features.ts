import type { MemberId } from "@quorate/common";
import type { OriginChecker } from "@quorate/common/internal";
import type { Core } from "@quorate/core";
import type { Features } from "@quorate/core/contract";
import type { PeerHistory } from "@quorate/core/origin";
import type { MemberBackup } from "./backup/backup-port.js";
import { type BackupDependencies, openBackupFeature } from "./backup/feature.js";
import { openDiagnosis } from "./diagnosis/feature.js";
import type { RequestTraces } from "./diagnosis/request-traces.js";
import type { OpenedFeatures } from "./feature-rpcs.js";
import { type Integrity, type IntegrityDependencies, openIntegrity } from "./integrity/feature.js";
import type { CorruptionCheck } from "./maintenance/corruption-check.js";
import { openMaintenance } from "./maintenance/feature.js";
import type { OriginRecord } from "./origin/origin-check.js";
import { Migration, type OpenMigration } from "./migration/feature.js";
import { openQuotas, type QuotaUse } from "./quotas/feature.js";
import type { SettingsCatalog } from "./settings/catalog.js";
import { openSettings } from "./settings/feature.js";
import { openUsage } from "./usage/feature.js";
import type { LoadPeriod } from "./usage/load-period.js";
import { openWitnessFeature } from "./witness/feature.js";
import type { WitnessStatus } from "./witness/status.js";

/** What the rest of the daemon uses of the features. */
export type FeatureAccess = Readonly<{
  /** The description of this member's log history, for a peer that suspects that its own log is stale or foreign. */
  history(): PeerHistory;
  /**
   * Decides what to do when the peer port has rejected a call because the two members' data has different origins, such
   * as different restored snapshots.
   */
  onOriginMismatch: NonNullable<OriginChecker["mismatch"]>;
  /** Whether this member should exit, now that the given peer reports that it was removed from the cluster. */
  believesRemoval(by: MemberId): boolean;
  /** Compares the data of this member with that of the others. */
  corruptionCheck: CorruptionCheck;
  /** Keeps the log safe for etcd members while the cluster migrates from etcd. */
  migration: Migration;
  /** Retains traces of slow and failed requests. */
  traces: RequestTraces;
  /** Undefined without `--backup-url`. */
  backup: MemberBackup | undefined;
  /** Scrubs (full verifications of the WAL and the database), and the response to corruption. */
  integrity: Integrity;
  /** Whether a cluster of two voters and a witness would survive the loss of either. */
  witnessStatus: Pick<WitnessStatus, "isRedundant">;
  /** Counts the reads that an API thread has served itself. */
  addLoad(period: LoadPeriod): void;
  /** The quotas of key prefixes, with their use. */
  quotaUses(): QuotaUse[];
}>;

type FeatureDependencies = Readonly<{
  /** The restore or import from etcd that the member's data came from, as read at startup. */
  origin: OriginRecord;
  /** Present for a member that is migrating from etcd. */
  openMigration: OpenMigration | undefined;
  settingsCatalog: SettingsCatalog;
  createBackup: BackupDependencies["create"];
}> &
  IntegrityDependencies;

/** Creates the features of a member. They do not import each other: what one needs of another is passed here. */
export function openFeatures(
  core: Core,
  dependencies: FeatureDependencies,
): Readonly<{ features: Features; access: FeatureAccess }> {
  // This comes first, so that the other features begin with the cluster's settings.
  const settings = openSettings(core, dependencies.settingsCatalog);
  const maintenance = openMaintenance(core, dependencies.origin);
  const migration = new Migration(core, dependencies.openMigration);
  const usage = openUsage(core);
  const quotas = openQuotas(core);
  const witness = openWitnessFeature(core);
  const diagnosis = openDiagnosis(core, async (members) => [
    ...settings.findings(members),
    ...witness.status.findings(members),
    ...(await usage.findings(members)),
    ...(core.readIndexQueue.hasCaughtUp ? quotas.findings() : []),
  ]);
  const backup = openBackupFeature(core, { create: dependencies.createBackup, departures: migration.departures });
  const integrity = openIntegrity(core, dependencies);
  const opened: OpenedFeatures = {
    settings,
    maintenance,
    diagnosis,
    backup,
    migration,
    integrity,
    usage,
    quotas,
    witness,
  };
  const { originCheck, corruptionCheck } = maintenance;
  core.memberConditions.include(() => {
    // The generation, a hash of the cluster's first request, tells apart clusters with the same IDs. It is not reported
    // for a cluster that has had a member which records none, such as etcd (`isMixed`). `claim` is this member's
    // statement of where its data came from.
    const { generation = "", isMixed } = originCheck.history().claim;
    return { store: { generation: isMixed === true ? "" : generation } };
  });
  const { changes, traces } = diagnosis;
  return {
    features: {
      all: Object.values(opened),
      origins: originCheck,
      logGuard: migration,
      writeGuard: quotas.guard,
      changes,
    },
    access: {
      history: () => originCheck.history(),
      onOriginMismatch: originCheck.mismatch,
      believesRemoval: (by) => originCheck.believesRemoval(by),
      corruptionCheck,
      migration,
      traces,
      backup: backup.backup,
      integrity,
      witnessStatus: witness.status,
      addLoad: usage.addLoad,
      quotaUses: quotas.uses,
    },
  };
}
