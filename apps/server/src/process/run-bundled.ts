import { writeSync } from "node:fs";
import { setFlagsFromString } from "node:v8";
import { assert, explainAddonFailure } from "@quorate/common";
import { consoleDirectory } from "../ports/console-files.js";
import { holdEmbeddedFiles, holdInstalledFiles, installedFiles } from "../ports/installation.js";
import { openBundle } from "./bundle-loader.js";
import { sqliteAddon } from "./native-addons.js";

// V8 complains about options that it does not have, so each is for the versions that are known to have it.
const { v8 } = process.versions;
/** Later ones do so by themselves. */
const countsLargeValues = v8.startsWith("13.6.");
const canBoundYoungBuffers = /^(12\.4|13\.6)\./.test(v8);

/** Compiled code is kept this long after a member began to serve: with that of its first answers and its first write to the database. */
const keepAfterMs = 600;

/**
 * Runs the daemon. The build writes the few lines that call this.
 * @param file exports `started`: whether a member serves now, and so most of what a start needs has been compiled.
 * @param embedded the asset keys of the files in the single executable, which has checked its addons itself.
 */
export function runBundled(file: string, embedded?: ReadonlyMap<string, string>): void {
  const { code, outside } = openBundle(
    import.meta.dirname,
    embedded === undefined ? holdInstalledFiles([import.meta.dirname, consoleDirectory]) : holdEmbeddedFiles(embedded),
  );
  if (embedded === undefined) {
    checkPlatform(outside);
    outside("@node-rs/crc32"); // before any thread needs it
  }
  preload(outside, "@node-rs/bcrypt");
  const { started } = code.run(file) as { started: Promise<boolean> };
  void started.then((isServing) => {
    if (!isServing) return;
    setTimeout(() => preload(outside, "koffi"), keepAfterMs).unref();
    if (!code.hasNew) return tuneForServing();
    setTimeout(() => {
      void code.keep();
      tuneForServing();
    }, keepAfterMs).unref();
  });
}

/** Runs a file of the bundle as a thread. `bundle-loader.ts` writes the line that calls this. */
export function runThread({ directory, file }: Readonly<{ directory: string; file: string }>): void {
  const files = installedFiles();
  assert(files !== undefined, "a thread of the bundle inherits the installed files");
  openBundle(directory, files).code.run(file);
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

/** Loads a package whose first use may come when its files are gone. */
function preload(require: (id: string) => unknown, id: string): void {
  try {
    require(id);
  } catch {
    // A member runs without it, and what needs it reports the failure.
  }
}

/** These flags come last because V8 takes no code that was compiled with other ones, Node's own included. */
function tuneForServing(): void {
  // Large values lie outside of the heap. Counted with it they have it collected when much is in use, and not for every few of them.
  if (countsLargeValues) setFlagsFromString("--external-memory-accounted-in-global-limit");
  // With gigabytes to spare V8 lets the heap, and the buffers it refers to, grow to four times what is live before it collects.
  setFlagsFromString("--heap-growing-percent=35");
  // Starts a minor collection after 16 MiB of new buffers instead of 128 MiB. The young generation keeps its own size.
  if (canBoundYoungBuffers) setFlagsFromString("--scavenger-max-new-space-capacity-mb=4");
  // Once requests have survived collections in a queue, V8 would allocate all later ones in the old generation.
  setFlagsFromString("--no-allocation-site-pretenuring");
}
