import { isatty } from "node:tty";
import { systemCallsFrom } from "../../../../packages/common/dist/system/system-calls.js";
import { loadAddon } from "./addons.ts";

// Linux on x64, as glibc's headers have them.
const hangUp = 1;
const [actionBytes, flagsOffset] = [152, 136];
const hasRestorer = 0x0400_0000;

/**
 * Whether the caller has SIGHUP ignored, as `nohup` does. Node resets ignored signals before any
 * JavaScript runs, and only those. On x64 that leaves a trace: glibc sets SA_RESTORER in each action
 * that it installs, and `exec` clears it. It must be asked before a handler is installed.
 */
export function wasHangUpIgnored(): boolean {
  if (process.arch === "x64") {
    try {
      const system = systemCallsFrom(loadAddon("koffi") as Parameters<typeof systemCallsFrom>[0]);
      const action = Buffer.alloc(actionBytes);
      if (system.call("int sigaction(int signal, const void *action, void *old)")(hangUp, null, action) === 0) {
        return (action.readUInt32LE(flagsOffset) & hasRestorer) !== 0;
      }
    } catch {
      // The command line also runs where no addon can be loaded.
    }
  }
  // `nohup` takes both away from the terminal.
  return !isatty(1) && !isatty(2);
}
