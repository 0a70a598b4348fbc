import { existsSync } from "node:fs";
import { memberPaths } from "@quorate/datadir/internal";
import { readDatabase } from "./readable-file.js";

/** The format of a data directory, and the paths of its database and WAL. */
export type DataDirInfo = Readonly<{ kind: "quorate" | "etcd"; database: string; log: string }>;

/** Detects whether Quorate or etcd wrote a data directory. @throws DatadirError if it has no database. */
export function inspectDataDir(dataDir: string, walDir: string): DataDirInfo {
  const { database, log } = memberPaths(dataDir, walDir === "" ? undefined : walDir);
  return { kind: readDatabase(database, ({ kind }) => kind), database, log };
}

/** True when there is a database in a data directory. */
export function hasDatabase(dataDir: string): boolean {
  return existsSync(memberPaths(dataDir).database);
}
