import type { RunResult } from "../run-plan.js";
import { Trace } from "../trace.js";
import { runEpisodes } from "./random-episodes.js";

/** The rule of a failure in this part of a run. It has no steps that could be shrunk. */
export const volumeRule = "volume faults";
const [everySeeds, episodes] = [4, 3];

/** Continues every fourth seed on hosts whose volumes are wiped, rolled back, restored or corrupted, and that use `--join`. */
export async function withVolumeFaults(result: RunResult, keep?: (line: string) => void): Promise<RunResult> {
  const { plan, counts, failure } = result;
  if (failure !== undefined || plan.seed % everySeeds !== 0) return result;
  try {
    const steps = await runEpisodes(plan.seed, episodes, new Trace(keep));
    const joins = steps.filter((step) => step === "join" || step === "replace").length;
    return { ...result, counts: { ...counts, volumeFaults: episodes, joins } };
  } catch (error) {
    return { ...result, failure: { rule: volumeRule, text: `${volumeRule}: ${error}`, atMs: counts.simulatedMs } };
  }
}
