import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { compileFunction } from "node:vm";
import type * as WorkerThreads from "node:worker_threads";
import { assert } from "@quorate/common";
import type { InstalledFiles } from "../ports/installation.js";
import { leaveDeletedDirectory } from "../ports/working-directory.js";
import { nameSources, readPlaces } from "./bundle-places.js";
import { KeptCode } from "./kept-code.js";
import { withSharedAddons } from "./native-addons.js";

/** The file of the bundle that has this code and `run-bundled.ts`. It requires no other file. */
const loaderFile = "program.js";

/** Only the single executable has this file (`scripts/release/binary`). It stands in for `node_modules`. */
const embeddedRequireFile = "embedded-require.js";

/**
 * Prepares the calling thread to run the bundle from memory. Nothing that it or a thread of it
 * loads later comes from the bundle's directory.
 * @param directory of the bundle.
 * @returns what runs its files, and the `require` for what lies outside of it.
 */
export function openBundle(
  directory: string,
  files: InstalledFiles,
): Readonly<{ code: KeptCode; outside: (id: string) => unknown }> {
  const url = pathToFileURL(`${directory}/`).href;
  nameSources(url, (file) => readPlaces(files.get(join(directory, `${file}.places.json`))));
  // Node has getters for these two, which V8 calls at each use. Values it compiles into the code.
  for (const name of ["Buffer", "performance"] as const) {
    Object.defineProperty(globalThis, name, { value: globalThis[name], writable: true });
  }
  const read = (file: string): string => {
    const bytes = files.get(join(directory, file));
    assert(bytes !== undefined, `the bundle has the file ${file}`);
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
  };
  const outside = files.has(join(directory, embeddedRequireFile))
    ? embeddedRequire(read(embeddedRequireFile))
    : withSharedAddons(createRequire(join(directory, loaderFile)));
  const threads = threadsFromMemory(directory, read);
  const require = (id: string): unknown => (id === "node:worker_threads" ? threads : outside(id));
  return { code: new KeptCode({ directory, read, require, cache: process.env.NODE_COMPILE_CACHE }), outside };
}

function embeddedRequire(text: string): (id: string) => unknown {
  const run = compileFunction(`${text}\nreturn exports.requireEmbedded;`, ["exports", "require"]);
  return run({}, process.getBuiltinModule);
}

/** `node:worker_threads` with a `Worker` that takes a file of the bundle from memory, so that packages need not know of this. */
function threadsFromMemory(directory: string, read: (file: string) => string): typeof WorkerThreads {
  const threads = process.getBuiltinModule("node:worker_threads");
  class Worker extends threads.Worker {
    constructor(url: string | URL, options: WorkerThreads.WorkerOptions = {}) {
      leaveDeletedDirectory();
      const place = JSON.stringify({ directory, file: fileURLToPath(url).slice(directory.length + 1) });
      const loader = `(function (exports, __dirname) {${read(loaderFile)}\nreturn exports;\n})`;
      super(`${loader}({}, ${JSON.stringify(directory)}).runThread(${place});`, { ...options, eval: true });
    }
  }
  return { ...threads, Worker };
}
