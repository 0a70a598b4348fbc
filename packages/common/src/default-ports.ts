import type { Clock } from "./clock.js";
import { type Logger, silentLogger } from "./logger.js";
import { type Meter, silentMeter } from "./meter.js";
import { RealClock } from "./real-clock.js";

type BasicPorts = Readonly<{ clock: Clock; logger: Logger; meter: Meter; fatal: (error: Error) => void }>;

/**
 * Fills in the injected dependencies (ports) that a caller has left out: the real clock, no logs, no metrics, and a
 * `fatal` that prints the error and ends the process with code 1 (in a worker thread: that thread).
 */
export function withDefaultPorts<Given extends Partial<BasicPorts>>(given: Given): Given & BasicPorts {
  return {
    ...given,
    clock: given.clock ?? new RealClock(),
    logger: given.logger ?? silentLogger,
    meter: given.meter ?? silentMeter,
    fatal: given.fatal?.bind(given) ?? exitProcess,
  };
}

/** A thrown error could be caught by an `uncaughtException` handler, and the program would go on without its storage. */
function exitProcess(error: Error): never {
  console.error(error);
  process.exit(1);
}
