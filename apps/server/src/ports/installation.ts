import { closeSync, openSync, readdirSync, readSync, statSync } from "node:fs";
import { join } from "node:path";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

/** The contents of files by their absolute paths. */
export type InstalledFiles = ReadonlyMap<string, Uint8Array>;

const key = "quorate/installed-files";

/**
 * Reads the files of the installation into memory that all threads share. An upgrade may remove or
 * replace them while the process runs, and threads, rarely used code and the console are loaded later.
 * @param directories with their subdirectories. One that is absent has no files.
 */
export function holdInstalledFiles(directories: readonly string[]): InstalledFiles {
  const sizes = directories.flatMap(filesBelow).map((path) => ({ path, bytes: statSync(path).size }));
  return hold(sizes, readInto);
}

/** Does the same with the files of the single executable. */
export function holdEmbeddedFiles(files: InstalledFiles): InstalledFiles {
  const sizes = [...files].map(([path, content]) => ({ path, bytes: content.length }));
  return hold(sizes, (bytes, path) => {
    bytes.set(files.get(path) ?? []);
    return bytes;
  });
}

function hold(
  sizes: readonly Readonly<{ path: string; bytes: number }>[],
  fill: (bytes: Uint8Array, path: string) => Uint8Array,
): InstalledFiles {
  const memory = new SharedArrayBuffer(sizes.reduce((sum, { bytes }) => sum + bytes, 0));
  const files = new Map<string, Uint8Array>();
  let offset = 0;
  for (const { path, bytes } of sizes) {
    files.set(path, fill(new Uint8Array(memory, offset, bytes), path));
    offset += bytes;
  }
  setEnvironmentData(key, files);
  return files;
}

/** What `holdInstalledFiles` has read, in any thread. Undefined when the server does not run from its bundle. */
export function installedFiles(): InstalledFiles | undefined {
  return getEnvironmentData(key) as InstalledFiles | undefined;
}

/** The paths of the files below a directory, without source maps, which only debuggers read. */
export function filesBelow(directory: string): string[] {
  try {
    return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
      const path = join(directory, entry.name);
      if (entry.isDirectory()) return filesBelow(path);
      return path.endsWith(".map") ? [] : [path];
    });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}

function readInto(bytes: Uint8Array, path: string): Uint8Array {
  const file = openSync(path, "r");
  try {
    let end = 0;
    for (let count = 1; count > 0; end += count) count = readSync(file, bytes, end, bytes.length - end, null);
    return bytes.subarray(0, end);
  } finally {
    closeSync(file);
  }
}
