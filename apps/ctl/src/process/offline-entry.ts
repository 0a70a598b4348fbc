import { createRequire } from "node:module";
import { join } from "node:path";

/**
 * Hands this process over to `quorateutl`, which exits when it is done. `quorateutl` is a separate bundle, so that
 * other commands start without SQLite.
 * @returns undefined if that bundle is missing, as in the single-file `quoratectl`, which runs in Bun.
 */
export function handOverToOfflineTool(programName: string, argv: readonly string[]): Promise<never> | undefined {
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
