import { DatadirError } from "./datadir-error.js";
import { memberFilesOf, type MemberFiles } from "./member-files/member-files.js";

/**
 * In a migration, Quorate members replace the members of a running etcd cluster one by one. This record is kept by a
 * member that joined an etcd cluster or converted etcd's directory. It is a file beside the database, so it survives a
 * snapshot that replaces the database and is in none that is sent.
 */
export type MigrationRecord = Readonly<{
  /** The releases that the etcd members were last seen to run, such as `3.4.23`. */
  etcdReleases: readonly string[];
  /** The member has applied the entry that finishes the migration. */
  isFinished?: boolean | undefined;
  /** The last entry whose effect depends on the etcd release. This member never sends it to a joining member. */
  unreplayableIndex?: number | undefined;
  /** By hexadecimal ID, the entry from which older etcd releases list a learner as a voter. */
  mislistedLearners?: Readonly<Record<string, number>> | undefined;
  /**
   * Like `mislistedLearners`, for learners whose peer URLs were updated in the converted member's log. They count as
   * mislisted only if the etcd members turn out to run older releases.
   */
  updatedLearners?: Readonly<Record<string, number>> | undefined;
  /** By the low 16 bits of a member's ID, the entry that shows its first start since the active alarms last changed. */
  restartsDuringAlarm?: Readonly<Record<number, number>> | undefined;
  /** The member joined empty, and has not yet compared the cluster's data with its quota. */
  isQuotaUnchecked?: boolean | undefined;
  /** Why the member stopped itself. It does not start again on this data. */
  stoppedBecause?: string | undefined;
}>;

/**
 * @returns undefined for a member that never took part in a migration.
 * @throws DatadirError "datadir/corrupt"; the system's error.
 */
export function readMigration(databasePath: string): MigrationRecord | undefined {
  return migrationOf(memberFilesOf(databasePath));
}

/** As `readMigration`. */
export function migrationOf(files: MemberFiles): MigrationRecord | undefined {
  const [path, text] = [files.path("migration"), files.read("migration")];
  if (text === undefined) return undefined;
  try {
    const record = JSON.parse(text) as MigrationRecord;
    return { ...record, etcdReleases: record.etcdReleases.map(String) };
  } catch (error) {
    const reason = "it is not the record of a migration from etcd";
    throw new DatadirError({ code: "datadir/corrupt", path, reason }, { cause: error });
  }
}

export function encodeMigration(record: MigrationRecord | undefined): string | undefined {
  return record && `${JSON.stringify(record)}\n`;
}

/** Replaces the record atomically and durably. @throws the system's error. */
export function writeMigration(databasePath: string, record: MigrationRecord): void {
  memberFilesOf(databasePath).writeNow("migration", encodeMigration(record));
}
