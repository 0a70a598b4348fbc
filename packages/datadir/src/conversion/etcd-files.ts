import { closeSync, openSync, readdirSync, readSync } from "node:fs";
import { join } from "node:path";
import { memberPaths } from "../member-directory.js";
import type { MemberTarget } from "../member-target.js";

/**
 * A directory in the log directory, present while converted files are moved into place. etcd takes
 * it for its last log file and cannot open it, so etcd neither starts nor bootstraps a new member.
 */
export const guardName = "ffffffffffffffff-ffffffffffffffff.wal";

/** Each of etcd's log files begins with a length and a checksum record. */
const etcdLogStart = /^0[4-8]000000000000[08][0-7]080410/;
const boltStart = /^.{32}edda0ced/;

/**
 * Detects etcd's files in a member's directories. Reads a few bytes and changes nothing.
 * @returns "member": etcd's log. "converting": a conversion that only Quorate can complete. "database": etcd's database
 * without any log. "other-log": a log that is not etcd's.
 */
export function findEtcdFiles({
  dataDir,
  walDir,
}: MemberTarget): "member" | "converting" | "database" | "other-log" | "none" {
  const { database, log } = memberPaths(dataDir, walDir);
  const names = tryOr(() => readdirSync(log), []).filter((name) => name.endsWith(".wal"));
  if (names.includes(guardName)) return "converting";
  const [first] = names.sort();
  if (first === undefined) return boltStart.test(fileHeaderHex(database)) ? "database" : "none";
  return etcdLogStart.test(fileHeaderHex(join(log, first))) ? "member" : "other-log";
}

/** The first bytes of a file, in hexadecimal. */
function fileHeaderHex(path: string): string {
  return tryOr(() => {
    const file = openSync(path, "r");
    try {
      const bytes = Buffer.alloc(20);
      return bytes.toString("hex", 0, readSync(file, bytes, 0, bytes.length, 0));
    } finally {
      closeSync(file);
    }
  }, "");
}

function tryOr<T>(read: () => T, fallback: T): T {
  try {
    return read();
  } catch {
    return fallback; // opening the member reports what cannot be read
  }
}
