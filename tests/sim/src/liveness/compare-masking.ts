import type { Setting } from "../plan.js";
import { type RunResult, runPlan } from "../run-plan.js";
import type { Experience } from "./generated-clients.js";
import { livenessPlan } from "./liveness-plan.js";

/** Two runs diverge, so a client may fail this many further requests, and those that it sends in this time. */
const margin = { requests: 2, ms: 1000 };

/**
 * Runs the same clients and faults with and without fault masking. Fails if masking leaves a client worse off.
 *
 * The manual publishes three exceptions, and the counts say how many clients needed each:
 * - The leadership moves at the cost of the clients that do not reach the new leader. They fare as they would without
 *   masking, had that member led from the start.
 * - Clients that are sent away compete with others for a link with too little bandwidth. Then only the total of failed
 *   requests is no higher.
 * - A leader cannot tell such a link from one that drops large packets, and steps down. If a second fault leaves no
 *   healthy quorum to replace it, nothing is promised.
 */
export async function compareMasking(seed: number, keep?: (line: string) => void): Promise<RunResult> {
  const { setting, ...plan } = livenessPlan(seed);
  const common = { ...setting, livenessEpisodes: undefined, watchers: 0, clientsSeed: seed + 13_000_027 };
  const run = (more: Partial<Setting>) => runPlan({ ...plan, setting: { ...common, ...more } }, keep);
  const unmasked = await run({ masksFaults: false });
  if (unmasked.failure !== undefined) return unmasked;
  const masked = await run({ masksFaults: true });
  if (masked.failure !== undefined || masked.generated === undefined) return masked;
  const { clients, leaders, faults, redirects, hasNarrowLink, hasHealthyQuorum } = masked.generated;
  const harmsBeside = ({ generated }: RunResult) =>
    clients.map((client, at) => harmsOf(client, generated?.clients[at] as Experience));
  const harms = harmsBeside(unmasked);
  const countHarmed = (): number => harms.filter(({ size }) => size > 0).length;
  const harmed = countHarmed();
  let simulatedMs = masked.counts.simulatedMs + unmasked.counts.simulatedMs;
  if (hasNarrowLink && !hasHealthyQuorum)
    return { ...masked, counts: { ...masked.counts, simulatedMs, redirects, clientsWithoutQuorum: harmed } };
  if (hasNarrowLink && failuresOf(masked) <= failuresOf(unmasked))
    for (const ofClient of harms) ofClient.delete("requests");
  const clientsCrowdedOut = harmed - countHarmed();
  for (const leader of leaders) {
    const isLeftBehind = (at: number): boolean => harms[at]?.size !== 0 && !clients[at]?.members.includes(leader);
    if (!clients.some((_, at) => isLeftBehind(at))) continue;
    const moved = await run({ masksFaults: false, leaderDuringFaults: Number(leader) });
    if (moved.failure !== undefined) return moved;
    simulatedMs += moved.counts.simulatedMs;
    for (const [at, remaining] of harmsBeside(moved).entries())
      if (isLeftBehind(at)) harms[at] = new Map([...(harms[at] ?? [])].filter(([what]) => remaining.has(what)));
  }
  const texts = harms.flatMap((ofClient) => [...ofClient.values()]);
  const clientsLeftBehind = harmed - clientsCrowdedOut - countHarmed();
  const text = `${texts.join("; ")}. Faults: ${faults}; leaders ${leaders}`;
  const failure =
    texts.length === 0 ? undefined : { rule: "no-client-worse-off", text, atMs: masked.counts.simulatedMs };
  return {
    ...masked,
    counts: { ...masked.counts, simulatedMs, redirects, clientsLeftBehind, clientsCrowdedOut },
    failure,
  };
}

function failuresOf({ generated }: RunResult): number {
  return generated?.clients.reduce((sum, { errors }) => sum + errors.length, 0) ?? 0;
}

function harmsOf({ kind, errors, watchLostBy, hasLostLock }: Experience, baseline: Experience): Map<string, string> {
  const client = `the client ${JSON.stringify(kind).replaceAll('"', "")}`;
  const harms = new Map<string, string>();
  if (watchLostBy !== undefined && baseline.watchLostBy === undefined)
    harms.set("watch", `${client} lost its watch: ${watchLostBy}`);
  if (hasLostLock && !baseline.hasLostLock) harms.set("lock", `${client} lost its lease and lock`);
  if (errors.length > baseline.errors.length + margin.requests + Math.floor(margin.ms / kind.everyMs)) {
    const counts = `${errors.length} requests instead of ${baseline.errors.length}`;
    harms.set("requests", `${client} failed ${counts}: ${[...new Set(errors)]}`);
  }
  return harms;
}
