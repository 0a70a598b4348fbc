import { readdirSync, rmSync } from "node:fs";
import { enableCompileCache } from "node:module";
import { join } from "node:path";

/**
 * Has Node cache the compiled code of the files that are loaded from now on. Its cache depends on
 * these files alone, and never on arguments or variables.
 * @param directory when it cannot be written to, commands only start slower.
 */
export function useCodeCache(directory: string): void {
  removeFormerCaches(directory);
  enableCompileCache(directory);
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
