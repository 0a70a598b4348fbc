// Builds the sentences that tell an operator how to recover from a failed start. Nothing here acts on them.
import type { Config } from "../config/config.js";

/** The settings that advice refers to. */
export type AdvisedMember = Pick<Config, "name" | "dataDir" | "walDir"> &
  Readonly<{ bootstrap: Pick<Config["bootstrap"], "advertisedPeerUrls" | "join"> & { forcesNewCluster?: boolean } }>;

/** Includes `--wal-dir`, because a WAL that is left there would bring the old member back. */
export function emptyDirectoriesAdvice({ dataDir, walDir }: AdvisedMember): string {
  return `move the contents of ${dataDir}${walDir === undefined ? "" : ` and ${walDir}`} away`;
}

/** How a member with empty directories becomes part of a running cluster. */
export function addMemberAdvice({ name, bootstrap }: AdvisedMember): string {
  if (bootstrap.join !== undefined) return "and start it again with --join";
  const urls = bootstrap.advertisedPeerUrls.map(({ text }) => text).join(",");
  return `run "quoratectl member add ${name} --peer-urls=${urls}", and start it with the settings that this prints`;
}

/** How a member whose data is lost gets a new identity and a new copy from the others. */
export function replaceMemberAdvice(member: AdvisedMember): string {
  if (member.bootstrap.join !== undefined) {
    return `replace member ${member.name}: ${emptyDirectoriesAdvice(member)} and start it again, so that --join removes its old ID and gets a new one`;
  }
  const remove = 'run "quoratectl member remove" with its ID from "quoratectl member list"';
  return `replace member ${member.name}: ${remove}, ${emptyDirectoriesAdvice(member)}, ${addMemberAdvice(member)}`;
}

/** The options after data loss. @param condition when they apply, if something else should be tried first. */
export function replaceOrRestoreAdvice(member: AdvisedMember, condition?: string): string {
  return `${replaceOrForceAdvice(member, condition)} If no member has intact data, restore the latest snapshot into a new data directory with "quorateutl snapshot restore".`;
}

/** Like `replaceOrRestoreAdvice`, for a member whose database is intact while its WAL is not. */
export function replaceOrSalvageAdvice(member: AdvisedMember, database: string, condition?: string): string {
  return `${replaceOrForceAdvice(member, condition)} If no member has intact data, run "quorateutl snapshot restore ${database} --skip-hash-check" with a new --data-dir; the latest writes may be missing from it.`;
}

export function lostDataAdvice(member: AdvisedMember): string {
  return `The cluster has seen this member run, but ${member.dataDir} holds no data. Check --data-dir, and that its volume is mounted. ${replaceOrRestoreAdvice(member, "the data is lost")}`;
}

function replaceOrForceAdvice(member: AdvisedMember, condition: string | undefined): string {
  const replace = `If ${condition === undefined ? "" : `${condition} and `}the other members have a quorum, ${replaceMemberAdvice(member)}.`;
  return `${replace} If they cannot regain one, stop them, and start the one with the newest data once with --force-new-cluster; then, for this member, ${emptyDirectoriesAdvice(member)}, ${addMemberAdvice(member)}.`;
}

/** What to do about a path on which a system call failed. @param reason the error's text, with its code or in Go's words. */
export function pathErrorAdvice(path: string, reason: string): string {
  const [, step] = adviceByPathError.find(([pattern]) => pattern.test(reason)) ?? [];
  return `${step?.(path) ?? `Check that the volume of ${path} is mounted and healthy (see dmesg), and that the member's user can write to it`}, then start the member again.`;
}

const adviceByPathError: readonly (readonly [RegExp, (path: string) => string])[] = [
  [/EROFS|read-only file system/, (path) => `Mount the file system of ${path} read-write`],
  [
    /EACCES|EPERM|permission denied|not permitted|readonly database/,
    (path) =>
      `Make the member's user the owner of ${path} and of everything in it (chown -R), with read and write permission`,
  ],
  [/ENOSPC|EDQUOT|no space left|disk is full/, (path) => `Free space on the file system of ${path}, or enlarge it`],
  [
    /ENOTDIR|EEXIST|not a directory|file exists/,
    (path) =>
      `Make ${path} a directory: mount the volume that a link on that path points to, or move the file there away`,
  ],
  [/EISDIR|is a directory/, (path) => `Move away the directory that stands where a file of ${path} belongs`],
  [/EMFILE|ENFILE|too many open files/, () => "Raise the limit of open files (LimitNOFILE= of the unit, or ulimit -n)"],
];
