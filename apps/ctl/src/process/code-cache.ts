import { readdirSync, readFileSync, rmSync } from "node:fs";
import { constants, enableCompileCache } from "node:module";
import { dirname, join } from "node:path";

/** The parameters of the function that the build compiles a program as. */
export const programParameters = ["exports", "require", "module", "__filename", "__dirname"];

/** The code that the build has put beside a program: the Node that it is for, and its CRC-32. */
export type BuiltCode = Readonly<{ node: string; checksum: number }>;

/**
 * Loads a program, and has Node cache its compiled code. That cache depends on the files alone, and never on arguments or variables.
 * Where it cannot be written, as for a user who does not own the installation, the build's code is used.
 * @param file as `require` finds it.
 * @returns its exports.
 */
export function loadProgram(file: string, require: NodeJS.Require, cache: string, built: BuiltCode): unknown {
  removeFormerCaches(cache);
  if (enableCompileCache(cache).status !== constants.compileCacheStatus.FAILED) return require(file);
  const path = require.resolve(file);
  const cachedData = readBuiltCode(`${path}.code`, built);
  if (cachedData === undefined) return require(file);
  const vm = process.getBuiltinModule("node:vm");
  const run = vm.compileFunction(readFileSync(path, "latin1"), programParameters, {
    filename: path,
    cachedData,
    importModuleDynamically: vm.constants.USE_MAIN_CONTEXT_DEFAULT_LOADER,
  });
  const module = { exports: {}, loaded: true };
  require.cache[path] = module as NodeJS.Module; // Files that it loads on use require it in turn.
  run(module.exports, require, module, path, dirname(path));
  return module.exports;
}

function readBuiltCode(path: string, { node, checksum }: BuiltCode): Buffer | undefined {
  if (node !== `${process.version}-${process.arch}`) return undefined;
  try {
    const code = readFileSync(path);
    return process.getBuiltinModule("node:zlib").crc32(code) === checksum ? code : undefined;
  } catch {
    return undefined;
  }
}

/** Earlier versions had a cache of their own, with one word of each command line in it. That could be a password. */
function removeFormerCaches(directory: string): void {
  for (const version of namesIn(directory).filter((name) => /^v[\d.]+-\w+$/.test(name))) {
    for (const file of namesIn(join(directory, version))) {
      try {
        if (/\.cjs\.(frequent\.)?code(\.\d+)?$/.test(file)) rmSync(join(directory, version, file));
      } catch {
        // It belongs to another user, who alone can read it and whose next command removes it.
      }
    }
  }
}

function namesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch {
    return []; // there is no cache yet
  }
}
