import {
  closeSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { constants, Script } from "node:vm";
import { crc32c } from "@node-rs/crc32";

/** A checksum in front of the code, and room for V8 to find it at an even address. */
const headBytes = 8;

/** So many builds keep their code in one directory. That of older ones goes. */
const buildsMax = 4;

const wrapping = ["(function (exports, require, module, __filename, __dirname) {", "\n})"] as const;

type Loaded = { exports: unknown };
type Wrapped = (exports: unknown, require: unknown, module: Loaded, filename: string, directory: string) => void;

/**
 * Runs the files of a bundle with what V8 has compiled of them in an earlier start. Node can keep compiled code by itself, but only what is compiled while
 * a file is loaded: over a thousand functions that run for the first time later would be compiled again at each start.
 */
export class KeptCode {
  readonly #directory: string;
  readonly #cache: string | undefined;
  readonly #outside: NodeJS.Require;
  readonly #loaded = new Map<string, Loaded>();
  readonly #fresh = new Map<string, Script>();

  /**
   * @param options.directory of the bundle.
   * @param options.require finds what lies outside of the bundle.
   * @param options.cache where compiled code is kept; without it nothing is.
   */
  constructor(options: { directory: string; require: NodeJS.Require; cache: string | undefined }) {
    this.#directory = options.directory;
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
    const text = readBriefly(path, ...wrapping).toString("latin1");
    const code = this.#cache === undefined ? undefined : readCode(`${this.#cache}/${file}.code`);
    const script = new Script(text, {
      filename: path,
      ...(code === undefined ? {} : { cachedData: code }),
      importModuleDynamically: constants.USE_MAIN_CONTEXT_DEFAULT_LOADER,
    });
    if (code === undefined || script.cachedDataRejected === true) this.#fresh.set(file, script);
    const require = (id: string): unknown => (id.startsWith("./") ? this.run(id.slice(2)) : this.#outside(id));
    require.resolve = this.#outside.resolve;
    (script.runInThisContext() as Wrapped)(module.exports, require, module, path, this.#directory);
    return module.exports;
  }

  /** Whether a file has run of which nothing is kept yet. */
  get hasNew(): boolean {
    return this.#fresh.size > 0;
  }

  /** Keeps what is compiled by now, for files of which nothing was kept. A directory that cannot be written to only makes starts slower. */
  keep(): void {
    if (this.#cache === undefined || !this.hasNew) return;
    try {
      mkdirSync(this.#cache, { recursive: true });
      for (const [file, script] of this.#fresh) writeCode(`${this.#cache}/${file}.code`, script.createCachedData());
      forgetOldBuilds(this.#cache);
    } catch {
      // See above.
    }
    this.#fresh.clear();
  }
}

/** All files are read into the same memory: to get new memory takes longer than to read. It goes with the next collection. */
let scratch: WeakRef<Buffer> | undefined;
const scratchBytesMin = 1_048_576;

/** @returns a file between two texts. The next call writes over it. */
function readBriefly(path: string, before = "", after = ""): Buffer {
  const file = openSync(path, "r");
  try {
    const length = before.length + fstatSync(file).size + after.length;
    let bytes = scratch?.deref();
    if (bytes === undefined || bytes.length < length) {
      bytes = Buffer.allocUnsafeSlow(Math.max(length, scratchBytesMin));
      scratch = new WeakRef(bytes);
    }
    let end = bytes.write(before);
    for (let count = 1; count > 0; end += count) count = readSync(file, bytes, end, length - after.length - end, null);
    return bytes.subarray(0, end + bytes.write(after, end));
  } finally {
    closeSync(file);
  }
}

function readCode(path: string): Buffer | undefined {
  try {
    const bytes = readBriefly(path);
    const code = bytes.subarray(headBytes);
    return bytes.length > headBytes && bytes.readUInt32LE(0) === crc32c(code) ? code : undefined;
  } catch {
    return undefined;
  }
}

/** Others may start at the same time, and find either nothing or all of it. */
function writeCode(path: string, code: Buffer): void {
  const head = Buffer.alloc(headBytes);
  head.writeUInt32LE(crc32c(code), 0);
  const own = `${path}.${process.pid}`;
  try {
    writeFileSync(own, Buffer.concat([head, code]), { mode: 0o600 });
    renameSync(own, path);
  } finally {
    rmSync(own, { force: true }); // what a full disk took of it would stay there
  }
}

/** Of files whose names differ in nothing but the hash of their content, the newest ones stay. */
function forgetOldBuilds(directory: string): void {
  const builds = new Map<string, string[]>();
  for (const name of readdirSync(directory)) {
    const [, stem, ending] = /^(.+)-[\w-]{8}(\..*code)$/.exec(name) ?? [];
    if (stem === undefined) continue;
    const key = stem + ending;
    builds.set(key, [...(builds.get(key) ?? []), join(directory, name)]);
  }
  for (const paths of builds.values()) {
    if (paths.length <= buildsMax) continue;
    const byAge = paths.map((path) => ({ path, writtenMs: statSync(path).mtimeMs }));
    byAge.sort((a, b) => b.writtenMs - a.writtenMs);
    for (const { path } of byAge.slice(buildsMax)) rmSync(path, { force: true });
  }
}
