import { existsSync, open, openSync } from "node:fs";
import { promisify } from "node:util";
import { inheritOwner, inheritOwnerInBackground } from "@quorate/common/internal";

export const logFileMode = 0o644;

/**
 * Opens a log file for appending. A new file gets the owner of `predecessor`, the file that was rotated away. An
 * existing one keeps its owner.
 */
export function openLogFile(path: string, predecessor?: string): number {
  const isNew = !existsSync(path);
  const descriptor = openSync(path, "a", logFileMode);
  if (isNew) inheritOwner(path, predecessor);
  return descriptor;
}

/** Creates the successor of a rotated log file in Node's thread pool. */
export async function createLogFileInBackground(path: string, predecessor: string): Promise<number> {
  const descriptor = await promisify(open)(path, "a", logFileMode);
  await inheritOwnerInBackground(path, predecessor);
  return descriptor;
}
