import type { MemberId } from "@quorate/common";
import type { SimulatedRandom } from "@quorate/testkit";
import type { ClientWork } from "../client-work.js";
import type { Nemesis } from "../nemesis.js";
import type { OperationLog } from "../operation-log.js";
import { SimFailure } from "../sim-failure.js";
import type { SimWorld } from "../sim-world.js";
import { checkEpisode } from "./check-episode.js";
import { describeFaults, drawFaults, type Faults, type Roles } from "./draw-faults.js";
import { mayKeepLeader } from "./may-keep-leader.js";
import { RetryingClient, timeoutMs } from "./retrying-client.js";

const warmUpMs = 1500;
/** Short faults end while their requests still wait, which is when a write could be applied twice. */
const durationsMs = [2500, 12_000, 12_000];

export type Parts = Readonly<{ world: SimWorld; log: OperationLog; work: ClientWork; nemesis: Nemesis }>;

/** Runs episodes of faults that spare a quorum, under load, and checks what clients experienced during each. */
export class Liveness {
  readonly counts = { livenessEpisodes: 0, redirects: 0 };
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  async run(episodes: number): Promise<void> {
    const { world, work } = this.#parts;
    if (world.random.chance(0.4)) {
      await world.cluster.advance(5000); // Members must have been connected for so long.
      work.run(findRoles(world).leader, { kind: "add-member", isLearner: true });
      await world.cluster.advance(1000);
    }
    for (; this.counts.livenessEpisodes < episodes; this.counts.livenessEpisodes++) await this.#episode();
  }

  async #episode(): Promise<void> {
    const { world } = this.#parts;
    const { cluster, random, truth } = world;
    for (const from of cluster.members) for (const to of cluster.members) cluster.network.impair(from, to, {});
    const forMs = random.pick(durationsMs);
    const beganMs = world.nowMs() + warmUpMs;
    const endedMs = beganMs + forMs;
    const { voters } = findRoles(world);
    const balanced = new RetryingClient(this.#parts, { host: 1, library: "go", endpoints: voters });
    const probe = new RetryingClient(this.#parts, { host: 2, library: "probe", endpoints: voters });
    const pinned = voters.map((member, at) => {
      const library = random.pick(["go", "plain"] as const);
      return new RetryingClient(this.#parts, { host: 3 + at, library, endpoints: [member] });
    });
    balanced.run(50, endedMs);
    for (const client of [probe, ...pinned]) client.run(250, endedMs);
    await cluster.advance(warmUpMs);

    const roles = findRoles(world);
    const faults = drawFaults(roles, random);
    const description = `from ${beganMs.toFixed(0)} for ${forMs} ms; leader ${roles.leader} of ${voters}; ${describeFaults(faults)}`;
    const electionsBefore = truth.elections;
    world.note(`faults ${description}`);
    injectFaults(this.#parts, faults, forMs, random);
    cluster.clock.after(random.integer(0, forMs / 2), () => this.#operate(roles, faults));
    await cluster.advance(forMs);
    world.note("the faults end");
    cluster.network.heal();
    await cluster.advance(timeoutMs + 1);

    this.counts.redirects += balanced.redirects;
    const outcomes = { balanced: balanced.outcomes, pinned: pinned.flatMap((client) => client.outcomes) };
    const elections = truth.elections - electionsBefore;
    const { snapshotAtMs } = truth;
    const mayStay = (leader: MemberId): boolean => mayKeepLeader({ ...roles, leader }, faults);
    const replaced = truth.elected.find(({ leader, atMs }) => atMs > beganMs && !mayStay(leader));
    const excusedUntilMs = mayStay(roles.leader) ? (replaced?.atMs ?? endedMs) : undefined;
    const broken = checkEpisode({ faults, beganMs, endedMs, elections, snapshotAtMs, excusedUntilMs, ...outcomes });
    if (broken !== undefined) throw new SimFailure(broken.rule, `${broken.text}. Faults ${description}`);
  }

  /** An operator's request during the faults, after which the healthy members are still a quorum. */
  #operate({ voters, learners }: Roles, { healthy }: Faults): void {
    const { world, work } = this.#parts;
    const { cluster, random } = world;
    const at: MemberId = random.pick(healthy);
    const kind = random.pick(["nothing", "move-leader", "grow", "shrink"] as const);
    world.note(`operator at ${at}: ${kind}`);
    if (kind === "move-leader") work.run(at, { kind, to: cluster.members.indexOf(at) });
    if (kind === "grow" && learners.length === 0) work.run(at, { kind: "add-member", isLearner: true });
    else if (kind === "grow" && healthy.length > (voters.length + 1) / 2) work.run(at, { kind: "promote" });
    if (kind !== "shrink") return;
    const member = cluster
      .get(at)
      .member.state.membership.list()
      .findIndex(({ id }) => !healthy.includes(id));
    work.run(at, { kind: "remove-member", member });
  }
}

export function findRoles(world: SimWorld): Roles {
  const leader = world.leader();
  if (leader === undefined) throw new SimFailure("converges", "no leader between two episodes");
  const members = world.cluster
    .get(leader)
    .member.state.membership.list()
    .filter(({ id }) => world.isThere(id));
  const voters = members.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
  return { leader, voters, learners: members.filter(({ isLearner }) => isLearner).map(({ id }) => id) };
}

export function injectFaults(
  { world, nemesis }: Parts,
  { links, members }: Faults,
  forMs: number,
  random: SimulatedRandom,
): void {
  for (const { from, to, fault } of links) {
    if (fault === "reset") world.cluster.network.cut(from, to);
    else world.cluster.network.impair(from, to, fault);
  }
  for (const [id, fault] of members) {
    const member = world.cluster.members.indexOf(id);
    const under = random.pick(["log", "database", "both"] as const);
    if (fault === "stalled" || fault === "full") nemesis.run({ kind: "bad-disk", member, under, fault, forMs });
    else if (fault === "paused") nemesis.run({ kind: "pause", member, forMs });
    else nemesis.run({ kind: "crash", member, by: fault === "killed" ? "process" : "power", downMs: forMs });
  }
}
