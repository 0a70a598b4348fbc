import type { LogFields, Logger } from "@quorate/common";
import type { World } from "../world.js";

/**
 * Returns a logger that writes human-readable lines to standard error: time, level, message and JSON fields, separated
 * by tabs. `world` is the process's I/O interface.
 */
export function consoleLog(world: World): Logger & { panic: Logger["error"] } {
  const write =
    (level: string) =>
    (message: string, fields: LogFields = {}): void =>
      world.stderr.write(`${world.now().toISOString()}\t${level}\t${message}\t${JSON.stringify(fields)}\n`);
  return {
    debug: () => {},
    info: write("info"),
    warn: write("warn"),
    error: write("error"),
    fatal: write("fatal"),
    panic: write("panic"),
  };
}

/** Adapts `world.clock` to the clock interface of the storage packages. */
export function clockOf(world: World) {
  return {
    monotonicMs: () => world.clock.nowMs(),
    wallMs: () => world.now().getTime(),
    after: (delayMs: number, run: () => void) => world.clock.after(delayMs, run),
  };
}
