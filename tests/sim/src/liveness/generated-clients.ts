import type { MemberId } from "@quorate/common";
import {
  AuthenticateRequest,
  AuthenticateResponse,
  AuthUserAddRequest,
  AuthUserGrantRoleRequest,
  CompactionRequest,
  LeaseGrantRequest,
} from "@quorate/proto";
import { SimulatedRandom } from "@quorate/testkit";
import { findUnexpectedMessages } from "@quorate/tests-data";
import type { Connection } from "../call.js";
import { keyName } from "../client-work.js";
import { SimFailure } from "../sim-failure.js";
import type { CallEnd, SimWorld } from "../sim-world.js";
import { type ClientKind, drawClient, mayMoveWatch } from "./draw-clients.js";
import { describeFaults, drawFaults, type Faults, type Roles } from "./draw-faults.js";
import { GoSession, sessionTtlSeconds } from "./go-session.js";
import { GoWatch } from "./go-watch.js";
import { findRoles, injectFaults, type Parts } from "./liveness.js";
import { account, type Outcome, RetryingClient } from "./retrying-client.js";

const clientCount = 8;
const warmUpMs = 3000;
/** Requests are still sent for this long after the faults, and then have the longest server timeout to end. */
const recoveryMs = 2000;
const drainMs = 12_000;

/** What one client has experienced. */
export type Experience = Readonly<{
  kind: ClientKind;
  errors: readonly string[];
  /** The requests that it sent during the faults, and that succeeded, by the milliseconds since the faults began. */
  served: ReadonlyMap<number, Outcome>;
  watchLostBy: string | undefined;
  hasLostLock: boolean;
  /** Of a watch that must not be moved: what it has received besides its events, and what is wrong with those. */
  plainWatch: Readonly<{ responses: readonly string[]; wrongEvents: string | undefined }> | undefined;
}>;
export type GeneratedRun = Readonly<{
  faults: string;
  hasHealthyQuorum: boolean;
  /** A link has less bandwidth than the clients may need. */
  hasNarrowLink: boolean;
  clients: readonly Experience[];
  redirects: number;
  /** Those that led at some time during the faults, the last one first. */
  leaders: readonly MemberId[];
}>;

/** Runs drawn clients through one episode of drawn faults. The seed alone decides both, and when each request is sent. */
export async function runGeneratedClients(parts: Parts, seed: number): Promise<GeneratedRun> {
  const { world } = parts;
  const { cluster } = world;
  const random = new SimulatedRandom(seed);
  for (const from of cluster.members) for (const to of cluster.members) cluster.network.impair(from, to, {});
  const { leader, voters: unordered } = findRoles(world);
  const voters = [leader, ...unordered.filter((id) => id !== leader)];
  const faults = drawAnyFaults({ leader, voters, learners: [] }, random);
  const forMs = random.pick([2500, 12_000, 20_000]);
  const kinds = Array.from({ length: clientCount }, (_, at) =>
    drawClient(voters.length, random, { mayFlood: at === 0, wantsProgress: at % 2 === 0 }),
  );
  const ask = askerOf(world, leader);
  await ask("Auth/UserAdd", AuthUserAddRequest.encode(account));
  await ask("Auth/UserGrantRole", AuthUserGrantRoleRequest.encode({ user: account.name, role: "root" }));
  await ask("Auth/AuthEnable", new Uint8Array());
  const { token } = AuthenticateResponse.decode(await ask("Auth/Authenticate", AuthenticateRequest.encode(account)));
  for (const at of kinds.keys())
    await ask("Lease/LeaseGrant", LeaseGrantRequest.encode({ ID: BigInt(1 + at), TTL: BigInt(sessionTtlSeconds) }));

  const untilMs = world.nowMs() + warmUpMs + forMs + recoveryMs;
  const merged = new Map<string, Connection>();
  const running = kinds.map((kind, at) => {
    const endpoints = kind.endpoints.map((place) => voters[place] as MemberId);
    const own = { host: 1 + at, endpoints, merged, random: new SimulatedRandom(seed + 1 + at) };
    const fixed = kind.credentials === "fixed-token" ? { token } : {};
    const client = new RetryingClient(parts, { ...kind, ...own, ...fixed, timeoutMs: kind.timeoutMs ?? "none" });
    const key = kind.watch === "busy" ? keyName(0) : "quiet";
    const watch = kind.watch === "none" ? undefined : new GoWatch(world, client, { ...kind, key });
    client.logIn(() => watch?.open());
    client.run(kind.everyMs, untilMs);
    const session = kind.holdsLock ? new GoSession(world, client, BigInt(1 + at)) : undefined;
    return { kind, client, watch, session };
  });
  await cluster.advance(warmUpMs - 1000);
  const compaction = CompactionRequest.encode({ revision: BigInt(world.truth.revision), physical: false });
  // During the faults, the faulty member may not hear of it.
  const compactsInMs = random.pick([0, 1100, 1000 + forMs / 2]);
  const compact = () => world.unary(faults.healthy[0] ?? leader, "/etcdserverpb.KV/Compact", compaction, () => {});
  cluster.clock.after(compactsInMs, compact);
  await cluster.advance(1000);
  const faultsAtMs = world.nowMs();
  injectFaults(parts, faults, forMs, random);
  const leaders: MemberId[] = [];
  for (let ms = 0; ms < forMs; ms += 500) {
    await cluster.advance(500);
    leaders.unshift(...[world.leader() ?? []].flat());
  }
  cluster.network.heal();
  await cluster.advance(recoveryMs + drainMs / 3);
  for (const { session } of running) session?.stop();
  await cluster.advance((2 * drainMs) / 3);
  for (const { watch } of running) watch?.stop();
  for (const { kind, client } of running) checkMessages(kind, client.received);
  return {
    faults: `${forMs} ms; voters ${voters}; ${describeFaults(faults)}`,
    hasHealthyQuorum: faults.healthy.length > voters.length / 2,
    hasNarrowLink: faults.links.some(({ fault }) => fault !== "reset" && fault.bytesPerSecond !== undefined),
    redirects: running.reduce((sum, { client }) => sum + client.redirects, 0),
    leaders: [...new Set(leaders)],
    clients: running.map(({ kind, client, watch, session }) => ({
      kind,
      errors: [...client.outcomes.flatMap(({ error }) => error ?? []), ...Array(client.pending).fill("no response")],
      served: new Map(
        client.outcomes
          .filter(({ beganMs, error }) => error === undefined && beganMs >= faultsAtMs && beganMs < faultsAtMs + forMs)
          .map((outcome) => [Math.round(outcome.beganMs - faultsAtMs), outcome]),
      ),
      watchLostBy: watch?.lostBy,
      plainWatch:
        watch === undefined || mayMoveWatch(kind)
          ? undefined
          : { responses: watch.responses, wrongEvents: watch.findWrongEvents() },
      hasLostLock: session?.isLost === true,
    })),
  };
}

/** The Go client's keep-alive streams always require a leader. */
function checkMessages(kind: ClientKind, received: Iterable<string>): void {
  const asked = { retriesRefusals: kind.library === "go", requiresLeader: kind.requiresLeader || kind.holdsLock };
  const unexpected = findUnexpectedMessages({ ...kind, ...asked }, received);
  if (unexpected.length > 0)
    throw new SimFailure("only-etcds-messages", `the client ${JSON.stringify(kind)} got: ${unexpected.join("; ")}`);
}

/** For an operator's calls before the faults, which must succeed. */
function askerOf(world: SimWorld, at: MemberId): (method: string, message: Uint8Array) => Promise<Uint8Array> {
  return async (method, message) => {
    const end = await world.cluster.finished(
      new Promise<CallEnd>((ended) => world.unary(at, `/etcdserverpb.${method}`, message, ended)),
    );
    if ("message" in end) return end.message;
    throw new SimFailure("converges", `${method} failed without a fault: ${JSON.stringify(end)}`);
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
