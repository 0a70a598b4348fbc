import { existsSync } from "node:fs";
import { memberPaths } from "@quorate/datadir";
import { readDatabase } from "./readable-file.js";

/** What the data directory of a member holds. */
export type FoundMember = Readonly<{ kind: "quorate" | "etcd"; database: string; log: string }>;

/** Looks whose data directory it is. @throws DatadirError when there is no database in it. */
export function findMember(dataDir: string, walDir: string): FoundMember {
  const { database, log } = memberPaths(dataDir, walDir === "" ? undefined : walDir);
  return { kind: readDatabase(database, ({ kind }) => kind), database, log };
}

/** True when there is a database in a data directory. */
export function hasDatabase(dataDir: string): boolean {
  return existsSync(memberPaths(dataDir).database);
}
