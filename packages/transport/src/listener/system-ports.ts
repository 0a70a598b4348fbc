import { silentLogger, silentMeter, RealClock, RealRandom } from "@quorate/common";
import type { ListenerPorts } from "./listener.js";

/** Default ports: the real clock and random source, with logging and metrics disabled. */
export function systemPorts(): ListenerPorts {
  return {
    clock: new RealClock(),
    random: new RealRandom(),
    logger: silentLogger,
    meter: silentMeter,
  };
}
