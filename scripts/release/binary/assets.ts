// Collects the files that the executable embeds.
import { readdirSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, join, relative } from "node:path";
import { bundle, finalText } from "../../bundler/bundle.ts";
import { writeCodeCache } from "../../bundler/code-cache.ts";
import type { AddonName } from "./runtime/addons.ts";
import { commandLineBundle, consoleSite, moduleParameters, serverBundle } from "./runtime/layout.ts";

/** The root of the repository. */
export const root = join(import.meta.dirname, "../../..");

const packageDirectory = (name: string): string => realpathSync(join(root, "node_modules", name));

/** The addons for a processor and glibc, each with the package whose licence covers it. */
export function addonsFor(arch: string): Readonly<Record<AddonName, Readonly<{ directory: string; file: string }>>> {
  return {
    bcrypt: addon("@node-rs/bcrypt", `../bcrypt-linux-${arch}-gnu/bcrypt.linux-${arch}-gnu.node`),
    sqlite: addon("better-sqlite3", `prebuilds/linux-${arch}.node`),
    koffi: addon("koffi", `../@koromix/koffi-linux-${arch}/linux_${arch}/koffi.node`),
  };
}

/** Those of this processor. */
export const addons = addonsFor(process.arch);

function addon(name: string, file: string): { directory: string; file: string } {
  return { directory: packageDirectory(name), file: join(packageDirectory(name), file) };
}

/**
 * @param work takes the files that are made for this.
 * @returns the path of each embedded file by its key. The entry point is `main.js` in `work`.
 */
export async function collectAssets(work: string): Promise<Record<string, string>> {
  const write = (name: string, content: string): string => {
    writeFileSync(join(work, name), content);
    return join(work, name);
  };
  const assets: Record<string, string> = {
    ...filesOf(serverBundle),
    ...filesOf(consoleSite),
    ...filesOf(commandLineBundle),
    ...Object.fromEntries(Object.entries(addons).map(([name, { file }]) => [`addons/${name}.node`, file])),
    "packages/bcrypt.js": write(
      "bcrypt.js",
      await wrapperOf("@node-rs/bcrypt", (addon) => `module.exports = ${addon};`),
    ),
    "packages/sqlite.js": write(
      "sqlite.js",
      await wrapperOf("better-sqlite3", (addon) => `exports.getBinding = () => ${addon};`),
    ),
    [`${serverBundle}/embedded-require.js`]: write("embedded-require.js", await runtimeFile("embedded-require.ts")),
    [`${serverBundle}/main.js`]: write(
      "server.js",
      `module.exports = (files) => require("./program.js").runBundled("${entryOf(`${serverBundle}/main.js`, /runBundled\("([^"]+)"/)}", files);`,
    ),
  };
  // The start files of an installation also set up a code cache on the disk.
  for (const name of ["start.cjs", "start-offline.cjs", "start-history.cjs"]) {
    const key = `${commandLineBundle}/${name}`;
    const run = name === "start-history.cjs" ? "runHistory" : "run";
    assets[key] = write(name, `require("${entryOf(key, /^loadProgram\("([^"]+)"/m)}").${run}();`);
  }
  // V8's code cache spares each command the parsing. V8 compiles anew where it does not fit.
  for (const [key, path] of Object.entries(assets).filter(([key]) => key.endsWith(".cjs"))) {
    const cache = join(work, `${basename(key)}.code`);
    writeCodeCache(path, cache, moduleParameters);
    assets[`${key}.code`] = cache;
  }
  write("main.js", await runtimeFile("main.ts"));
  return assets;
}

function filesOf(directory: string): Record<string, string> {
  const paths = readdirSync(join(root, directory), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !/\.map$|\.d\.[cm]?ts$/.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name));
  return Object.fromEntries(paths.sort().map((path) => [relative(root, path), path]));
}

/** The name of a bundle's main file has a hash in it. Its start file knows it. */
function entryOf(startFile: string, call: RegExp): string {
  const name = call.exec(readFileSync(join(root, startFile), "utf8"))?.[1];
  if (name === undefined) throw new Error(`${startFile} does not match ${call}`);
  return name;
}

async function runtimeFile(name: string): Promise<string> {
  const [file] = await bundle({ input: join(import.meta.dirname, "runtime", name) });
  return finalText(file?.code ?? "", (module) => module === "node:tty");
}

/** The JavaScript of a package, with another `binding.js`: that file would search the disk for the addon. */
async function wrapperOf(name: string, binding: (addon: string) => string): Promise<string> {
  const load = (id: string) => (id.endsWith("/binding.js") ? binding(`require("${name}/addon")`) : undefined);
  const [file] = await bundle({
    input: createRequire(join(root, "package.json")).resolve(name),
    external: [`${name}/addon`],
    plugins: [{ name: "embedded-addon", load }],
  });
  return finalText(file?.code ?? "");
}
