import { constants } from "node:os";
import { isatty } from "node:tty";
import { systemCallsFrom } from "../../../../packages/common/dist/system/system-calls.js";
import { loadAddon } from "./addons.ts";

// Linux on x64, as glibc's headers have them.
const [actionBytes, flagsOffset] = [152, 136];
const hasRestorer = 0x0400_0000;
const bitOf = (signal: number): number => 1 << (signal - 1);
const { SIGHUP, SIGINT, SIGQUIT } = constants.signals;

/**
 * The signals that the caller has ignored, as a mask whose lowest bit is SIGHUP. Node resets ignored signals before any
 * JavaScript runs, and only those. On x64 that leaves a trace: glibc sets SA_RESTORER in each action that it installs,
 * and `exec` clears it. It must be asked before a handler is installed.
 */
export function ignoredSignals(): number {
  if (process.arch === "x64") {
    try {
      const system = systemCallsFrom(loadAddon("koffi") as Parameters<typeof systemCallsFrom>[0]);
      const sigaction = system.call("int sigaction(int signal, const void *action, void *old)");
      const action = Buffer.alloc(actionBytes);
      let mask = 0;
      for (let signal = 1; signal < 32; signal++) {
        sigaction(signal, null, action);
        const wasReset = action.readBigUInt64LE() === 0n && (action.readUInt32LE(flagsOffset) & hasRestorer) !== 0;
        if (wasReset) mask |= bitOf(signal);
      }
      // Node's own handler has erased the trace for SIGINT. A shell ignores both signals for a background command.
      return (mask & bitOf(SIGQUIT)) === 0 ? mask : mask | bitOf(SIGINT);
    } catch {
      // The command line also runs where no addon can be loaded.
    }
  }
  // `nohup` takes both away from the terminal.
  return !isatty(1) && !isatty(2) ? bitOf(SIGHUP) : 0;
}
