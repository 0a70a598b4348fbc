import { setFlagsFromString } from "node:v8";
import { ifV8Has } from "@quorate/common/internal";
import type { RuntimeSettings } from "./runtime-policy.js";

function fixedFlags({ fixed }: RuntimeSettings): string[] {
  return [
    "--expose-gc",
    // Once requests have survived collections in a queue, V8 would allocate all later ones in the old generation.
    "--no-allocation-site-pretenuring",
    // Large values then cause a collection when much memory is in use, and not after every few of them.
    ...ifV8Has("external-memory", "--external-memory-accounted-in-global-limit"),
    // V8 allows four times this size. Young generations keep the sizes that their threads were given.
    ...ifV8Has("young-buffers", `--scavenger-max-new-space-capacity-mb=${fixed.youngBufferBytes / 4 / 2 ** 20}`),
    ...ifV8Has(
      "compilers",
      "--minimum-invocations-after-ic-update=100",
      "--concurrent-maglev-max-threads=1",
      `--invocation-count-for-maglev=${fixed.maglevCalls}`,
      `--invocation-count-for-turbofan=${fixed.turbofanCalls}`,
    ),
  ];
}

/** The only flags that change while threads run. Decision 0061 explains why that is safe for each. */
function variableFlags(settings: RuntimeSettings): string[] {
  return [
    `--heap-growing-percent=${settings.heapGrowthPercent}`,
    ...ifV8Has("young-growth", `--semi-space-growth-factor=${settings.growsYoungGeneration ? 2 : 1}`),
    // Code that is compiled under --no-turbofan would never be optimized further.
    ...ifV8Has("compilers", settings.runsTurbofan ? "--no-battery-saver-mode" : "--battery-saver-mode"),
    // V8's default is 2. A function that is turned down asks again after its next few hundred calls.
    ...ifV8Has("compilers", `--minimum-invocations-before-optimization=${settings.defersCompilers ? 2 ** 31 - 1 : 2}`),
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
