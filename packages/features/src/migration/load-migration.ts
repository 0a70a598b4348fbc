import type { MemberFiles } from "@quorate/datadir";
import { encodeMigration, migrationOf } from "@quorate/datadir/internal";
import { MigrationStop, type StoredMigration } from "@quorate/state-machine";
import type { OpenMigration } from "./feature.js";

/** The migration record and its `save`. `saving` returns the pending write, or undefined if all is on disk. */
export type LoadedMigration = StoredMigration & Readonly<{ saving(): Promise<void> | undefined }>;

/**
 * Reads the record of a member that takes part in a migration from etcd, or once did.
 * A change is written in the background. The store's flush waits for that write, because a restart does not apply
 * flushed entries again and so could not repeat the change.
 * @throws MigrationStop when the member has stopped itself; DatadirError.
 */
export function loadMigration(files: MemberFiles, ports: { fatal(error: Error): void }): LoadedMigration | undefined {
  const record = migrationOf(files);
  if (record?.stoppedBecause !== undefined) {
    throw new MigrationStop({ code: "migration/stopped", reason: record.stoppedBecause });
  }
  let saving: Promise<void> | undefined;
  const save: StoredMigration["save"] = (next) => {
    // The process exits in this event loop iteration, so the write is synchronous.
    if (next.stoppedBecause !== undefined) return files.writeNow("migration", encodeMigration(next));
    const earlier = saving;
    // After a failed write this promise never settles, so the store flushes nothing more.
    const saved = new Promise<void>((resolve) => {
      Promise.all([earlier, files.write("migration", encodeMigration(next))]).then(() => {
        if (saving === saved) saving = undefined;
        resolve();
      }, ports.fatal);
    });
    saving = saved;
  };
  return record && { record, save, saving: () => saving };
}

let loading: Promise<typeof import("./active-migration.js")> | undefined;

/** Loads the code that only a migrating member runs. */
export async function importMigration(): Promise<OpenMigration> {
  loading ??= import("./active-migration.js");
  const { ActiveMigration } = await loading;
  return (dependencies, options, ports) => new ActiveMigration(dependencies, options, ports);
}
