// The dynamic linker loads libraries from files only, so an embedded addon has to become one.
import { closeSync, existsSync, mkdtempSync, openSync, realpathSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { getSystemErrorMessage } from "node:util";

const openFiles = "/proc/self/fd";
const sticky = 0o1000;
const writableByOthers = 0o022;

/**
 * Writes an addon to a file that no other user can change, and loads it. No name of the file remains.
 * @param directories the first one that can be written to and allows execution is used.
 * @param load takes the path. The linker recognizes the library by that path from then on, in all threads.
 * @throws with the reason for each directory.
 */
export function loadFromBytes(bytes: Uint8Array, directories: readonly string[], load: (path: string) => void): void {
  const attempt = existsSync(openFiles) ? loadUnlinked : loadFromPrivateDirectory;
  const reasons: string[] = [];
  for (const directory of directories) {
    try {
      attempt(bytes, directory, load);
      return;
    } catch (error) {
      reasons.push(`${directory}: ${reasonOf(error as NodeJS.ErrnoException)}`);
    }
  }
  throw new Error(
    `cannot load the native libraries of this executable (${reasons.join("; ")}). Set TMPDIR to a writable directory with 5 MB of free space that is not mounted noexec`,
  );
}

/** The file is written and loaded through its descriptor, so it does not matter who controls the directory. */
function loadUnlinked(bytes: Uint8Array, directory: string, load: (path: string) => void): void {
  // O_TMPFILE would need no name at all, but overlayfs and NFS may not have it.
  const name = join(directory, `.quorate-${process.pid}-${Math.random().toString(36).slice(2)}`);
  const file = openSync(name, "wx", 0o500);
  try {
    rmSync(name, { force: true });
    writeFileSync(file, bytes);
    // The descriptor stays open: another library with the same number would be taken for this one.
    load(`${openFiles}/${file}`);
  } catch (error) {
    closeSync(file);
    throw error;
  }
}

/** Without `/proc` the file is loaded by its name, so nobody else may be able to rename a directory above it. */
function loadFromPrivateDirectory(bytes: Uint8Array, directory: string, load: (path: string) => void): void {
  const parent = realpathSync(directory);
  for (let path = parent, below = ""; path !== below; below = path, path = dirname(path)) {
    const { uid, mode } = statSync(path);
    const isTrustedOwner = uid === 0 || uid === process.geteuid?.();
    if (!isTrustedOwner || ((mode & writableByOthers) !== 0 && (mode & sticky) === 0)) {
      throw new Error(`another user can replace files in ${path}`);
    }
  }
  const own = mkdtempSync(join(parent, ".quorate-"));
  try {
    writeFileSync(join(own, "addon.node"), bytes, { flag: "wx", mode: 0o500 });
    load(join(own, "addon.node"));
  } finally {
    rmSync(own, { recursive: true, force: true });
  }
}

function reasonOf({ errno, message }: NodeJS.ErrnoException): string {
  if (errno !== undefined && errno < 0) return getSystemErrorMessage(errno);
  return message.includes("failed to map segment") ? "execution is not allowed (noexec)" : message;
}
