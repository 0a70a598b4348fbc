import { mkdtempSync, rmSync } from "node:fs";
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
export type Finding = Readonly<{ isSound: boolean; text: string }>;

/**
 * Verifies the log and the database of a stopped member, and that they belong together. It changes nothing.
 * @param inWords formats an error for the user.
 */
export function verifyMember(paths: MemberPaths, inWords: (error: unknown) => string = String): readonly Finding[] {
  const findings: Finding[] = [];
  const looked = <T>(what: string, look: () => T): T | undefined => {
    try {
      return look();
    } catch (error) {
      findings.push({ isSound: false, text: `The ${what} cannot be used: ${inWords(error)}.` });
      return undefined;
    }
  };
  const log = looked("log", () => readMemberLog(paths.log));
  if (log !== undefined) findings.push(...logFindings(log));
  const applied = looked("database", () => {
    if (!hasForeignLog(paths.database)) return databaseFindings(paths.database, findings, inWords);
    findings.push({ isSound: true, text: "db-wal belongs to another state of the database, so a start ignores it." });
    const scratch = mkdtempSync(join(tmpdir(), "quorate-verify-"));
    try {
      const alone = readablePath(paths.database, () => scratch);
      return databaseFindings(alone, findings, inWords);
    } finally {
      rmSync(scratch, { recursive: true, force: true });
    }
  });
  if (log !== undefined && applied !== undefined) findings.push(together(log, applied));
  return findings;
}

function logFindings(log: MemberLog): Finding[] {
  const first = log.entries[0]?.Index;
  const last = log.entries.at(-1)?.Index;
  const held = first === undefined ? "no entries" : `entries ${first} to ${last}`;
  const whose = `member ${log.member.toString(16)} of cluster ${log.cluster.toString(16)}`;
  const findings = [{ isSound: true, text: `The log of ${whose} is sound and holds ${held}.` }];
  if (log.tornBytes === 0) return findings;
  const text = `Its last ${log.tornBytes} bytes were never finished. Nobody was told that they are written, and the next start cuts them off.`;
  return [...findings, { isSound: true, text }];
}

/** @returns the database's applied index. */
function databaseFindings(path: string, findings: Finding[], inWords: (error: unknown) => string): number {
  const database = openDatabaseFile(path);
  const { kind } = database;
  const applied = readMeta(database).appliedIndex ?? 0;
  database.close();
  const damage = kind === "quorate" ? findCorruption(path) : boltDamage(path, inWords);
  for (const text of damage) findings.push({ isSound: false, text: `The database is damaged: ${text}.` });
  if (damage.length === 0) {
    findings.push({ isSound: true, text: `The database is sound and has all entries up to ${applied}.` });
  }
  return applied;
}

function boltDamage(path: string, inWords: (error: unknown) => string): readonly string[] {
  const database = new BoltFileDatabase(path);
  try {
    database.check();
    return [];
  } catch (error) {
    return [inWords(error)];
  } finally {
    database.close();
  }
}

function together(log: MemberLog, applied: number): Finding {
  const first = Number(log.entries[0]?.Index ?? applied + 1);
  const last = Number(log.entries.at(-1)?.Index ?? log.snapshot?.index ?? 0);
  if (first > applied + 1) {
    const gap = applied + 1 === first - 1 ? `entry ${applied + 1} is` : `entries ${applied + 1} to ${first - 1} are`;
    return { isSound: false, text: `Between the database and the log ${gap} missing.` };
  }
  if (applied > last) {
    return { isSound: false, text: `The database has entry ${applied}, and the log ends with entry ${last}.` };
  }
  const open = last - applied;
  const rest = open === 0 ? "a start has nothing to repeat" : `a start will apply up to ${open} entries again`;
  return { isSound: true, text: `They belong together: ${rest}.` };
}
