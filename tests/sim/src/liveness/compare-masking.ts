import type { Plan, Setting } from "../plan.js";
import { type RunResult, runPlan } from "../run-plan.js";
import type { Experience, GeneratedRun } from "./generated-clients.js";
import { livenessPlan } from "./liveness-plan.js";

/** Two runs diverge, so a client may fail this many further requests, and those that it sends in this time. */
const margin = { requests: 2, ms: 1000 };
/** Lost packets and elections differ by chance, so a harm counts only if this many pairs in a row show it. */
const pairsMax = 3;
/** The median latency of a client with one endpoint may rise by this factor. Fewer requests have no reliable median. */
const latency = { factorMax: 1.25, requestsMin: 5 };
const leaderFailed = "etcdserver: request timed out, possibly due to previous leader failure";

/** For each client, the texts of its harms by their kind. */
type Harms = Map<string, string>[];
type Run = (more: Partial<Setting>) => Promise<RunResult>;

/** Runs the same clients and faults with and without fault masking. Fails if masking leaves a client worse off. */
export async function compareMasking(seed: number, keep?: (line: string) => void): Promise<RunResult> {
  const plan = livenessPlan(seed);
  const setting = { ...plan.setting, livenessEpisodes: undefined, watchers: 0, clientsSeed: seed + 13_000_027 };
  let simulatedMs = 0;
  let broken: RunResult | undefined;
  const pair = (round: number) =>
    comparePair(async (more) => {
      const varied: Plan = { ...plan, seed: seed + round * 17_000_023, setting: { ...setting, ...more } };
      const result = { ...(await runPlan(varied, keep)), plan: { ...varied, seed } };
      simulatedMs += result.counts.simulatedMs;
      if (result.failure !== undefined) broken ??= result;
      return result;
    });
  const { masked, harms, exceptions } = await pair(0);
  const harmed = countHarmed(harms);
  for (let round = 1; round < pairsMax && countHarmed(harms) > 0; round++) keepShared(harms, (await pair(round)).harms);
  const unrepeatedHarms = harmed - countHarmed(harms);
  const texts = harms.flatMap((ofClient) => [...ofClient.values()]);
  if (broken !== undefined) return broken;
  const { faults, leaders, redirects } = masked.generated as GeneratedRun;
  const text = `${texts.join("; ")}. Faults: ${faults}; leaders ${leaders}`;
  const failure =
    texts.length === 0 ? undefined : { rule: "no-client-worse-off", text, atMs: masked.counts.simulatedMs };
  return { ...masked, counts: { ...masked.counts, simulatedMs, redirects, ...exceptions, unrepeatedHarms }, failure };
}

/**
 * The manual publishes these exceptions, and the counts say how many clients needed each:
 * - Clients that are sent away compete with others for a link with too little bandwidth. Then only the total of failed
 *   requests is no higher.
 * - A leader cannot tell such a link from one that drops large packets, and steps down. If a second fault leaves no
 *   healthy quorum to replace it, nothing is promised.
 * - A change of the leader fails the writes in flight at a member that then needs a snapshot.
 */
async function comparePair(run: Run) {
  const [unmasked, masked] = [await run({ masksFaults: false }), await run({ masksFaults: true })];
  if (masked.generated === undefined) return { masked, harms: [], exceptions: {} };
  const { clients, hasNarrowLink, hasHealthyQuorum } = masked.generated;
  const harmsBeside = ({ generated }: RunResult, excused?: string): Harms =>
    clients.map((client, at) => {
      const errors = client.errors.filter((error) => error !== excused);
      return harmsOf({ ...client, errors }, generated?.clients[at] ?? client);
    });
  const plainWatches = clients.filter(({ plainWatch }) => plainWatch !== undefined).length;
  const harms = harmsBeside(unmasked);
  const harmed = countHarmed(harms);
  if (hasNarrowLink && !hasHealthyQuorum) return { masked, harms: [], exceptions: { clientsWithoutQuorum: harmed } };
  if (hasNarrowLink && failuresOf(masked) <= failuresOf(unmasked))
    for (const ofClient of harms) ofClient.delete("requests");
  const clientsCrowdedOut = harmed - countHarmed(harms);
  if (masked.counts.elections > unmasked.counts.elections && masked.counts.snapshots > 0)
    keepShared(harms, harmsBeside(unmasked, leaderFailed));
  const clientsBehindSnapshot = harmed - clientsCrowdedOut - countHarmed(harms);
  return { masked, harms, exceptions: { clientsCrowdedOut, clientsBehindSnapshot, plainWatches } };
}

/** Removes the harms that the other comparison does not show. */
function keepShared(harms: Harms, others: Harms): void {
  for (const [at, ofClient] of harms.entries())
    for (const what of ofClient.keys()) if (others[at]?.has(what) !== true) ofClient.delete(what);
}

function countHarmed(harms: Harms): number {
  return harms.filter(({ size }) => size > 0).length;
}

function failuresOf({ generated }: RunResult): number {
  return generated?.clients.reduce((sum, { errors }) => sum + errors.length, 0) ?? 0;
}

function medianOf(values: readonly number[]): number {
  return values.toSorted((one, other) => one - other)[values.length >> 1] ?? 0;
}

/** Lossy links and other leaders change a median by chance, so the client's refusals must account for the rise too. */
function findSlowdown(own: Experience, baseline: Experience): string | undefined {
  // A request that succeeds late in one run and fails in the other is no slowdown.
  const shared = [...own.served.keys()].filter((atMs) => baseline.served.has(atMs));
  if (own.kind.endpoints.length > 1 || shared.length < latency.requestsMin) return undefined;
  const served = shared.flatMap((atMs) => own.served.get(atMs) ?? []);
  const ownMs = medianOf(served.map(({ tookMs }) => tookMs));
  const baselineMs = medianOf(shared.flatMap((atMs) => baseline.served.get(atMs)?.tookMs ?? []));
  const acceptedMs = medianOf(served.map(({ tookMs, refusedMs }) => tookMs - refusedMs));
  const isSlower = ownMs > latency.factorMax * Math.max(baselineMs, acceptedMs);
  return isSlower ? `has a median latency of ${ownMs} ms instead of ${baselineMs}` : undefined;
}

/**
 * A watch that must not be moved gets the same responses in both runs. Other writes succeed in each, so its events are
 * compared with the history of its own run. Masking may only spare it a loss, by giving its member a leader or the log.
 */
function findWatchDifference({ plainWatch: own, watchLostBy }: Experience, baseline: Experience): string | undefined {
  if (own === undefined || baseline.plainWatch === undefined) return undefined;
  const { responses, wrongEvents } = baseline.plainWatch;
  if (own.wrongEvents !== undefined && wrongEvents === undefined) return own.wrongEvents;
  const isSpared = baseline.watchLostBy !== undefined && watchLostBy === undefined;
  const expected = isSpared ? responses.slice(0, own.responses.length) : responses;
  return `${own.responses}` === `${expected}` ? undefined : `got [${own.responses}] instead of [${responses}]`;
}

function harmsOf(own: Experience, baseline: Experience): Map<string, string> {
  const { kind, errors, watchLostBy, hasLostLock } = own;
  const client = `the client ${JSON.stringify(kind).replaceAll('"', "")}`;
  const harms = new Map<string, string>();
  if (watchLostBy !== undefined && baseline.watchLostBy === undefined)
    harms.set("watch", `${client} lost its watch: ${watchLostBy}`);
  const difference = findWatchDifference(own, baseline);
  if (difference !== undefined) harms.set("responses", `the watch of ${client} ${difference}`);
  if (hasLostLock && !baseline.hasLostLock) harms.set("lock", `${client} lost its lease and lock`);
  if (errors.length > baseline.errors.length + margin.requests + Math.floor(margin.ms / kind.everyMs)) {
    const counts = `${errors.length} requests instead of ${baseline.errors.length}`;
    harms.set("requests", `${client} failed ${counts}: ${[...new Set(errors)]}`);
  }
  const slowdown = findSlowdown(own, baseline);
  if (slowdown !== undefined) harms.set("latency", `${client} ${slowdown}`);
  return harms;
}
