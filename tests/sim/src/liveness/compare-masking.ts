import type { Plan } from "../plan.js";
import { type RunResult, runPlan } from "../run-plan.js";
import type { Experience } from "./generated-clients.js";
import { livenessPlan } from "./liveness-plan.js";

/** Two runs diverge, so a client may fail this many further requests, and those that it sends in this time. */
const margin = { requests: 2, ms: 1000 };

/** Runs the same clients and faults with and without fault masking. Fails if masking leaves a client worse off. */
export async function compareMasking(seed: number, keep?: (line: string) => void): Promise<RunResult> {
  const { setting, ...plan } = livenessPlan(seed);
  const planOf = (masksFaults: boolean): Plan => ({
    ...plan,
    setting: { ...setting, livenessEpisodes: undefined, watchers: 0, masksFaults, clientsSeed: seed + 13_000_027 },
  });
  const unmasked = await runPlan(planOf(false), keep);
  if (unmasked.failure !== undefined) return unmasked;
  const masked = await runPlan(planOf(true), keep);
  if (masked.failure !== undefined) return masked;
  const [clients, baselines] = [masked.generated?.clients ?? [], unmasked.generated?.clients ?? []];
  const harms = clients.flatMap((client, at) => harmOf(client, baselines[at] as Experience) ?? []);
  const simulatedMs = masked.counts.simulatedMs + unmasked.counts.simulatedMs;
  const text = `${harms.join("; ")}. Faults: ${masked.generated?.faults}`;
  const failure =
    harms.length === 0 ? undefined : { rule: "no-client-worse-off", text, atMs: masked.counts.simulatedMs };
  return { ...masked, counts: { ...masked.counts, simulatedMs, redirects: masked.generated?.redirects ?? 0 }, failure };
}

function harmOf({ kind, errors, watchLostBy }: Experience, baseline: Experience): string | undefined {
  const client = `the client ${JSON.stringify(kind).replaceAll('"', "")}`;
  if (watchLostBy !== undefined && baseline.watchLostBy === undefined)
    return `${client} lost its watch: ${watchLostBy}`;
  const allowed = baseline.errors.length + margin.requests + Math.floor(margin.ms / kind.everyMs);
  if (errors.length <= allowed) return undefined;
  return `${client} failed ${errors.length} requests instead of ${baseline.errors.length}: ${[...new Set(errors)]}`;
}
