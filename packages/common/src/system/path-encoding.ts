// Node replaces the bytes of a path that are not UTF-8 with U+FFFD, in arguments, in variables and
// in the paths that it resolves. Such a path would name another file, so the programs refuse it.
import { existsSync, realpathSync } from "node:fs";
import { dirname } from "node:path";

/** The flags of all programs that take a path, or a URL or list that can contain one. */
const pathFlag = /(^|-)(dir|file|cert|cacert|key|ca|outputs?|urls?|addr|endpoints)$|^(auth-token|as-etcd|audit-log)$/;

const hasInvalidUtf8 = (text: string): boolean => text.includes("\ufffd") || !text.isWellFormed();

/** @returns why a path cannot be used, if its bytes are not UTF-8. */
export function findPathProblem(path: string): string | undefined {
  if (!hasInvalidUtf8(path)) return undefined;
  return `the path ${path.toWellFormed()} is not valid UTF-8, or contains the replacement character U+FFFD: rename the file or directory`;
}

/** As `findPathProblem`, also for the working directory and the symbolic links that a directory is reached through. */
export function findDirectoryProblem(path: string): string | undefined {
  let existing = path;
  while (!existsSync(existing) && dirname(existing) !== existing) existing = dirname(existing);
  return findPathProblem(path) ?? findPathProblem(realPathOrNothing(existing));
}

function realPathOrNothing(path: string): string {
  try {
    return realpathSync.native(path);
  } catch {
    return ""; // The caller reports a directory that cannot be reached when it uses it.
  }
}

/** @returns the problem of the first flag that takes a path and has one that is not UTF-8. It reads no file. */
export function findPathFlagProblem(flags: Iterable<readonly [name: string, value: unknown]>): string | undefined {
  for (const [name, value] of flags) {
    const problem = pathFlag.test(name) ? textsOf(value).map(findPathProblem).find(Boolean) : undefined;
    if (problem !== undefined) return `--${name}: ${problem}`;
  }
  return undefined;
}

/** A value can be a list, or a URL that has been parsed. */
function textsOf(value: unknown): string[] {
  if (typeof value === "object" && value !== null) return Object.values(value).flatMap(textsOf);
  return typeof value === "string" ? [value] : [];
}
