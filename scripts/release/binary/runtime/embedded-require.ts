// `require` inside the executable. It never looks at the disk. The server's threads run this file too.
import { dirname, resolve } from "node:path";
import { getAsset, getAssetKeys, getRawAsset } from "node:sea";
import { fileURLToPath } from "node:url";
import { compileFunction, constants } from "node:vm";
import { loadAddon, loadAddonOrExit } from "./addons.ts";
import { embeddedRoot, moduleParameters } from "./layout.ts";

type Require = ((id: string) => unknown) & { resolve(id: string): string };

/** What the bundles leave outside. Of koffi they use only what the addon itself exports. */
const outside: Readonly<Record<string, () => unknown>> = {
  "@node-rs/bcrypt": () => requireEmbedded("./packages/bcrypt.js"),
  "@node-rs/bcrypt/addon": () => loadAddon("bcrypt"),
  "better-sqlite3": () => requireEmbedded("./packages/sqlite.js"),
  "better-sqlite3/addon": () => loadAddonOrExit("sqlite"),
  koffi: () => loadAddon("koffi"),
  "node:module": () => ({
    createRequire: (file: string) => requireIn(dirname(file.startsWith("file:") ? fileURLToPath(file) : file)),
  }),
};

const modules = new Map<string, { exports: unknown }>();

/** Loads a module of Node, an embedded package, or an embedded file by its path in the repository. */
export const requireEmbedded: Require = requireIn(embeddedRoot);

function requireIn(directory: string): Require {
  const find = (id: string): string => {
    const path = resolve(directory, id);
    if (path.startsWith(embeddedRoot) && getAssetKeys().includes(path.slice(embeddedRoot.length))) return path;
    throw Object.assign(new Error(`Cannot find module '${id}' in this executable`), { code: "MODULE_NOT_FOUND" });
  };
  // Bundles call this at each use of a rarely needed module.
  const found = new Map<string, unknown>();
  const require = (id: string): unknown => {
    if (!found.has(id)) found.set(id, outside[id]?.() ?? process.getBuiltinModule(id) ?? run(find(id)));
    return found.get(id);
  };
  return Object.assign(require, { resolve: find });
}

function run(path: string): unknown {
  const known = modules.get(path);
  if (known !== undefined) return known.exports;
  const module = { exports: {} };
  const key = path.slice(embeddedRoot.length);
  const hasCode = getAssetKeys().includes(`${key}.code`);
  const wrapped = compileFunction(getAsset(key, "utf8"), moduleParameters, {
    filename: path,
    importModuleDynamically: constants.USE_MAIN_CONTEXT_DEFAULT_LOADER,
    ...(hasCode ? { cachedData: Buffer.from(getRawAsset(`${key}.code`) as ArrayBuffer) } : {}),
  });
  modules.set(path, module);
  try {
    wrapped(module.exports, requireIn(dirname(path)), module, path, dirname(path));
  } catch (error) {
    modules.delete(path);
    throw error;
  }
  return module.exports;
}
