import { writeSync } from "node:fs";
import { getRawAsset } from "node:sea";
import { getEnvironmentData, isMainThread, setEnvironmentData } from "node:worker_threads";
import { explainAddonFailure } from "../../../../packages/common/dist/addon-failure.js";
import { addonDirectories } from "./addon-directories.ts";
import { loadFromBytes } from "./addon-file.ts";
import { programName } from "./layout.ts";

/** The native addons in the executable. */
export const addonNames = ["sqlite", "bcrypt", "koffi"] as const;
export type AddonName = (typeof addonNames)[number];

const loaded = new Map<AddonName, unknown>();

/**
 * Loads an addon. Threads get the library that the main thread has loaded before it started them:
 * two copies of SQLite in one process would not see each other's locks.
 */
export function loadAddon(name: AddonName): unknown {
  if (loaded.has(name)) return loaded.get(name);
  const key = `quorate/embedded-addon/${name}`;
  const module = { exports: {} };
  const known = getEnvironmentData(key) as string | undefined;
  if (known !== undefined) process.dlopen(module, known);
  else if (!isMainThread) throw new Error(`the main thread has not loaded the native library ${name}`);
  else {
    const bytes = new Uint8Array(getRawAsset(`addons/${name}.node`) as ArrayBuffer);
    loadFromBytes(bytes, addonDirectories(process.argv.slice(2), process.env), (path) => {
      process.dlopen(module, path);
      setEnvironmentData(key, path);
    });
  }
  loaded.set(name, module.exports);
  return module.exports;
}

/** Loads an addon that no data can be opened without, or ends the process. A caller would blame the data. */
export function loadAddonOrExit(name: AddonName): unknown {
  try {
    return loadAddon(name);
  } catch (error) {
    if (!isMainThread) throw error;
    writeSync(2, `${programName()}: ${explainAddonFailure(error) ?? (error as Error).message}\n`);
    return process.exit(1);
  }
}
