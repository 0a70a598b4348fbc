import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

/**
 * Continues this process as `quorateutl`, which ends it. That program has a bundle of its own, so
 * that other commands start without SQLite.
 * @returns undefined where there is none: in the single executable, which runs in Bun.
 */
export function continueOffline(programName: string, argv: readonly string[]): Promise<never> | undefined {
  if (process.versions.bun !== undefined) return undefined;
  const entry = join(import.meta.dirname, "start-offline.cjs");
  if (!existsSync(entry)) return undefined;
  process.argv = [process.execPath, entry, programName, ...argv];
  createRequire(entry)(entry);
  return new Promise(() => {});
}
