import type { Feature, Rpc } from "@quorate/core/contract";
import { backupRpcs } from "./backup/rpcs.js";
import { diagnosisRpcs } from "./diagnosis/rpcs.js";
import { integrityRpcs } from "./integrity/rpcs.js";
import { maintenanceRpcs } from "./maintenance/rpcs.js";
import { migrationRpcs } from "./migration/rpcs.js";
import { quotaRpcs } from "./quotas/rpcs.js";
import { settingsRpcs } from "./settings/rpcs.js";
import { usageRpcs } from "./usage/rpcs.js";
import { witnessRpcs } from "./witness/rpcs.js";

const rpcsByFeature = {
  settings: settingsRpcs,
  maintenance: maintenanceRpcs,
  diagnosis: diagnosisRpcs,
  backup: backupRpcs,
  migration: migrationRpcs,
  integrity: integrityRpcs,
  usage: usageRpcs,
  quotas: quotaRpcs,
  witness: witnessRpcs,
};

/** The features that a member must open, so that every declared RPC has a handler. */
export type OpenedFeatures = {
  [Name in keyof typeof rpcsByFeature]: Feature<keyof (typeof rpcsByFeature)[Name] & string>;
};

/** The RPCs of all features. The optional threads that serve client sockets load this file, but not the handlers. */
export const featureRpcs: readonly Rpc[] = Object.values(rpcsByFeature).flatMap((rpcs) => Object.values<Rpc>(rpcs));
