import { writeSync } from "node:fs";
import { assert } from "@quorate/common";
import { explainAddonFailure } from "@quorate/common/internal";
import { consoleDirectory } from "../../ports/console-files.js";
import { holdEmbeddedFiles, holdInstalledFiles, installedFiles } from "../../ports/installation.js";
import { openBundle } from "./bundle-loader.js";
import type { PrestartedThreads } from "./prestarted-threads.js";
import { sqliteAddon } from "./native-addons.js";

/** The services of the bundle's loader: starting threads ahead of their use, and saving V8's code cache. */
export type Loader = Readonly<{ prestarted: Pick<PrestartedThreads, "start">; saveCodeCache(): Promise<void> }>;

/**
 * Runs the daemon. The build writes the few lines that call this.
 * @param file the bundle of `main.ts`.
 * @param embedded the asset keys of the files in the single executable, which has checked its addons itself.
 */
export function runBundled(file: string, embedded?: ReadonlyMap<string, string>): void {
  // The bcrypt addon's allocator would ask for a huge page of 2 MiB. It reads this variable when it loads.
  process.env.MIMALLOC_ALLOW_THP ??= "0";
  // The installed files are held in memory, so that an upgrade that replaces them cannot affect this process.
  const { codeCache, requireExternal, prestarted } = openBundle(
    import.meta.dirname,
    embedded === undefined ? holdInstalledFiles([import.meta.dirname, consoleDirectory]) : holdEmbeddedFiles(embedded),
  );
  if (embedded === undefined) checkPlatform(requireExternal);
  try {
    requireExternal("@node-rs/bcrypt"); // Load it now, because an upgrade may remove its files before its first use.
  } catch {
    // A member runs without bcrypt. The operations that need it report the failure.
  }
  const { run } = codeCache.run(file) as { run(loader: Loader): Promise<void> };
  void run({ prestarted, saveCodeCache: () => codeCache.save() });
}

/**
 * Runs a file of the bundle as a thread. `bundle-loader.ts` writes the line that calls this. `isEarly` means that the
 * thread is started ahead of its use.
 */
export function runThread(target: Readonly<{ directory: string; file: string; isEarly: boolean }>): void {
  const files = installedFiles();
  assert(files !== undefined, "a thread of the bundle inherits the installed files");
  openBundle(target.directory, files, target.isEarly).codeCache.run(target.file);
}

/** Ends the process when SQLite does not load. Later that would look like a fault of the data directory. */
function checkPlatform(require: (id: string) => unknown): void {
  try {
    require(sqliteAddon);
  } catch (error) {
    const reason = explainAddonFailure(error) ?? `cannot load the SQLite library: ${(error as Error).message}`;
    writeSync(2, `${process.env.QUORATE_PROGRAM ?? "quorate"}: ${reason}\n`);
    process.exit(1);
  }
}
