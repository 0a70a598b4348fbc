import { join } from "node:path";

/** The directories of a member, absolute or relative as they were given. */
export type Directories = Readonly<{ data: string; member: string; snapshots: string; log: string; database: string }>;

/** @param walDir the log's own directory; undefined: beside the database. */
export function directoriesOf(dataDir: string, walDir?: string): Directories {
  const member = join(dataDir, "member");
  const snapshots = join(member, "snap");
  return { data: dataDir, member, snapshots, log: walDir ?? join(member, "wal"), database: join(snapshots, "db") };
}

type StateFileRow = Readonly<{
  /** The directory of the file. For "database", `name` is instead a suffix of the database's path. */
  place: "member" | "snapshots" | "database" | "log";
  name: string;
  /** A "member" file is moved aside when the member's data is replaced. A "disk" file stays. */
  describes: "member" | "disk";
}>;

/**
 * The small state files beside the log and the database. A snapshot or a repair replaces only the database, and removes
 * `suspect`. Their names and contents are a stable format, which older versions and the Helm chart read.
 */
export const stateFiles = {
  /** Exists from before a joining member has a log until it votes. */
  joining: { place: "member", name: "joining", describes: "disk" },
  /** Exists while the last start was one with --force-new-cluster. */
  forced: { place: "member", name: "forced", describes: "disk" },
  /** Reserves space for a start on a full disk. */
  spare: { place: "member", name: "spare-room", describes: "disk" },
  /** The log must not be used again, for a reason that a start cannot see. */
  logOutdated: { place: "snapshots", name: "log-outdated", describes: "member" },
  /** The restore or import that the data comes from. */
  origin: { place: "database", name: ".origin", describes: "member" },
  migration: { place: "database", name: ".migration", describes: "member" },
  /** Tells the next start that the database cannot be trusted. */
  suspect: { place: "database", name: ".suspect", describes: "member" },
  /** Lets the continuous backup notice a copied directory. */
  location: { place: "database", name: ".location", describes: "member" },
  /** The last segment of the continuous backup whose entries the member is known to have applied. */
  archived: { place: "database", name: ".archived", describes: "member" },
  /** The store of the witness that the member has verified with its peer. */
  witness: { place: "database", name: ".witness", describes: "member" },
  /** The scrub schedule and the repair history. */
  integrity: { place: "database", name: ".integrity", describes: "disk" },
  /** The log may outlive the database's volume, so it has a copy of `origin`. */
  logOrigin: { place: "log", name: "owner.origin", describes: "member" },
  /** Tells apart clusters that were bootstrapped with the same settings. */
  generation: { place: "log", name: "owner.generation", describes: "member" },
  /** The cluster was forced from this member, or restored from an empty snapshot, so old members may still call. */
  recovered: { place: "log", name: "owner.recovered", describes: "member" },
  /** The data format in which the log rebuilds the database. */
  format: { place: "log", name: "owner.format", describes: "member" },
} as const satisfies Record<string, StateFileRow>;

export type StateFile = keyof typeof stateFiles;

/** Receives the files of a replaced member, and is renamed when it has them all. */
export const stageName = "lost.part";

/** A database and the files that SQLite keeps beside it. */
export function databaseFilesOf(path: string): readonly string[] {
  return ["", "-wal", "-shm", "-journal"].map((suffix) => path + suffix);
}

/** Where a corrupt database stays when another takes its place. */
export const damagedPath = (databasePath: string): string => `${databasePath}.damaged`;

/** Where it stays if that name is taken. The next repair replaces this file. */
export const latestDamagedPath = (databasePath: string): string => `${damagedPath(databasePath)}.latest`;
