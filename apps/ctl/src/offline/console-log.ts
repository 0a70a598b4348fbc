import type { LogFields, Logger } from "@quorate/common";
import type { ProcessIo } from "../process-io.js";

/**
 * Returns a logger that writes human-readable lines to standard error: time, level, message and JSON fields, separated
 * by tabs.
 */
export function consoleLog(io: ProcessIo): Logger & { panic: Logger["error"] } {
  const write =
    (level: string) =>
    (message: string, fields: LogFields = {}): void =>
      io.stderr.write(`${io.now().toISOString()}\t${level}\t${message}\t${JSON.stringify(fields)}\n`);
  return {
    debug: () => {},
    info: write("info"),
    warn: write("warn"),
    error: write("error"),
    fatal: write("fatal"),
    panic: write("panic"),
  };
}

/** Adapts `io.clock` to the clock interface of the storage packages. */
export function clockOf(io: ProcessIo) {
  return {
    monotonicMs: () => io.clock.nowMs(),
    wallMs: () => io.now().getTime(),
    after: (delayMs: number, run: () => void) => io.clock.after(delayMs, run),
  };
}
