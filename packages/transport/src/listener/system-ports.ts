import { silentLogger, silentMeter, RealClock, RealRandom } from "@quorate/common";
import type { ListenerPorts } from "./listener.js";

/** The machine's clock and randomness, and nothing that logs or counts: for a server that has no ports of its own. */
export function systemPorts(): ListenerPorts {
  return {
    clock: new RealClock(),
    random: new RealRandom(),
    logger: silentLogger,
    meter: silentMeter,
  };
}
