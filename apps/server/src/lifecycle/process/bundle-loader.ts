// The server ships as a bundle of scripts. It runs them from memory, so that an upgrade that replaces the installed
// files cannot affect code or threads that a running member loads later.
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { compileFunction } from "node:vm";
import type * as WorkerThreads from "node:worker_threads";
import { assert } from "@quorate/common";
import type { InstalledFiles } from "../../ports/installation.js";
import { leaveDeletedDirectory } from "../../ports/working-directory.js";
import { installStackTraceMapper, parseLineMap } from "./bundle-line-map.js";
import { awaitData, PrestartedThreads, type Handover } from "./prestarted-threads.js";
import { CodeCache } from "./code-cache.js";
import { withSharedAddons } from "./native-addons.js";

/** The file of the bundle that has this code and `run-bundled.ts`. It requires no other file. */
const loaderFile = "program.js";

/** Only the single executable has this file (`scripts/release/binary`). It stands in for `node_modules`. */
const embeddedRequireFile = "embedded-require.js";

/**
 * Prepares the calling thread to run the bundle from memory. Nothing that it or a thread of it
 * loads later comes from the bundle's directory.
 * @param directory of the bundle.
 * @param isEarly this thread was started ahead of its use by `PrestartedThreads`.
 * @returns the runner of the bundle's files, a `require` for modules outside the bundle, and the pool of prestarted
 * threads.
 */
export function openBundle(
  directory: string,
  files: InstalledFiles,
  isEarly = false,
): Readonly<{ codeCache: CodeCache; requireExternal: (id: string) => unknown; prestarted: PrestartedThreads }> {
  const url = pathToFileURL(`${directory}/`).href;
  installStackTraceMapper(url, (file) => parseLineMap(files.get(join(directory, `${file}.places.json`))));
  // Node defines these two globals as getters, which V8 calls at each use. Plain values can be inlined.
  for (const name of ["Buffer", "performance"] as const) {
    Object.defineProperty(globalThis, name, { value: globalThis[name], writable: true });
  }
  const bytesOf = (file: string): Uint8Array => {
    const bytes = files.get(`${directory}/${file}`);
    assert(bytes !== undefined, `the bundle has the file ${file}`);
    return bytes;
  };
  const read = (file: string): string => Buffer.from(bytesOf(file)).toString("latin1");
  const isSingleExecutable = files.has(join(directory, embeddedRequireFile));
  // `withSharedAddons` gives every thread the same native libraries that the main thread has loaded.
  const requireExternal = isSingleExecutable
    ? embeddedRequire(read(embeddedRequireFile))
    : withSharedAddons(createRequire(join(directory, loaderFile)));
  const { threads, prestarted } = threadsFromMemory(directory, read);
  if (isEarly) deferData(threads);
  const require = (id: string): unknown => (id === "node:worker_threads" ? threads : requireExternal(id));
  // The single executable embeds the code that V8 compiled during the build. The cache reads it with this function.
  const embedded = isSingleExecutable ? files.get : undefined;
  const codeCache = new CodeCache({
    directory,
    read: bytesOf,
    embedded,
    require,
    cache: process.env.NODE_COMPILE_CACHE,
  });
  return { codeCache, requireExternal, prestarted };
}

function embeddedRequire(text: string): (id: string) => unknown {
  const run = compileFunction(`${text}\nreturn exports.requireEmbedded;`, ["exports", "require"]);
  return run({}, process.getBuiltinModule);
}

/**
 * Returns `node:worker_threads` with a `Worker` that loads a file of the bundle from memory, so that packages need no
 * special code for that.
 */
function threadsFromMemory(
  directory: string,
  read: (file: string) => string,
): Readonly<{ threads: typeof WorkerThreads; prestarted: PrestartedThreads }> {
  const threads = process.getBuiltinModule("node:worker_threads");
  const spawn = (file: string, options: WorkerThreads.WorkerOptions, isEarly: boolean): WorkerThreads.Worker => {
    leaveDeletedDirectory();
    const target = JSON.stringify({ directory, file, isEarly });
    const loader = `(function (exports, __dirname) {${read(loaderFile)}\nreturn exports;\n})`;
    const text = `${loader}({}, ${JSON.stringify(directory)}).runThread(${target});`;
    return new threads.Worker(text, { ...options, eval: true });
  };
  const prestarted = new PrestartedThreads((file, options) => spawn(file, options, true));
  const Worker = new Proxy(threads.Worker, {
    construct: (_, [url, options = {}]: [string | URL, WorkerThreads.WorkerOptions?]) => {
      if (options.eval === true) {
        leaveDeletedDirectory();
        return new threads.Worker(url, options);
      }
      const file = fileURLToPath(url).slice(directory.length + 1);
      return prestarted.take(file, options) ?? spawn(file, options, false);
    },
  });
  return { threads: { ...threads, Worker }, prestarted };
}

/**
 * In a prestarted thread, makes the first read of `workerData` block until the thread is put to use. By then it has
 * loaded its modules.
 */
function deferData(threads: typeof WorkerThreads): void {
  const handover = threads.workerData as Handover;
  let data: unknown;
  Object.defineProperty(threads, "workerData", { get: () => (data ??= awaitData(handover)) });
}
