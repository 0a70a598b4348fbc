import { readMigration, writeMigration } from "@quorate/datadir";
import { MigrationStop, type StoredMigration } from "@quorate/state-machine";
import type { OpenMigration } from "./feature.js";

/**
 * Reads the record of a member that takes part in a migration from etcd, or once did.
 * @throws MigrationStop when the member has stopped itself; DatadirError.
 */
export function loadMigration(databasePath: string): StoredMigration | undefined {
  const record = readMigration(databasePath);
  if (record?.stoppedBecause !== undefined) {
    throw new MigrationStop({ code: "migration/stopped", reason: record.stoppedBecause });
  }
  return record && { record, save: (next) => writeMigration(databasePath, next) };
}

let loading: Promise<typeof import("./active-migration.js")> | undefined;

/** Loads the code that only a migrating member runs. */
export async function importMigration(): Promise<OpenMigration> {
  loading ??= import("./active-migration.js");
  const { ActiveMigration } = await loading;
  return (parts, options, ports) => new ActiveMigration(parts, options, ports);
}
