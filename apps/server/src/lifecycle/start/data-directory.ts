import { accessSync, existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { findDirectoryProblem, inheritOwner, isNoSpace } from "@quorate/common/internal";
import type { Directories } from "@quorate/datadir";
import { unfinishedRestoreIn } from "@quorate/datadir/internal";
import type { LogLine } from "../../config/log-line.js";
import { pathErrorAdvice } from "../../failure/advice.js";
import { bootstrapFailed, fatal, panic, type StartFailure, withAdvice } from "../../failure/start-failure.js";
import { codeOf, reasonOf } from "../../failure/system-error.js";

const privateMode = 0o700;
const fileMode = 0o600;

/** The result of inspecting a data directory, with the lines to log about it. */
export type DataDirectory = Readonly<{ kind: "directory"; isEmpty: boolean; lines: readonly LogLine[] }>;

/**
 * Inspects a data directory, and rejects an unfinished restore or the directory of etcd's v2 proxy. A missing one
 * counts as empty.
 */
export function identifyDataDirectory(path: string): DataDirectory | StartFailure {
  let names: readonly string[];
  try {
    names = readdirSync(path).sort();
  } catch (error) {
    if (codeOf(error) === "ENOENT") return directoryResult(path, true, []);
    const operation = codeOf(error) === "ENOTDIR" ? "readdirent" : "open";
    const fields = { dir: path, error: `${operation} ${path}: ${reasonOf(error)}` };
    return withAdvice(fatal("failed to list data directory", fields), pathErrorAdvice(path, reasonOf(error)));
  }
  const unfinished = unfinishedRestoreIn(names);
  if (unfinished !== undefined) {
    const failure = bootstrapFailed(`${join(path, unfinished)} belongs to a restore or import that has not finished`);
    return withAdvice(
      failure,
      "Wait for it to end. If it was interrupted, run the same command again before you start the member.",
    );
  }
  const lines: LogLine[] = names
    .filter((name) => name !== "member" && name !== "proxy")
    .map((name) => {
      const fields = { filename: name, "data-dir": path };
      return { level: "warn", message: "found invalid file under data directory", fields };
    });
  const isMember = names.includes("member");
  if (!names.includes("proxy")) return directoryResult(path, !isMember, lines);
  const failure = isMember
    ? fatal("invalid datadir; both member and proxy directories exist", undefined, lines)
    : panic("v2 http proxy has already been deprecated in 3.6", { "dir-type": "proxy" }, lines);
  return withAdvice(
    failure,
    `${join(path, "proxy")} is left from etcd's v2 proxy. Move it away, then start the member again.`,
  );
}

function directoryResult(path: string, isEmpty: boolean, earlierLines: readonly LogLine[]): DataDirectory {
  const message = isEmpty ? "Initialize and start etcd server" : "server has already been initialized";
  const line: LogLine = {
    level: "info",
    message,
    fields: { "data-dir": path, "dir-type": isEmpty ? "empty" : "member" },
  };
  return { kind: "directory", isEmpty, lines: [...earlierLines, line] };
}

/** Makes the directories that are missing, and tries to write into them. @returns warnings, or why the start cannot go on. */
export function prepareDirectories(directories: Directories): readonly LogLine[] | StartFailure {
  const pathProblem = [directories.snapshots, directories.log].map(findDirectoryProblem).find(Boolean);
  if (pathProblem !== undefined) return bootstrapFailed(pathProblem);
  const lines: LogLine[] = [];
  const wanted = [
    [directories.data, "cannot access data directory"],
    [directories.member, "cannot access member directory"],
    [directories.snapshots, "failed to create snapshot directory"],
  ] as const;
  for (const [path, errorPrefix] of wanted) {
    const result = touchDirectory(path);
    lines.push(...result.lines);
    if (result.error !== undefined) {
      return withAdvice(bootstrapFailed(`${errorPrefix}: ${result.error}`, lines), pathErrorAdvice(path, result.error));
    }
  }
  const log = touchDirectory(directories.log);
  lines.push(...log.lines);
  return log.error === undefined ? lines : logDirectoryFailed(directories.log, log.error, lines);
}

function logDirectoryFailed(path: string, error: string, earlierLines: readonly LogLine[]): StartFailure {
  const fields = { "tmp-dir-path": `${path}.tmp`, "dir-path": path, error };
  const line: LogLine = { level: "warn", message: "failed to create a temporary WAL directory", fields };
  return withAdvice(panic("failed to create WAL", { error }, [...earlierLines, line]), pathErrorAdvice(path, error));
}

function touchDirectory(path: string): { lines: readonly LogLine[]; error: string | undefined } {
  const lines: LogLine[] = [];
  try {
    if (existsSync(path)) lines.push(...permissionLines(path));
    else makeDirectories(path);
    const probe = join(path, ".touch");
    if (existsSync(probe)) return { lines, error: undefined }; // It may be somebody else's file.
    attempt(`open ${probe}`, () => writeFileSync(probe, "", { mode: fileMode }));
    rmSync(probe, { force: true });
    return { lines, error: undefined };
  } catch (error) {
    // A directory without free inodes is still writable: the files that are there may be all a start needs.
    if (error instanceof OperationError && isNoSpace(error.cause) && existsSync(path))
      return { lines, error: undefined };
    return { lines, error: error instanceof OperationError ? error.message : reasonOf(error) };
  }
}

/** A failed operation, named as Go names it: `mkdir /a: permission denied`. */
class OperationError extends Error {}

function attempt(operation: string, run: () => void): void {
  try {
    run();
  } catch (error) {
    throw new OperationError(`${operation}: ${reasonOf(error)}`, { cause: error });
  }
}

/** Makes a directory and its parents, one after the other, so that the one that fails is named. */
function makeDirectories(path: string): void {
  const parent = dirname(path);
  if (parent !== path && !existsSync(parent)) makeDirectories(parent);
  attempt(`mkdir ${path}`, () => {
    mkdirSync(path, { mode: privateMode });
    accessSync(path);
  });
  inheritOwner(path);
}

function permissionLines(path: string): readonly LogLine[] {
  const stat = statSync(path);
  const mode = stat.mode & 0o777;
  if (!stat.isDirectory() || mode === privateMode) return [];
  const error = `directory ${JSON.stringify(path)} exist, but the permission is "d${permissionString(mode)}". The recommended permission is "-rwx------" to prevent possible unprivileged access to the data`;
  return [{ level: "warn", message: "check file permission", fields: { error } }];
}

function permissionString(mode: number): string {
  return [6, 3, 0]
    .map((shift) => {
      const bits = (mode >> shift) & 7;
      return `${bits & 4 ? "r" : "-"}${bits & 2 ? "w" : "-"}${bits & 1 ? "x" : "-"}`;
    })
    .join("");
}
