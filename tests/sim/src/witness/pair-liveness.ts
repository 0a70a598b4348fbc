import type { MemberId } from "@quorate/common";
import { downtimeOf, isGradual } from "../liveness/check-episode.js";
import { describeFaults, drawLinks, type Faults } from "../liveness/draw-faults.js";
import { findRoles, injectFaults, type Parts } from "../liveness/liveness.js";
import { type Outcome, RetryingClient, timeoutMs } from "../liveness/retrying-client.js";
import { SimFailure } from "../sim-failure.js";
import type { SimWitness } from "./sim-witness.js";
import type { WitnessWork } from "./witness-work.js";

const faultMs = 12_000;
const warmUpMs = 1500;
const downtimeMsMax = { abrupt: 3000, gradual: 4500 };
/** The longest delay of a release, and the time for which a link that was slow is distrusted. */
const redundantWithinMs = 80_000;

/** Episodes in which one of two voters, their link or the witness fails under load, and what clients experience. */
export class PairLiveness {
  readonly counts = { livenessEpisodes: 0, redirects: 0 };
  readonly #parts: Parts;
  readonly #store: SimWitness;
  readonly #witness: WitnessWork;

  constructor(parts: Parts, store: SimWitness, witness: WitnessWork) {
    this.#parts = parts;
    this.#store = store;
    this.#witness = witness;
  }

  async run(episodes: number): Promise<void> {
    const { world } = this.#parts;
    for (; this.counts.livenessEpisodes < episodes; this.counts.livenessEpisodes++) {
      await this.#episode();
      for (const untilMs = world.nowMs() + redundantWithinMs; !this.#witness.isRedundant();) {
        if (world.nowMs() > untilMs) throw new SimFailure("redundancy returns", "the record names one voter");
        await world.cluster.advance(500);
      }
    }
  }

  async #episode(): Promise<void> {
    const { world } = this.#parts;
    const { cluster, random } = world;
    const { voters } = findRoles(world);
    for (const from of voters) for (const to of voters) cluster.network.impair(from, to, {});
    const beganMs = world.nowMs() + warmUpMs;
    const endedMs = beganMs + faultMs;
    const balanced = new RetryingClient(this.#parts, { host: 1, library: "go", endpoints: voters });
    const pinned = voters.map(
      (id, at) => new RetryingClient(this.#parts, { host: 2 + at, library: "go", endpoints: [id] }),
    );
    for (const client of [balanced, ...pinned]) client.run(100, endedMs);
    await cluster.advance(warmUpMs);

    const victim = random.pick(voters);
    const kind = random.pick(["member", "member", "link", "link", "isolated", "witness", "restarts"] as const);
    const faults = this.#draw(kind, victim, voters);
    const description = `${kind} of ${victim} from ${beganMs.toFixed(0)}; leader ${world.leader()}; ${describeFaults(faults)}`;
    world.note(`faults: ${description}`);
    const claimsBefore = this.#store.counts.claims;
    injectFaults(this.#parts, faults, faultMs, random);
    if (kind === "isolated") this.#store.impair(victim, "unreachable", faultMs);
    if (kind === "witness") for (const id of voters) this.#store.impair(id, "unreachable", faultMs);
    if (kind === "restarts") await this.#restartBoth();
    await cluster.advance(Math.max(0, endedMs - world.nowMs()));
    world.note("the faults end");
    cluster.network.heal();
    await cluster.advance(timeoutMs + 1);
    this.counts.redirects += balanced.redirects;

    const fail = (rule: string, text: string): never => {
      throw new SimFailure(rule, `${text}. Faults: ${description}`);
    };
    const downtime = ({ outcomes }: RetryingClient): number =>
      downtimeOf({ balanced: outcomes, faults, beganMs, endedMs });
    const limitMs = downtimeMsMax[faults.links.some(isGradual) ? "gradual" : "abrupt"];
    const sides = pinned.filter((_, at) => faults.healthy.includes(voters[at] as MemberId));
    const survivor = sides.toSorted((one, other) => downtime(one) - downtime(other))[0] as RetryingClient;
    if (kind === "witness" || kind === "restarts") {
      // As in any cluster, a request ends with the member that has taken it, and a snapshot hides the outcome of a write.
      const isExcused = ({ at, beganMs, error = "" }: Outcome): boolean =>
        kind === "restarts" && (/lost|stopped/.test(error) || (world.truth.snapshotAtMs.get(at) ?? 0) >= beganMs);
      const failed = balanced.outcomes.find((one) => one.error !== undefined && !isExcused(one));
      if (failed !== undefined) fail("no request fails", JSON.stringify({ ...failed, at: `${failed.at}` }));
      if (kind === "witness" && (downtime(balanced) > 0 || this.#store.counts.claims > claimsBefore))
        fail("losing the witness costs nothing", `${downtime(balanced)} ms of downtime`);
    } else if (downtime(survivor) > limitMs) fail("one side continues", `${downtime(survivor)} ms of downtime`);
    if (downtime(balanced) > limitMs) fail("retrying clients make progress", `${downtime(balanced)} ms of downtime`);
  }

  #draw(kind: string, victim: MemberId, voters: readonly MemberId[]): Faults {
    const { random } = this.#parts.world;
    const others = voters.filter((id) => id !== victim);
    const fault = random.pick(["stalled", "full", "paused", "killed", "power-loss"] as const);
    if (kind === "member") return { healthy: others, links: [], members: new Map([[victim, fault]]) };
    const links = kind === "link" || kind === "isolated" ? drawLinks(victim, others, random) : [];
    return { healthy: kind === "isolated" ? others : voters, links, members: new Map() };
  }

  /** Each member is stopped as soon as the other is ready again. */
  async #restartBoth(): Promise<void> {
    const { world, nemesis } = this.#parts;
    const { cluster } = world;
    for (const [member, id] of cluster.members.entries()) {
      const before = cluster.get(id);
      nemesis.run({ kind: "stop", member, downMs: 1500 });
      await cluster.until(() => (cluster.find(id) ?? before) !== before);
      await cluster.finished(cluster.get(id).member.ready);
    }
  }
}
