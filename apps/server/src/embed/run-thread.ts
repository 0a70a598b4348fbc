import { join } from "node:path";
import { explainAddonFailure, withCode } from "@quorate/common/internal";
import { consoleDirectory } from "../ports/console-files.js";
import { holdInstalledFiles } from "../ports/installation.js";
import { openBundle } from "../lifecycle/process/bundle-loader.js";
import { sqliteAddon } from "../lifecycle/process/native-addons.js";
import type * as MemberThread from "./member-thread.js";

/**
 * Runs the bundled `member-thread.ts` in this thread. The build writes the line that calls this.
 * Unlike the daemon's `runBundled`, it changes nothing that other threads share.
 */
export function runMemberThread(file: string): void {
  const directory = import.meta.dirname;
  // Separate from the daemon's code cache, which depends on the daemon's V8 flags. `process.env` is this thread's copy.
  const caches = process.env.NODE_COMPILE_CACHE || join(directory, "../../../../node_modules/.cache");
  process.env.NODE_COMPILE_CACHE = join(caches, "quorate-embedded");
  // The installed files are held open, so that the member can still load them after an upgrade has replaced them.
  const { codeCache, requireExternal } = openBundle(directory, holdInstalledFiles([directory, consoleDirectory]));
  try {
    requireExternal(sqliteAddon);
  } catch (error) {
    throw withCode(
      "member/start-failed",
      new Error(explainAddonFailure(error) ?? `cannot load the SQLite library: ${(error as Error).message}`),
    );
  }
  (codeCache.run(file) as typeof MemberThread).runMember(() => codeCache.save());
}
