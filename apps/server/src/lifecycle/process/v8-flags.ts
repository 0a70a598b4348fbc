import { setFlagsFromString } from "node:v8";
import { ifKnownV8 } from "@quorate/common/internal";
import type { RuntimeSettings } from "./runtime-policy.js";

function fixedFlags({ turbofanCalls }: RuntimeSettings): string[] {
  return [
    "--expose-gc",
    // Once requests have survived collections in a queue, V8 would allocate all later ones in the old generation.
    "--no-allocation-site-pretenuring",
    ...ifKnownV8(
      // Large values then cause a collection when much memory is in use, and not after every few of them.
      "--external-memory-accounted-in-global-limit",
      // A full collection would otherwise discard the shapes of short-lived objects, and all code that was optimized for
      // them. V8's memory reducer would do so regardless, and the policy shrinks the heap itself.
      "--retain-maps-for-n-gc=200",
      "--memory-reducer-gc-count=0",
      "--minimum-invocations-after-ic-update=100",
      "--concurrent-maglev-max-threads=1",
      `--invocation-count-for-turbofan=${turbofanCalls}`,
    ),
  ];
}

/** The only flags that change while threads run. Decision 0061 explains why that is safe for each. */
function variableFlags(settings: RuntimeSettings): string[] {
  return [
    `--heap-growing-percent=${settings.heapGrowthPercent}`,
    ...ifKnownV8(
      `--semi-space-growth-factor=${settings.growsYoungGeneration ? 2 : 1}`,
      // Code that is compiled under --no-turbofan would never be optimized further.
      settings.runsTurbofan ? "--no-battery-saver-mode" : "--battery-saver-mode",
      // V8's default is 2. A function that is turned down asks again after its next few hundred calls.
      `--minimum-invocations-before-optimization=${settings.defersCompilers ? 2 ** 31 - 1 : 2}`,
    ),
  ];
}

/** @returns a function that sets all flags at its first call, and afterwards the variable ones that have changed. */
export function flagWriter(setFlag: (flag: string) => void = setFlagsFromString): (settings: RuntimeSettings) => void {
  let current: string[] | undefined;
  return (settings) => {
    const wanted = [...(current === undefined ? fixedFlags(settings) : []), ...variableFlags(settings)];
    for (const flag of wanted) if (!current?.includes(flag)) setFlag(flag);
    current = wanted;
  };
}
