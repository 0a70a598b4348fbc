// The entry point of the executable. It does what the launchers in bin/ do.
import { writeFileSync } from "node:fs";
import { getAssetKeys } from "node:sea";
import { setFlagsFromString } from "node:v8";
import { addonNames, loadAddon, loadAddonOrExit } from "./addons.ts";
import { requireEmbedded } from "./embedded-require.ts";
import { ignoredSignals } from "./ignored-signals.ts";
import { commandLineBundle, consoleSite, embeddedRoot, programName, serverBundle } from "./layout.ts";

// The size of the heap is set by now. V8 rejects Node's own code cache while the flag differs from its default.
setFlagsFromString("--max-semi-space-size=0");
const name = programName();
const ignored = ignoredSignals();
if ((ignored & 1) !== 0) process.env.QUORATE_OUTLIVES_TERMINAL = "true";

// A suffix, as in etcdctl-3.7, does not matter. Any other name is the server's.
const tool = /^(?:quorate|etcd)(ctl|utl)/.exec(name)?.[1];
if (tool === undefined) runServer();
else {
  if (process.argv.includes("lock")) process.env.QUORATE_CALLER_IGNORED_SIGNALS = ignored.toString(16);
  process.argv.splice(2, 0, name);
  requireEmbedded(`./${commandLineBundle}/${tool === "ctl" ? "start.cjs" : "start-offline.cjs"}`);
}
nameProcess(); // last, since setting the title changes the name too

function runServer(): void {
  process.env.QUORATE_PROGRAM = name;
  process.env.MIMALLOC_ALLOW_THP ??= "0"; // as in `runBundled`, which runs after the addons have loaded
  if (startsMember(process.argv.slice(2))) loadAddonOrExit("sqlite");
  for (const addon of addonNames) {
    try {
      loadAddon(addon); // now, since threads cannot
    } catch {
      // What needs it reports the failure.
    }
  }
  const keys = getAssetKeys().filter((key) => key.startsWith(serverBundle) || key.startsWith(consoleSite));
  const files = new Map(keys.map((key) => [embeddedRoot + key, key]));
  (requireEmbedded(`./${serverBundle}/main.js`) as (files: ReadonlyMap<string, string>) => void)(files);
}

/** The proxies, the version and the help need no database, and so no writable directory. */
function startsMember(words: readonly string[]): boolean {
  return (words[0]?.startsWith("-") ?? true) && !words.some((word) => /^--?(version|help|h)$/.test(word));
}

/** Node calls itself node-MainThread, which `pgrep etcd` would not find. */
function nameProcess(): void {
  try {
    writeFileSync("/proc/self/comm", name, { flag: "r+" });
  } catch {
    // There is no /proc.
  }
}
