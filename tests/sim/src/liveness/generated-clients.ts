import type { MemberId } from "@quorate/common";
import { SimulatedRandom } from "@quorate/testkit";
import type { Connection } from "../call.js";
import { keyName } from "../client-work.js";
import { type ClientKind, drawClient } from "./draw-clients.js";
import { describeFaults, drawFaults, type Faults, type Roles } from "./draw-faults.js";
import { GoWatch } from "./go-watch.js";
import { findRoles, injectFaults, type Parts } from "./liveness.js";
import { RetryingClient } from "./retrying-client.js";

const clientCount = 8;
const warmUpMs = 3000;
/** Requests are still sent for this long after the faults, and then have the longest server timeout to end. */
const recoveryMs = 2000;
const drainMs = 12_000;

/** What one client has experienced. */
export type Experience = Readonly<{ kind: ClientKind; errors: readonly string[]; watchLostBy: string | undefined }>;
export type GeneratedRun = Readonly<{ faults: string; clients: readonly Experience[]; redirects: number }>;

/** Runs drawn clients through one episode of drawn faults. The seed alone decides both, and when each request is sent. */
export async function runGeneratedClients(parts: Parts, seed: number): Promise<GeneratedRun> {
  const { world, work } = parts;
  const { cluster } = world;
  const random = new SimulatedRandom(seed);
  for (const from of cluster.members) for (const to of cluster.members) cluster.network.impair(from, to, {});
  const { leader, voters: unordered } = findRoles(world);
  const voters = [leader, ...unordered.filter((id) => id !== leader)];
  const faults = drawAnyFaults({ leader, voters, learners: [] }, random);
  const forMs = random.pick([2500, 12_000, 20_000]);
  const untilMs = world.nowMs() + warmUpMs + forMs + recoveryMs;
  const merged = new Map<string, Connection>();
  const running = Array.from({ length: clientCount }, (_, at) => {
    const kind = drawClient(voters.length, random);
    const endpoints = kind.endpoints.map((place) => voters[place] as MemberId);
    const own = { host: 1 + at, endpoints, merged, random: new SimulatedRandom(seed + 1 + at) };
    const client = new RetryingClient(parts, { ...kind, ...own, timeoutMs: kind.timeoutMs ?? "none" });
    client.run(kind.everyMs, untilMs);
    const key = kind.watch === "busy" ? keyName(0) : "quiet";
    const watch = kind.watch === "none" ? undefined : new GoWatch(world, key, () => client.route());
    watch?.open();
    return { kind, client, watch };
  });
  await cluster.advance(warmUpMs - 1000);
  work.run(leader, { kind: "compact", revisionsBack: 0 });
  await cluster.advance(1000);
  injectFaults(parts, faults, forMs, random);
  await cluster.advance(forMs);
  cluster.network.heal();
  await cluster.advance(recoveryMs + drainMs);
  for (const { watch } of running) watch?.stop();
  return {
    faults: `${forMs} ms; voters ${voters}; ${describeFaults(faults)}`,
    redirects: running.reduce((sum, { client }) => sum + client.redirects, 0),
    clients: running.map(({ kind, client, watch }) => ({
      kind,
      errors: [...client.outcomes.flatMap(({ error }) => error ?? []), ...Array(client.pending).fill("no response")],
      watchLostBy: watch?.lostBy,
    })),
  };
}

/** A quarter of the episodes have two independent sets of faults, which often spare no quorum. */
function drawAnyFaults(roles: Roles, random: SimulatedRandom): Faults {
  const first = drawFaults(roles, random);
  if (!random.chance(0.25)) return first;
  const second = drawFaults(roles, random);
  return {
    healthy: first.healthy.filter((id) => second.healthy.includes(id)),
    links: [...first.links, ...second.links],
    members: new Map([...first.members, ...second.members]),
  };
}
