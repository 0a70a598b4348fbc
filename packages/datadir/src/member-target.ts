import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, resolve, sep } from "node:path";
import { findDirectoryProblem, withCode } from "@quorate/common/internal";
import { DatadirError } from "./datadir-error.js";

/** Where a member is to be made. `walDir` undefined: the log goes beside the database. */
export type MemberTarget = Readonly<{ dataDir: string; walDir: string | undefined }>;

/** The same with absolute paths in which symbolic links are resolved. */
export type TargetPaths = Readonly<{ data: string; snap: string; log: string }>;

/** The directory in which a restore or an import builds its files. */
export const restoreStagingName = "restore.part";
/** A file in the data directory's staging directory, which lists the paths that are about to be moved into place. */
export const journalName = "moving";
/** The staging directory of earlier releases, which has the process ID in its name. */
const legacyStagingName = /^member\.\d+\.part$/;
const lostAndFoundName = "lost+found";

export function targetPaths({ dataDir, walDir }: MemberTarget): TargetPaths {
  const data = realPath(dataDir);
  return { data, snap: realPath(join(data, "member/snap")), log: realPath(walDir ?? join(data, "member/wal")) };
}

function realPath(path: string): string {
  const problem = findDirectoryProblem(path);
  if (problem !== undefined) throw withCode("datadir/path-not-utf8", new Error(problem));
  const absolute = resolve(path);
  const existing = nearestExisting(absolute);
  return join(realpathSync(existing), absolute.slice(existing.length));
}

/** The path itself, or the closest directory above it that exists. */
export function nearestExisting(path: string): string {
  return existsSync(path) ? path : nearestExisting(dirname(path));
}

export const isWithin = (path: string, directory: string): boolean =>
  path === directory || path.startsWith(directory + sep);

/** What an unfinished restore or import has left in a data directory, given the names in it. */
export function unfinishedRestoreIn(names: readonly string[]): string | undefined {
  // An earlier release could be started despite its staging directory. Such a member is valid.
  return names.find(
    (name) => name === restoreStagingName || (legacyStagingName.test(name) && !names.includes("member")),
  );
}

/**
 * Checks that a member can be made there without overwriting anything. A directory counts as empty
 * when it holds only `lost+found`, the empty directories of a member, and what an interrupted
 * attempt has left.
 * @returns what interrupted attempts have left, apart from their staging directories.
 * @throws DatadirError "datadir/not-empty", "datadir/exists".
 */
export function checkEmptyTarget(target: MemberTarget): readonly string[] {
  const paths = targetPaths(target);
  const moved = pathsMovedByInterruptedRestore(paths);
  const leftovers = [...moved];
  const isEmpty = (directory: string): boolean =>
    !existsSync(directory) ||
    readdirSync(directory).every((name) => {
      const path = join(directory, name);
      if (name === lostAndFoundName || name === restoreStagingName || moved.includes(path)) return true;
      if (directory === paths.data && legacyStagingName.test(name)) return leftovers.push(path) > 0;
      const real = existsSync(path) ? realpathSync(path) : undefined;
      const leadsToMemberDirectory = real !== undefined && (isWithin(paths.snap, real) || isWithin(paths.log, real));
      return leadsToMemberDirectory && !isWithin(directory, real) && isEmpty(real);
    });
  if (!falseOnError(() => isEmpty(paths.data))) {
    throw new DatadirError({ code: "datadir/not-empty", path: target.dataDir });
  }
  if (!falseOnError(() => isEmpty(paths.log))) {
    throw new DatadirError({ code: "datadir/exists", path: target.walDir ?? paths.log });
  }
  return [...new Set(leftovers)];
}

/**
 * As `checkEmptyTarget`. Like etcd's tool, it also refuses an existing empty log directory, unless the operator could
 * not simply remove it: a volume, a link, or a directory inside the data directory.
 * @throws DatadirError "datadir/not-empty", "datadir/exists".
 */
export function checkTarget(target: MemberTarget): void {
  checkEmptyTarget(target);
  const { walDir } = target;
  const { data, log } = targetPaths(target);
  if (walDir === undefined || !existsSync(log) || isWithin(log, data) || readdirSync(log).length > 0) return;
  const [logStats, parent] = [statSync(log), statSync(dirname(log))];
  const isVolume = logStats.uid !== parent.uid || logStats.dev !== parent.dev || isMountPoint(log);
  if (isVolume || lstatSync(resolve(walDir)).isSymbolicLink()) return;
  throw new DatadirError({ code: "datadir/exists", path: walDir });
}

/** Reads Linux's mount table, because a bind mount has the same device as its parent. */
function isMountPoint(path: string): boolean {
  const escaped = path.replaceAll(/[ \t\n\\]/g, (one) => `\\${one.charCodeAt(0).toString(8).padStart(3, "0")}`);
  return falseOnError(() =>
    readFileSync("/proc/self/mountinfo", "utf8")
      .split("\n")
      .some((line) => line.split(" ")[4] === escaped),
  );
}

function pathsMovedByInterruptedRestore({ data, snap, log }: TargetPaths): readonly string[] {
  const journal = join(data, restoreStagingName, journalName);
  // Every start creates the lock file. If it exists, the files belong to a member and are not leftovers.
  if (!existsSync(journal) || existsSync(join(data, "member/lock"))) return [];
  const listed = readFileSync(journal, "utf8").split("\0").slice(0, -1);
  const isOurs = (path: string): boolean => [data, snap, log].some((root) => isWithin(path, root));
  return listed.filter(
    (path) => path === resolve(path) && path !== data && basename(path) !== lostAndFoundName && isOurs(path),
  );
}

function falseOnError(check: () => boolean): boolean {
  try {
    return check();
  } catch {
    return false;
  }
}
