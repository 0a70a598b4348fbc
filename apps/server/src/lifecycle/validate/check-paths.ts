// Whether this user could create and write the member's files. Nothing is created to find that out.
import { accessSync, constants, existsSync, lstatSync, readdirSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { findDirectoryProblem } from "@quorate/common/internal";
import { databaseFilesOf, directoriesOf } from "@quorate/datadir/internal";
import { selfSignedFiles } from "../../certificates/self-signed.js";
import type { Config } from "../../config/config.js";
import { logStreams } from "../../config/log-settings.js";
import { fatal, type StartFailure } from "../../failure/start-failure.js";
import { codeOf, reasonOf } from "../../failure/system-error.js";

const { R_OK, W_OK, X_OK } = constants;

/** The member's directories, and the files in them that a start opens for writing. */
export function checkDirectories({ dataDir, walDir, tls, peerTls }: Config): StartFailure | undefined {
  const { data, member, snapshots, log, database } = directoriesOf(dataDir, walDir);
  const logFlag = walDir === undefined ? "--data-dir" : "--wal-dir";
  const directories = [data, member, snapshots].map((path) => ["--data-dir", path] as const);
  for (const [flag, path] of [...directories, [logFlag, log] as const]) {
    const error = findDirectoryProblem(path) ?? findDirectoryError(path, { isCreated: true, mode: R_OK });
    if (error !== undefined) return fatal(`${flag}: ${error}`);
  }
  const segments = existsSync(log) ? readdirSync(log).filter((name) => name.endsWith(".wal")) : [];
  const newest = segments.toSorted().slice(-1);
  const written = [join(member, "lock"), ...databaseFilesOf(database), ...newest.map((name) => join(log, name))];
  const errors = written.map((path) => findAccessError(path, R_OK | W_OK));
  for (const generated of [tls?.selfSigned, peerTls?.selfSigned]) {
    if (generated === undefined) continue;
    const files = Object.values(selfSignedFiles(generated.directory));
    if (files.every((path) => existsSync(path))) errors.push(...files.map((path) => findAccessError(path, R_OK)));
    else errors.push(findDirectoryError(generated.directory, { isCreated: true }));
  }
  const error = errors.find(Boolean);
  return error === undefined ? undefined : fatal(error);
}

/** Root may read every file, so its result does not hold for a member that runs as the owner of the data. */
export function findOtherOwner({ dataDir }: Config): number | undefined {
  const owner = process.geteuid?.() === 0 && existsSync(dataDir) ? statSync(dataDir).uid : 0;
  return owner === 0 ? undefined : owner;
}

export function checkLogFiles({ log, audit }: Config): StartFailure[] {
  const outputs = log.outputs.includes("/dev/null") ? [] : log.outputs.filter((path) => !logStreams.includes(path));
  const files = outputs.map((path) => ({ flag: "--log-outputs", path, isCreated: log.rotation !== undefined }));
  if (audit !== undefined) files.push({ flag: "--audit-log", path: audit.path, isCreated: true });
  return files.flatMap(({ flag, path, isCreated }) => {
    const error = !existsSync(path)
      ? findDirectoryError(dirname(path), { isCreated })
      : statSync(path).isDirectory()
        ? `${path} is a directory`
        : findAccessError(path, W_OK);
    const problem = error ?? (path.endsWith("/") ? `${path} is not the name of a file` : findNameError(path));
    return problem === undefined ? [] : [fatal(`${flag}: ${problem}`)];
  });
}

/**
 * Why no file can be created in a directory.
 * @param isCreated the member creates the directory and its parents if they are missing.
 * @param mode a further permission that is needed if the directory exists.
 */
export function findDirectoryError(
  path: string,
  { isCreated, mode = 0 }: Readonly<{ isCreated: boolean; mode?: number }>,
): string | undefined {
  let checked = path;
  while (isCreated && !hasEntry(checked) && dirname(checked) !== checked) checked = dirname(checked);
  try {
    accessSync(`${checked}/.`, W_OK | X_OK | (checked === path ? mode : 0));
    return findNameError(path);
  } catch (error) {
    return `cannot write to ${checked}: ${reasonOf(error)}`;
  }
}

/** A symbolic link to nothing counts, because it keeps a directory of that name from being created. */
function hasEntry(path: string): boolean {
  return errorOf(() => lstatSync(path)) === undefined;
}

/** A name that is too long, or a loop of symbolic links. */
function findNameError(path: string): string | undefined {
  return findAccessError(path, constants.F_OK);
}

/** A missing file is no error. */
function findAccessError(path: string, mode: number): string | undefined {
  const error = errorOf(() => accessSync(path, mode));
  return error === undefined || codeOf(error) === "ENOENT" ? undefined : `cannot open ${path}: ${reasonOf(error)}`;
}

function errorOf(call: () => unknown): unknown {
  try {
    return void call();
  } catch (error) {
    return error;
  }
}
