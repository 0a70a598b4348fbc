// Chooses the owner of a new file. A file that root adds to a service's existing data, for example under sudo, must
// stay usable for that service. A failed chown is never an error: containers and network file systems deny it, and root
// can work without it.
import {
  accessSync,
  chmodSync,
  closeSync,
  constants,
  fstatSync,
  lchownSync,
  lstatSync,
  openSync,
  readdirSync,
  type Stats,
  statSync,
} from "node:fs";
import { access, lchown, lstat, readdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import process from "node:process";

const readAndWrite = constants.R_OK | constants.W_OK;
/** Marks a directory such as /tmp, in which each user keeps their own files. */
const stickyBit = 0o1000;

const isRoot = (): boolean => process.geteuid?.() === 0;

/** Matches the names of a member's database, its WAL segments, and the files that every start creates beside them. */
const dataName = /^(db|lock|owner\.(format|generation)|[\da-f]{16}-[\da-f]{16}\.wal)$/;

/** Where a member's data is, seen from each directory in which it creates files. */
const dataDirectories = (path: string): string[] =>
  ["..", "../..", "../snap", "../member/snap"].map((to) => join(path, to));

const isFileOf = (uid: number, file: Stats | undefined): file is Stats => file?.isFile() === true && file.uid === uid;

/** @returns a file of the user's data beside `path`. */
function findDataOf(uid: number, path: string): Stats | undefined {
  for (const dataDirectory of dataDirectories(path)) {
    for (const name of ifPermitted(() => readdirSync(dataDirectory)) ?? []) {
      const file = dataName.test(name) ? lstatSync(join(dataDirectory, name), { throwIfNoEntry: false }) : undefined;
      if (isFileOf(uid, file)) return file;
    }
  }
  return undefined;
}

async function findDataInBackground(uid: number, path: string): Promise<Stats | undefined> {
  for (const dataDirectory of dataDirectories(path)) {
    for (const name of await readdir(dataDirectory).catch(() => [])) {
      const file = dataName.test(name) ? await lstat(join(dataDirectory, name)).catch(() => undefined) : undefined;
      if (isFileOf(uid, file)) return file;
    }
  }
  return undefined;
}

/** The mask of the permission bits of the group and of others, each included only if it may write the file. */
const otherWritersOf = ({ mode }: Stats): number =>
  (mode & constants.S_IWGRP ? 0o070 : 0) | (mode & constants.S_IWOTH ? 0o007 : 0);

/** Linux's flag for a descriptor that only names a file. Closing it does not release the process's locks. */
const openPathFlag = 0o10000000;

/**
 * If the existing data is writable by its group or by others, grants the new file the same access. The service may
 * depend on that: a container often runs as an arbitrary user, or as root without capabilities.
 * @returns the file whose owner and group the new file should get.
 */
function copySharedPermissions(path: string, data: Stats, directory: Stats): Stats {
  const classes = otherWritersOf(data);
  if (classes === 0 || process.platform !== "linux") return directory;
  // A change by name would follow a link that the directory's owner has put there meanwhile.
  const file = openSync(path, openPathFlag | constants.O_NOFOLLOW);
  try {
    const created = fstatSync(file);
    const granted = classes & (created.isDirectory() ? 0o777 : 0o666);
    if (shouldInherit(created, directory)) chmodSync(`/proc/self/fd/${file}`, (created.mode & 0o7777) | granted);
  } finally {
    closeSync(file);
  }
  return data;
}

/**
 * Excludes links, because the directory's owner could have replaced the new file with a link to any of root's files.
 */
function shouldInherit(created: Stats, directory: Stats): boolean {
  const hasNoOtherLinks = created.isDirectory() || (created.isFile() && created.nlink === 1);
  return hasNoOtherLinks && created.uid === 0 && (directory.mode & stickyBit) === 0;
}

/** A service can use root's files through their group. An explicit `reference` counts only if root does not own it. */
function mayBelongToService(owner: Stats, reference: string | undefined): boolean {
  return owner.uid !== 0 || (reference === undefined && otherWritersOf(owner) !== 0);
}

/**
 * Gives a file or directory that root has just created to the owner of its directory, if that user has a member's data there.
 * It does nothing for other users. It does not open the file, so locks on it stay. Never throws.
 * @param reference a file or directory that is known to be the service's. Its owner then gets the new one.
 */
export function inheritOwner(path: string, reference?: string): void {
  if (!isRoot()) return;
  ifPermitted(() => {
    const [created, owner] = [lstatSync(path), statSync(reference ?? dirname(path))];
    if (!shouldInherit(created, owner) || !mayBelongToService(owner, reference)) return;
    if (reference !== undefined) return changeOwner(path, created, owner);
    const data = findDataOf(owner.uid, path);
    if (data !== undefined) changeOwner(path, created, copySharedPermissions(path, data, owner));
  });
}

/** As `inheritOwner`, in Node's thread pool. Never rejects. */
export async function inheritOwnerInBackground(path: string, reference?: string): Promise<void> {
  if (!isRoot()) return;
  try {
    // One call at a time, because callers limit how many threads a stalled file system can hold.
    const [created, owner] = [await lstat(path), await stat(reference ?? dirname(path))];
    if (!shouldInherit(created, owner) || !mayBelongToService(owner, reference)) return;
    const data = reference === undefined ? await findDataInBackground(owner.uid, path) : undefined;
    if (reference === undefined && data === undefined) return;
    const { uid, gid } = data === undefined ? owner : copySharedPermissions(path, data, owner);
    await lchown(path, uid, gid);
    await access(path, readAndWrite).catch(() => lchown(path, created.uid, created.gid));
  } catch {
    // The file stays root's.
  }
}

/**
 * Gives a new file the mode and the owner of the file that it will replace, as far as this process may.
 * @throws the system's error if one of them does not exist.
 */
export function copyOwnerAndMode(path: string, replaced: string): void {
  const [created, reference] = [lstatSync(path), statSync(replaced)];
  if (!created.isFile() || created.nlink !== 1) return;
  ifPermitted(() => chmodSync(path, reference.mode & 0o777));
  ifPermitted(() => changeOwner(path, created, reference));
}

/** Changes the owner, and restores the one of `before` if this process can then no longer use the file. */
function changeOwner(path: string, before: Stats, { uid, gid }: Stats): void {
  lchownSync(path, uid, gid);
  try {
    accessSync(path, readAndWrite);
  } catch {
    // In a container, root may have the right to change owners but not to use another user's files.
    lchownSync(path, before.uid, before.gid);
  }
}

function ifPermitted<T>(call: () => T): T | undefined {
  try {
    return call();
  } catch {
    return undefined; // The file stays as it was created.
  }
}
