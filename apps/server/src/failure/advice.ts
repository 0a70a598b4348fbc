// Builds the sentences that tell an operator how to recover from a failed start. Nothing here acts on them.
import type { Config } from "../config/config.js";

/** The settings that advice refers to. */
export type AdvisedMember = Pick<Config, "name" | "dataDir" | "walDir"> &
  Readonly<{ bootstrap: Pick<Config["bootstrap"], "advertisedPeerUrls" | "join"> & { forcesNewCluster?: boolean } }>;

/** Includes `--wal-dir`, because a WAL that is left there would bring the old member back. */
export function emptyDirectories({ dataDir, walDir }: AdvisedMember): string {
  return `move the contents of ${dataDir}${walDir === undefined ? "" : ` and ${walDir}`} away`;
}

/** How a member with empty directories becomes part of a running cluster. */
export function addMember({ name, bootstrap }: AdvisedMember): string {
  if (bootstrap.join !== undefined) return "and start it again with --join";
  const urls = bootstrap.advertisedPeerUrls.map(({ text }) => text).join(",");
  return `run "quoratectl member add ${name} --peer-urls=${urls}", and start it with the settings that this prints`;
}

/** How a member whose data is lost gets a new identity and a new copy from the others. */
export function replaceMember(member: AdvisedMember): string {
  if (member.bootstrap.join !== undefined) {
    return `replace member ${member.name}: ${emptyDirectories(member)} and start it again, so that --join removes its old ID and gets a new one`;
  }
  const remove = 'run "quoratectl member remove" with its ID from "quoratectl member list"';
  return `replace member ${member.name}: ${remove}, ${emptyDirectories(member)}, ${addMember(member)}`;
}

/** The options after data loss. @param condition when they apply, if something else should be tried first. */
export function replaceOrRestore(member: AdvisedMember, condition?: string): string {
  return `${replaceOrForce(member, condition)} If no member has intact data, restore the latest snapshot into a new data directory with "quorateutl snapshot restore".`;
}

/** Like `replaceOrRestore`, for a member whose database is intact while its WAL is not. */
export function replaceOrSalvage(member: AdvisedMember, database: string, condition?: string): string {
  return `${replaceOrForce(member, condition)} If no member has intact data, run "quorateutl snapshot restore ${database} --skip-hash-check" with a new --data-dir; the latest writes may be missing from it.`;
}

export function findLostData(member: AdvisedMember): string {
  return `The cluster has seen this member run, but ${member.dataDir} holds no data. Check --data-dir, and that its volume is mounted. ${replaceOrRestore(member, "the data is lost")}`;
}

function replaceOrForce(member: AdvisedMember, condition: string | undefined): string {
  const replace = `If ${condition === undefined ? "" : `${condition} and `}the other members have a quorum, ${replaceMember(member)}.`;
  return `${replace} If they cannot regain one, stop them, and start the one with the newest data once with --force-new-cluster; then, for this member, ${emptyDirectories(member)}, ${addMember(member)}.`;
}

/** What to do about a path on which a system call failed. @param reason the error's text, with its code or in Go's words. */
export function repairPath(path: string, reason: string): string {
  const [, step] = pathRepairs.find(([pattern]) => pattern.test(reason)) ?? [];
  return `${step?.(path) ?? `Check that the volume of ${path} is mounted and healthy (see dmesg), and that the member's user can write to it`}, then start the member again.`;
}

const pathRepairs: readonly (readonly [RegExp, (path: string) => string])[] = [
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
