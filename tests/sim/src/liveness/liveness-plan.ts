import { SimulatedRandom } from "@quorate/testkit";
import type { Plan, Setting } from "../plan.js";
import { type RunResult, runPlan } from "../run-plan.js";

/** It has no steps, because its faults depend on who leads and who is a member. */
export function livenessPlan(seed: number, livenessEpisodes = 3): Plan {
  const random = new SimulatedRandom(seed + 11_000_027);
  const setting: Setting = {
    members: random.pick([3, 3, 4, 5]),
    ...random.pick([
      { snapshotCount: 20, catchUpEntries: 10 },
      { snapshotCount: 10_000, catchUpEntries: 5000 },
    ]),
    messageBytesMax: 1_048_576,
    headBytesMax: 16_384,
    driftMax: random.pick([0, 0.001]),
    watchers: 1,
    delayMsMax: random.pick([1, 1, 5, 15]),
    syncMs: random.pick([0, 1, 5]),
    livenessEpisodes,
  };
  return { seed, setting, faultsMs: 0, steps: [] };
}

/** Continues every eighth seed with its liveness run. */
export async function withLiveness(result: RunResult, keep?: (line: string) => void): Promise<RunResult> {
  if (result.failure !== undefined || result.plan.seed % 8 !== 2) return result;
  const next = await runPlan(livenessPlan(result.plan.seed), keep);
  if (next.failure !== undefined) return next;
  const { livenessEpisodes = 0, redirects = 0 } = next.counts;
  const simulatedMs = result.counts.simulatedMs + next.counts.simulatedMs;
  return { ...result, counts: { ...result.counts, simulatedMs, livenessEpisodes, redirects } };
}
