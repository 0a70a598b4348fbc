import { createRequire } from "node:module";
import { join } from "node:path";

/**
 * Continues this process as `quorateutl`, which ends it. That program has a bundle of its own, so
 * that other commands start without SQLite.
 * @returns undefined where there is none: in the single-file `quoratectl`, which runs in Bun.
 */
export function continueOffline(programName: string, argv: readonly string[]): Promise<never> | undefined {
  if (process.versions.bun !== undefined) return undefined;
  const entry = join(import.meta.dirname, "start-offline.cjs");
  const require = createRequire(entry);
  try {
    require.resolve(entry);
  } catch {
    return undefined;
  }
  process.argv = [process.execPath, entry, programName, ...argv];
  require(entry);
  return new Promise(() => {});
}
