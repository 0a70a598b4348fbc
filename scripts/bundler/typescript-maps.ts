import { existsSync, readFileSync } from "node:fs";
import type { Plugin } from "rolldown";

/**
 * Continues a bundle's source map to the TypeScript sources. The bundler's inputs are the files that `tsc` has written,
 * and it does not read their maps by itself. The maps of dependencies are left out, because their sources are not installed.
 */
export const typescriptMaps: Plugin = {
  name: "typescript-maps",
  load(id) {
    if (id.includes("/node_modules/") || !existsSync(`${id}.map`)) return undefined;
    return { code: readFileSync(id, "utf8"), map: readFileSync(`${id}.map`, "utf8") };
  },
};
