import { constants } from "node:os";
import process from "node:process";
import { readText } from "@quorate/common/internal";

/**
 * The kernel drops a signal for which PID 1 has no handler, and a container runtime sends only one SIGTERM.
 * Call this before anything else listens for a shutdown signal.
 */
export function preventLostSignalsAsPid1(): void {
  if (process.pid !== 1) return;
  if (hasMissedTermination()) process.exit(0);
  // Node discards a queued signal with its last listener, as when a blocking start hands over to the running member.
  for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"]) process.on(signal, () => {});
}

/** Node starts with one-shot handlers for both signals, so the one for SIGTERM is gone if it has run. */
function hasMissedTermination(): boolean {
  const mask = BigInt(`0x${/^SigCgt:\s*(\w+)/m.exec(readText("/proc/self/status") ?? "")?.[1] ?? 0}`);
  const isCaught = (signal: number): boolean => ((mask >> BigInt(signal - 1)) & 1n) === 1n;
  return isCaught(constants.signals.SIGINT) && !isCaught(constants.signals.SIGTERM);
}
