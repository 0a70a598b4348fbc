import { type Clock, silentLogger } from "@quorate/common";
import { Runtime } from "@quorate/server/internal";
import type { SimulatedRandom } from "@quorate/testkit";

const mebibyte = 1024 * 1024;

/** Runs each member's runtime policy and memory guard in a container whose limits and use change at random. */
export class SimRuntimes {
  /** How often a member has asked for the pressure while it was high or critical. */
  readonly counts = { highPressure: 0, criticalPressure: 0 };
  /** While false, all containers have memory to spare. */
  isFaulty = false;

  start(
    clock: Clock,
    random: SimulatedRandom,
  ): Readonly<{ runtime: Runtime; pressure(): Runtime["guard"]["pressure"] }> {
    const calm = { memoryBytes: 256 * mebibyte, millicores: 2000, liveShare: 0.4, garbageShare: 0, otherShare: 0 };
    let container = { ...calm };
    const change = (): void => {
      clock.after(random.integer(500, 3000), change);
      if (!this.isFaulty || random.chance(0.6)) container = { ...calm };
      else
        container = {
          memoryBytes: random.pick([128, 256, 1024]) * mebibyte,
          millicores: random.pick([100, 2000]),
          liveShare: random.pick([0.5, 0.75, 0.85]),
          garbageShare: random.pick([0, 0.1]),
          otherShare: random.pick([0, 0.05]),
        };
    };
    change();
    const collect = (): void => {
      container.garbageShare = 0;
    };
    const runtime = new Runtime(
      {
        limits: () => container,
        usedBytes: () => container.memoryBytes * (container.liveShare + container.garbageShare),
        bufferBytes: () => container.memoryBytes * container.garbageShare,
        availableBytes: () => container.memoryBytes * (1 - container.otherShare),
        isEstimated: false,
        cpuMs: () => 0,
        activeMs: () => 0,
        cpuWaitMs: () => 0,
        wasThrottled: () => false,
        apply: () => {},
        boundBuffers: () => 0,
        release: () => {},
        reclaim: collect,
        shrink: collect,
        shrinkInSteps: () => void clock.after(200, collect),
      },
      { clock, logger: silentLogger },
    );
    return {
      runtime,
      pressure: () => {
        const { pressure } = runtime.guard;
        if (pressure !== "none") this.counts[`${pressure}Pressure`]++;
        return pressure;
      },
    };
  }
}
