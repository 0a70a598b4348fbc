import { join } from "node:path";

/** The directories of a member, absolute or relative as they were given. */
export type Directories = Readonly<{ data: string; member: string; snapshots: string; log: string; database: string }>;

/** @param walDir the log's own directory; undefined: beside the database. */
export function directoriesOf(dataDir: string, walDir?: string): Directories {
  const member = join(dataDir, "member");
  const snapshots = join(member, "snap");
  return { data: dataDir, member, snapshots, log: walDir ?? join(member, "wal"), database: join(snapshots, "db") };
}

type StateFileSpec = Readonly<{
  /** The directory of the file. For "database", `name` is instead a suffix of the database's path. */
  base: "member" | "snapshots" | "database" | "log";
  name: string;
  /**
   * What the file is about. One about the "member" is moved aside when the member's data is replaced. One about the
   * "disk" stays.
   */
  describes: "member" | "disk";
}>;

/**
 * The small state files beside the log and the database. A snapshot or a repair replaces only the database, and removes
 * `suspect`. Their names and contents are a stable format, which older versions and the Helm chart read.
 */
export const stateFiles = {
  /** Exists from before a joining member has a log until it votes. */
  joining: { base: "member", name: "joining", describes: "disk" },
  /** Exists while the last start was one with --force-new-cluster. */
  forced: { base: "member", name: "forced", describes: "disk" },
  /** Reserves space for a start on a full disk. */
  spare: { base: "member", name: "spare-room", describes: "disk" },
  /** Says that the log must not be used again, for a reason that the next start could not detect by itself. */
  logOutdated: { base: "snapshots", name: "log-outdated", describes: "member" },
  /** The restore or import that the data comes from. */
  origin: { base: "database", name: ".origin", describes: "member" },
  /** The state of a migration, in which Quorate members replace the members of a running etcd cluster. */
  migration: { base: "database", name: ".migration", describes: "member" },
  /** Tells the next start that the database cannot be trusted. */
  suspect: { base: "database", name: ".suspect", describes: "member" },
  /** Lets the continuous backup notice a copied directory. */
  location: { base: "database", name: ".location", describes: "member" },
  /** The last segment of the continuous backup whose entries the member is known to have applied. */
  archived: { base: "database", name: ".archived", describes: "member" },
  /** Identifies the witness once the member has verified it with its peer. */
  witness: { base: "database", name: ".witness", describes: "member" },
  /** The schedule of scrubs, which are periodic checks for corruption, and the repair history. */
  integrity: { base: "database", name: ".integrity", describes: "disk" },
  /** The log may outlive the database's volume, so it has a copy of `origin`. */
  logOrigin: { base: "log", name: "owner.origin", describes: "member" },
  /** Tells apart clusters that were bootstrapped with the same settings. */
  generation: { base: "log", name: "owner.generation", describes: "member" },
  /**
   * The cluster was made from this member with --force-new-cluster, or restored from an empty snapshot, so members of
   * the old cluster may still connect.
   */
  recovered: { base: "log", name: "owner.recovered", describes: "member" },
  /** The data format in which the log rebuilds the database. */
  format: { base: "log", name: "owner.format", describes: "member" },
} as const satisfies Record<string, StateFileSpec>;

export type StateFile = keyof typeof stateFiles;

/** Receives the files of a replaced member, and is renamed when it has them all. */
export const setAsideStagingName = "lost.part";

/** A database and the files that SQLite keeps beside it. */
export function databaseFilesOf(path: string): readonly string[] {
  return ["", "-wal", "-shm", "-journal"].map((suffix) => path + suffix);
}

/** Where a corrupt database stays when another takes its place. */
export const corruptPath = (databasePath: string): string => `${databasePath}.damaged`;

/** Where a corrupt database stays if `corruptPath` is taken. The next repair replaces this file. */
export const latestCorruptPath = (databasePath: string): string => `${corruptPath(databasePath)}.latest`;
