import { closeSync, openSync, readdirSync, readSync, statSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

/** The contents of files by their absolute paths. */
export type InstalledFiles = Pick<ReadonlyMap<string, Uint8Array>, "get" | "has" | "keys">;

/**
 * Where a file's content is kept: in shared memory, behind an open descriptor, or under a key in the single executable.
 */
type Source = Uint8Array | Readonly<{ descriptor: number; bytes: number }> | string;

/** The key of the environment data through which worker threads inherit the files. */
const key = "quorate/installed-files";
/** Files of this size are kept open instead of in memory. That applies to about thirty, which have most of the bytes. */
const keepOpenBytesMin = 48 * 1024;
/**
 * A name with a content hash. Only such a script may be kept open, since an upgrade cannot write different code into
 * it.
 */
const hashedName = /-[\w-]{8}\.js(\.places\.json)?$/;

/**
 * Keeps the files of the installation readable for all threads. An upgrade may remove or replace
 * them while the process runs, and threads, rarely used code and the console are loaded later.
 * @param directories with their subdirectories. One that is absent has no files.
 */
export function holdInstalledFiles(directories: readonly string[]): InstalledFiles {
  return hold(new Map(directories.flatMap(filesBelow).map((path) => [path, sourceOf(path)])));
}

/** Does the same in the single executable. @param assets the key of each file, by its path. */
export function holdEmbeddedFiles(assets: ReadonlyMap<string, string>): InstalledFiles {
  return hold(assets);
}

/**
 * The files that `holdInstalledFiles` or `holdEmbeddedFiles` has kept, in any thread. Undefined when the server does
 * not run from its bundle.
 */
export function installedFiles(): InstalledFiles | undefined {
  const sources = getEnvironmentData(key) as ReadonlyMap<string, Source> | undefined;
  return sources && filesOf(sources);
}

function hold(sources: ReadonlyMap<string, Source>): InstalledFiles {
  setEnvironmentData(key, sources);
  return filesOf(sources);
}

function sourceOf(path: string): Source {
  const bytes = statSync(path).size;
  const descriptor = openSync(path, "r");
  if (bytes >= keepOpenBytesMin && (hashedName.test(path) || path.endsWith("LICENSES.txt")))
    return { descriptor, bytes };
  try {
    return readInto(new Uint8Array(new SharedArrayBuffer(bytes)), descriptor);
  } finally {
    closeSync(descriptor);
  }
}

function filesOf(sources: ReadonlyMap<string, Source>): InstalledFiles {
  const get = (path: string): Uint8Array | undefined => {
    const source = sources.get(path);
    if (typeof source === "string")
      return new Uint8Array(process.getBuiltinModule("node:sea").getRawAsset(source) as ArrayBuffer);
    if (source === undefined || !("descriptor" in source)) return source;
    return readInto(new Uint8Array(source.bytes), source.descriptor);
  };
  return { get, has: (path) => sources.has(path), keys: () => sources.keys() };
}

/** The paths of the files below a directory, without source maps, which only debuggers read, and cached code, which may be missing. */
export function filesBelow(directory: string): string[] {
  const prefix = join(directory, "/");
  try {
    return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
      const path = prefix + entry.name;
      if (entry.isDirectory()) return filesBelow(path);
      return path.endsWith(".map") || path.endsWith(".code") ? [] : [path];
    });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}

function readInto(bytes: Uint8Array, descriptor: number): Uint8Array {
  let end = 0;
  for (let count = 1; count > 0 && end < bytes.length; end += count)
    count = readSync(descriptor, bytes, end, bytes.length - end, end);
  return bytes.subarray(0, end);
}
