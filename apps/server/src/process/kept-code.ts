import { promises as fs, readFileSync } from "node:fs";
import { join } from "node:path";
import { constants, Script } from "node:vm";
import type * as Crc32 from "@node-rs/crc32";

/** A checksum in front of the code, and room for V8 to find it at an even address. */
const headBytes = 8;

/** So many builds keep their code in one directory. That of older ones goes. */
const buildsMax = 4;

type Checksum = typeof Crc32.crc32c;
type Loaded = { exports: unknown };
type Wrapped = (exports: unknown, require: unknown, module: Loaded, filename: string, directory: string) => void;

/**
 * Runs the files of a bundle with what V8 has compiled of them in an earlier start. Node's own cache does not cover code that is run from memory.
 */
export class KeptCode {
  readonly #directory: string;
  readonly #cache: string | undefined;
  readonly #read: (file: string) => string;
  readonly #outside: (id: string) => unknown;
  /** Loaded on use: without a cache, `--version` needs no addon. */
  readonly #checksum: Checksum = (...input) => (this.#outside("@node-rs/crc32") as typeof Crc32).crc32c(...input);
  readonly #loaded = new Map<string, Loaded>();
  readonly #fresh = new Map<string, Script>();

  /**
   * @param options.directory of the bundle.
   * @param options.read gives the text of one of its files.
   * @param options.require finds what lies outside of the bundle.
   * @param options.cache where compiled code is kept; without it nothing is.
   */
  constructor(options: {
    directory: string;
    read: (file: string) => string;
    require: (id: string) => unknown;
    cache: string | undefined;
  }) {
    this.#directory = options.directory;
    this.#read = options.read;
    this.#outside = options.require;
    this.#cache = options.cache === undefined ? undefined : join(options.cache, `${process.version}-${process.arch}`);
  }

  /** @param file its name has to change with its text, since V8 compares no more than the length. */
  run(file: string): unknown {
    const known = this.#loaded.get(file);
    if (known !== undefined) return known.exports;
    const module: Loaded = { exports: {} };
    this.#loaded.set(file, module);
    const path = join(this.#directory, file);
    const text = `(function (exports, require, module, __filename, __dirname) {${this.#read(file)}\n})`;
    const code = this.#cache === undefined ? undefined : readCode(`${this.#cache}/${file}.code`, this.#checksum);
    const script = new Script(text, {
      filename: path,
      ...(code === undefined ? {} : { cachedData: code }),
      importModuleDynamically: constants.USE_MAIN_CONTEXT_DEFAULT_LOADER,
    });
    if (code === undefined || script.cachedDataRejected === true) this.#fresh.set(file, script);
    const require = (id: string): unknown => (id.startsWith("./") ? this.run(id.slice(2)) : this.#outside(id));
    (script.runInThisContext() as Wrapped)(module.exports, require, module, path, this.#directory);
    return module.exports;
  }

  /** Keeps what is compiled by now, for files of which nothing was kept. A directory that cannot be written to only makes starts slower. */
  async keep(): Promise<void> {
    if (this.#cache === undefined || this.#fresh.size === 0) return;
    // Before the first wait: the caller may change V8's flags next, and code made after that would be rejected.
    const fresh = [...this.#fresh].map(([file, script]) => ({ file, code: script.createCachedData() }));
    this.#fresh.clear();
    try {
      await fs.mkdir(this.#cache, { recursive: true });
      for (const { file, code } of fresh) await writeCode(`${this.#cache}/${file}.code`, code, this.#checksum);
      await forgetOldBuilds(this.#cache);
    } catch {
      // See above.
    }
  }
}

function readCode(path: string, crc32c: Checksum): Buffer | undefined {
  try {
    const bytes = readFileSync(path);
    const code = bytes.subarray(headBytes);
    return bytes.length > headBytes && bytes.readUInt32LE(0) === crc32c(code) ? code : undefined;
  } catch {
    return undefined;
  }
}

/** Others may start at the same time, and find either nothing or all of it. */
async function writeCode(path: string, code: Buffer, crc32c: Checksum): Promise<void> {
  const head = Buffer.alloc(headBytes);
  head.writeUInt32LE(crc32c(code), 0);
  const own = `${path}.${process.pid}`;
  try {
    await fs.writeFile(own, Buffer.concat([head, code]), { mode: 0o600 });
    await fs.rename(own, path);
  } finally {
    await fs.rm(own, { force: true }); // what a full disk took of it would stay there
  }
}

/** Of files whose names differ in nothing but the hash of their content, the newest ones stay. */
async function forgetOldBuilds(directory: string): Promise<void> {
  const builds = new Map<string, string[]>();
  for (const name of await fs.readdir(directory)) {
    const [, stem, ending] = /^(.+)-[\w-]{8}(\..*code)$/.exec(name) ?? [];
    if (stem === undefined) continue;
    const key = stem + ending;
    builds.set(key, [...(builds.get(key) ?? []), join(directory, name)]);
  }
  for (const paths of builds.values()) {
    if (paths.length <= buildsMax) continue;
    const byAge = await Promise.all(paths.map(async (path) => ({ path, writtenMs: (await fs.stat(path)).mtimeMs })));
    byAge.sort((a, b) => b.writtenMs - a.writtenMs);
    for (const { path } of byAge.slice(buildsMax)) await fs.rm(path, { force: true });
  }
}
