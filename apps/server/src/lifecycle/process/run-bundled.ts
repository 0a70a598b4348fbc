import { writeSync } from "node:fs";
import { assert } from "@quorate/common";
import { explainAddonFailure } from "@quorate/common/internal";
import { consoleDirectory } from "../../ports/console-files.js";
import { holdEmbeddedFiles, holdInstalledFiles, installedFiles } from "../../ports/installation.js";
import { openBundle } from "./bundle-loader.js";
import type { EarlyThreads } from "./early-threads.js";
import { sqliteAddon } from "./native-addons.js";

/** What the loader of the bundle does for the daemon. */
export type Loader = Readonly<{ early: Pick<EarlyThreads, "start">; keepCode(): Promise<void> }>;

/**
 * Runs the daemon. The build writes the few lines that call this.
 * @param file the bundle of `main.ts`.
 * @param embedded the asset keys of the files in the single executable, which has checked its addons itself.
 */
export function runBundled(file: string, embedded?: ReadonlyMap<string, string>): void {
  const { code, outside, early } = openBundle(
    import.meta.dirname,
    embedded === undefined ? holdInstalledFiles([import.meta.dirname, consoleDirectory]) : holdEmbeddedFiles(embedded),
  );
  if (embedded === undefined) {
    checkPlatform(outside);
    outside("@node-rs/crc32"); // before any thread needs it
  }
  try {
    outside("@node-rs/bcrypt"); // Its first use may come when its files are gone.
  } catch {
    // A member runs without it, and what needs it reports the failure.
  }
  const { run } = code.run(file) as { run(loader: Loader): Promise<void> };
  void run({ early, keepCode: () => code.keep() });
}

/** Runs a file of the bundle as a thread. `bundle-loader.ts` writes the line that calls this. */
export function runThread(place: Readonly<{ directory: string; file: string; isEarly: boolean }>): void {
  const files = installedFiles();
  assert(files !== undefined, "a thread of the bundle inherits the installed files");
  openBundle(place.directory, files, place.isEarly).code.run(place.file);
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
