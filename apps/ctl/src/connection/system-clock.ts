import type { Clock } from "@quorate/client";
import { RealClock } from "@quorate/common";

/** The monotonic clock for connections. It uses `hrtime`, which spares short commands from loading `performance`. */
export const connectionClock = new RealClock(() => Number(process.hrtime.bigint()) / 1e6);

/** `connectionClock` with the interface that the client library expects. */
export const systemClock: Clock = {
  nowMs: () => connectionClock.monotonicMs(),
  after: (delayMs, run) => connectionClock.after(delayMs, run),
};
