import { existsSync, fstatSync, openSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { getEnvironmentData, isMainThread, setEnvironmentData } from "node:worker_threads";

/** The library of an addon that the main thread has loaded. The descriptor stays open as long as the process runs. */
type Library = Readonly<{ path: string; descriptor: number }>;

/** The name under which the bundle requires the compiled part of better-sqlite3. */
export const sqliteAddon = "better-sqlite3/addon";

/** How the addons that threads need are loaded from their packages, by the name under which the bundle requires them. */
const addonLoaders: Readonly<Record<string, (require: NodeJS.Require) => unknown>> = {
  [sqliteAddon]: (require) => require(join(dirname(require.resolve("better-sqlite3")), "binding.js")).getBinding(),
};

/**
 * Wraps `require` so that each thread gets the very libraries that the main thread has loaded,
 * also when their files have been removed or replaced since. Two copies of SQLite in one process
 * would not see each other's locks.
 */
export function withSharedAddons(require: NodeJS.Require): (id: string) => unknown {
  const loaded = new Map<string, unknown>();
  return (id) => {
    const find = addonLoaders[id];
    if (find === undefined) return require(id);
    if (!loaded.has(id)) {
      const key = `quorate/addon/${id}`;
      const library = getEnvironmentData(key) as Library | undefined;
      const exports = library === undefined ? find(require) : reopen(library);
      const opened = isMainThread ? libraryOf(exports, require) : undefined;
      if (opened !== undefined) setEnvironmentData(key, opened);
      loaded.set(id, exports);
    }
    return loaded.get(id);
  };
}

function libraryOf(exports: unknown, require: NodeJS.Require): Library | undefined {
  const path = Object.keys(require.cache).find(
    (file) => file.endsWith(".node") && require.cache[file]?.exports === exports,
  );
  return path === undefined ? undefined : { path, descriptor: openSync(path, "r") };
}

/** glibc and macOS recognize a loaded library by its path alone. musl opens the file and compares its inode. */
function reopen({ path, descriptor }: Library): unknown {
  const isReplaced = !existsSync(path) || statSync(path).ino !== fstatSync(descriptor).ino;
  const openFile = `/proc/self/fd/${descriptor}`;
  const module = { exports: {} };
  process.dlopen(module, isReplaced && existsSync(openFile) ? openFile : path);
  return module.exports;
}
