import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname } from "node:path";

/**
 * Where addons may be written, best first. With a read-only root file system the data directory is
 * often the only writable one. These are guesses that are made before the settings can be read.
 */
export function addonDirectories(words: readonly string[], environment: NodeJS.ProcessEnv): string[] {
  const configFile = flagValue(words, "config-file") ?? environment.ETCD_CONFIG_FILE;
  const data = dataDirectoryIn(configFile) ?? flagValue(words, "data-dir") ?? environment.ETCD_DATA_DIR;
  const directories = [environment.TMPDIR, "/tmp", "/dev/shm", "/var/tmp", data && nearestExisting(data), "."];
  return [...new Set(directories.flatMap((directory) => directory || []))];
}

function flagValue(words: readonly string[], name: string): string | undefined {
  const flag = new RegExp(`^--?${name}(?:=(.*))?$`, "s");
  const at = words.findLastIndex((word) => flag.test(word));
  return at < 0 ? undefined : (flag.exec(words[at] ?? "")?.[1] ?? words[at + 1]);
}

function dataDirectoryIn(configFile: string | undefined): string | undefined {
  try {
    // A pipe can be read only once, and that is for the server to do.
    if (configFile === undefined || !statSync(configFile).isFile()) return undefined;
    return /^[\s{]*["']?data-dir["']?\s*:[ \t]*["']?([^"'#\n]*[^"'#\s])/m.exec(readFileSync(configFile, "utf8"))?.[1];
  } catch {
    return undefined; // the server reports it
  }
}

function nearestExisting(path: string): string {
  let existing = path;
  while (!existsSync(existing) && existing !== dirname(existing)) existing = dirname(existing);
  return existing;
}
