import { readFileSync } from "node:fs";
import { access, constants as modes, mkdir, readdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { constants, Script } from "node:vm";
import { codeFolder, freeBuffer, packCode, scriptText, codeWithoutChecksum, unpackCode } from "./code-cache-file.js";
import { withLaunchFlagsHash, withCurrentFlagsHash, launchFlagsHash } from "./code-flags-hash.js";

/** The cache directory keeps the code of this many builds. */
const buildsMax = 4;

type LoadedModule = { exports: unknown };
type ModuleWrapper = (
  exports: unknown,
  require: unknown,
  module: LoadedModule,
  filename: string,
  directory: string,
) => void;

/**
 * Runs the bundle's files with V8's cached bytecode, to shorten the start. It prefers the cache from an earlier run to
 * that from the build, which covers only top-level code. Node's own cache does not apply to code run from memory.
 */
export class CodeCache {
  readonly #directory: string;
  readonly #cacheDirectory: string | undefined;
  readonly #read: (file: string) => Uint8Array;
  readonly #embedded: ((path: string) => Uint8Array | undefined) | undefined;
  readonly #requireExternal: (id: string) => unknown;
  readonly #loaded = new Map<string, LoadedModule>();
  /** The scripts that had no usable cached code, by file. `save` writes their code. */
  readonly #unsaved = new Map<string, Script>();

  /**
   * @param options.directory the bundle's directory.
   * @param options.read returns the source of a bundled file, in shared memory or in a new buffer.
   * @param options.embedded returns a file of the single executable, which contains the build's cached code.
   * @param options.require loads modules outside the bundle.
   * @param options.cache the cache directory. Without one, nothing is saved.
   */
  constructor(options: {
    directory: string;
    read: (file: string) => Uint8Array;
    embedded?: ((path: string) => Uint8Array | undefined) | undefined;
    require: (id: string) => unknown;
    cache: string | undefined;
  }) {
    this.#directory = options.directory;
    this.#read = options.read;
    this.#embedded = options.embedded;
    this.#requireExternal = options.require;
    this.#cacheDirectory = options.cache === undefined ? undefined : join(options.cache, codeFolder);
    launchFlagsHash();
  }

  run(file: string): unknown {
    const known = this.#loaded.get(file);
    if (known !== undefined) return known.exports;
    const module: LoadedModule = { exports: {} };
    this.#loaded.set(file, module);
    const path = `${this.#directory}/${file}`;
    const source = this.#read(file);
    const cached =
      this.#cacheDirectory === undefined ? undefined : this.#readCode(`${this.#cacheDirectory}/${file}.code`, source);
    const code = cached ?? this.#codeFromBuild(file, source);
    const script = new Script(scriptText(source), {
      filename: path,
      ...(code === undefined ? {} : { cachedData: code }),
      importModuleDynamically: constants.USE_MAIN_CONTEXT_DEFAULT_LOADER,
    });
    // In the single executable these bytes are mapped from its file, and cannot be freed.
    if (this.#embedded === undefined) for (const bytes of [source, code]) if (bytes !== undefined) freeBuffer(bytes);
    if (this.#cacheDirectory !== undefined && (cached === undefined || script.cachedDataRejected === true))
      this.#unsaved.set(file, script);
    const require = (id: string): unknown => (id.startsWith("./") ? this.run(id.slice(2)) : this.#requireExternal(id));
    (script.runInThisContext() as ModuleWrapper)(module.exports, require, module, path, this.#directory);
    return module.exports;
  }

  /** Saves the code compiled so far, for the files that had no usable cache. */
  async save(): Promise<void> {
    if (this.#cacheDirectory === undefined || this.#unsaved.size === 0) return;
    const unsaved = [...this.#unsaved];
    this.#unsaved.clear();
    try {
      await mkdir(this.#cacheDirectory, { recursive: true });
      await access(this.#cacheDirectory, modes.W_OK);
      // One file at a time, so that requests are served in between.
      for (const [file, script] of unsaved) {
        const code = withLaunchFlagsHash(script.createCachedData());
        const bytes = packCode(code, this.#read(file));
        await writeCode(`${this.#cacheDirectory}/${file}.code`, bytes);
        for (const garbage of [code, bytes]) freeBuffer(garbage);
      }
      await pruneOldBuilds(this.#cacheDirectory);
    } catch {
      // An unwritable cache directory only makes starts slower.
    }
  }

  #codeFromBuild(file: string, source: Uint8Array): Uint8Array | undefined {
    const path = `${this.#directory}/code/${codeFolder}/${file}.code`;
    if (this.#embedded === undefined) return this.#readCode(path, source);
    const bytes = this.#embedded(path);
    return bytes && withCurrentFlagsHash(codeWithoutChecksum(bytes));
  }

  #readCode(path: string, source: Uint8Array): Uint8Array | undefined {
    try {
      const code = unpackCode(readFileSync(path), source);
      return code && withCurrentFlagsHash(code);
    } catch {
      return undefined;
    }
  }
}

/** Writes atomically, because other processes may read the file at the same time. */
async function writeCode(path: string, bytes: Buffer): Promise<void> {
  const temporaryPath = `${path}.${process.pid}`;
  try {
    await writeFile(temporaryPath, bytes, { mode: 0o600 });
    await rename(temporaryPath, path);
  } finally {
    await rm(temporaryPath, { force: true }); // Remove the partial file that a full disk leaves behind.
  }
}

/** Among files whose names differ only in the content hash, deletes all but the newest `buildsMax`. */
async function pruneOldBuilds(directory: string): Promise<void> {
  const builds = new Map<string, string[]>();
  for (const name of await readdir(directory)) {
    const [, stem, ending] = /^(.+)-[\w-]{8}(\..*code)$/.exec(name) ?? [];
    if (stem === undefined) continue;
    builds.getOrInsert(stem + ending, []).push(join(directory, name));
  }
  for (const paths of builds.values()) {
    if (paths.length <= buildsMax) continue;
    const byAge = await Promise.all(paths.map(async (path) => ({ path, writtenMs: (await stat(path)).mtimeMs })));
    byAge.sort((a, b) => b.writtenMs - a.writtenMs);
    for (const { path } of byAge.slice(buildsMax)) await rm(path, { force: true });
  }
}
