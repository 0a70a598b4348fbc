import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findCorruption, hasForeignLog } from "@quorate/mvcc/internal";
import { BoltFileDatabase } from "./bolt-file-database.js";
import { openDatabaseFile } from "./database-file.js";
import { readMeta } from "./etcd-database.js";
import type { MemberPaths } from "./member-directory.js";
import { type MemberLog, readMemberLog } from "./member-log.js";
import { readablePath } from "./snapshot-source.js";

/** The result of one check, as a sentence for the user. */
export type Finding = Readonly<{ isOk: boolean; text: string }>;

/**
 * Verifies the log and the database of a stopped member, and that they belong together. It changes nothing.
 * @param describeError formats an error for the user.
 */
export function verifyMember(
  paths: MemberPaths,
  describeError: (error: unknown) => string = String,
): readonly Finding[] {
  const findings: Finding[] = [];
  const tryCheck = <T>(what: string, check: () => T): T | undefined => {
    try {
      return check();
    } catch (error) {
      findings.push({ isOk: false, text: `The ${what} cannot be used: ${describeError(error)}.` });
      return undefined;
    }
  };
  const log = tryCheck("log", () => readMemberLog(paths.log));
  if (log !== undefined) findings.push(...logFindings(log));
  const applied = tryCheck("database", () => {
    if (!hasForeignLog(paths.database)) return databaseFindings(paths.database, findings, describeError);
    findings.push({ isOk: true, text: "db-wal belongs to another state of the database, so a start ignores it." });
    using scratch = mkdtempDisposableSync(join(tmpdir(), "quorate-verify-"));
    const copyPath = readablePath(paths.database, () => scratch.path);
    return databaseFindings(copyPath, findings, describeError);
  });
  if (log !== undefined && applied !== undefined) findings.push(checkLogMatchesDatabase(log, applied));
  return findings;
}

function logFindings(log: MemberLog): Finding[] {
  const first = log.entries[0]?.Index;
  const last = log.entries.at(-1)?.Index;
  const entryRange = first === undefined ? "no entries" : `entries ${first} to ${last}`;
  const owner = `member ${log.member.toString(16)} of cluster ${log.cluster.toString(16)}`;
  const findings = [{ isOk: true, text: `The log of ${owner} is sound and holds ${entryRange}.` }];
  if (log.tornBytes === 0) return findings;
  const text = `Its last ${log.tornBytes} bytes were never finished. Nobody was told that they are written, and the next start cuts them off.`;
  return [...findings, { isOk: true, text }];
}

/** @returns the database's applied index. */
function databaseFindings(path: string, findings: Finding[], describeError: (error: unknown) => string): number {
  const database = openDatabaseFile(path);
  const { kind } = database;
  const applied = readMeta(database).appliedIndex ?? 0;
  database.close();
  const corruption = kind === "quorate" ? findCorruption(path) : boltCorruption(path, describeError);
  for (const text of corruption) findings.push({ isOk: false, text: `The database is damaged: ${text}.` });
  if (corruption.length === 0) {
    findings.push({ isOk: true, text: `The database is sound and has all entries up to ${applied}.` });
  }
  return applied;
}

function boltCorruption(path: string, describeError: (error: unknown) => string): readonly string[] {
  const database = new BoltFileDatabase(path);
  try {
    database.check();
    return [];
  } catch (error) {
    return [describeError(error)];
  } finally {
    database.close();
  }
}

function checkLogMatchesDatabase(log: MemberLog, applied: number): Finding {
  const first = Number(log.entries[0]?.Index ?? applied + 1);
  const last = Number(log.entries.at(-1)?.Index ?? log.snapshot?.index ?? 0);
  if (first > applied + 1) {
    const gap = applied + 1 === first - 1 ? `entry ${applied + 1} is` : `entries ${applied + 1} to ${first - 1} are`;
    return { isOk: false, text: `Between the database and the log ${gap} missing.` };
  }
  if (applied > last) {
    return { isOk: false, text: `The database has entry ${applied}, and the log ends with entry ${last}.` };
  }
  const unappliedEntries = last - applied;
  const rest =
    unappliedEntries === 0
      ? "a start has nothing to repeat"
      : `a start will apply up to ${unappliedEntries} entries again`;
  return { isOk: true, text: `They belong together: ${rest}.` };
}
