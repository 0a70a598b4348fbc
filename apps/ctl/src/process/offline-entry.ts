import { createRequire } from "node:module";
import { join } from "node:path";

/**
 * Hands this process over to a program in the bundle of `quorateutl`, which exits when it is done. That bundle is
 * separate, so that other commands start without SQLite.
 * @param words the program's name and arguments.
 * @returns undefined if that bundle is missing, as in the single-file `quoratectl`, which runs in Bun.
 */
export function handOverToOfflineTool(startFile: string, words: readonly string[]): Promise<never> | undefined {
  if (process.versions.bun !== undefined) return undefined;
  const entry = join(import.meta.dirname, startFile);
  const require = createRequire(entry);
  try {
    require.resolve(entry);
  } catch {
    return undefined;
  }
  process.argv = [process.execPath, entry, ...words];
  require(entry);
  return new Promise(() => {});
}
