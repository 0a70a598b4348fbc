import type { Rpc } from "../core/contract/rpc.js";
import { backupRpcs } from "./backup/rpcs.js";
import { diagnosisRpcs } from "./diagnosis/rpcs.js";
import { maintenanceRpcs } from "./maintenance/rpcs.js";
import { migrationRpcs } from "./migration/rpcs.js";

/** The RPCs of all features. API threads load this file, but not the handlers. */
export const featureRpcs: readonly Rpc[] = [maintenanceRpcs, diagnosisRpcs, backupRpcs, migrationRpcs].flatMap((rpcs) =>
  Object.values<Rpc>(rpcs),
);
