import type { MemberId } from "@quorate/common";
import { MemberRemoveRequest, WitnessAddRequest, WitnessRemoveRequest } from "@quorate/proto";
import type { ClientWork } from "../client-work.js";
import type { WitnessAction } from "../plan.js";
import { SimFailure } from "../sim-failure.js";
import type { SimWorld } from "../sim-world.js";
import type { SimWitness } from "./sim-witness.js";

const service = "/quoratepb.Witness/";
const request = WitnessAddRequest.encode({ url: "s3://bucket/witness" });

/** The faults of a witness, and what an operator does with a cluster that has one. */
export class WitnessWork {
  readonly counts = { replacedWitnesses: 0, replacedMachines: 0 };
  readonly #world: SimWorld;
  readonly #store: SimWitness;
  readonly #work: ClientWork;
  #isOver = false;

  constructor(world: SimWorld, store: SimWitness, work: ClientWork) {
    this.#world = world;
    this.#store = store;
    this.#work = work;
  }

  /** Adds the first witness, once the members have been connected for long enough to allow changes. */
  async begin(): Promise<void> {
    const world = this.#world;
    await world.cluster.advance(5000);
    const end = await world.cluster.finished(
      new Promise<object>((ended) => world.unary(world.pick(0), `${service}Add`, request, ended)),
    );
    if (!("message" in end)) throw new SimFailure("a witness can be added", JSON.stringify(end));
    await world.cluster.advance(500);
  }

  run(at: MemberId, action: WitnessAction): void {
    const world = this.#world;
    world.note(`witness, at ${at}: ${JSON.stringify(action)}`);
    if (action.kind === "impair") {
      for (const id of action.isBoth ? world.cluster.members : [at]) this.#store.impair(id, action.fault, action.forMs);
    } else if (action.kind === "replace-witness") {
      world.unary(at, `${service}Remove`, WitnessRemoveRequest.encode({}), () => {
        world.unary(at, `${service}Add`, request, (end) => void ("message" in end && this.counts.replacedWitnesses++));
      });
    } else this.#replace(at, action);
  }

  end(): void {
    this.#isOver = true;
    this.#store.heal();
  }

  /** Whether the cluster would survive the loss of either voter, if it still has two and a witness. */
  isRedundant(): boolean {
    const leader = this.#world.leader();
    if (leader === undefined) return false;
    const { membership } = this.#world.cluster.get(leader).member.state;
    const voters = membership.voters().map(({ id }) => id.toString(16));
    if (membership.witness === undefined || voters.length < 2) return true;
    const named = this.#store.named(membership.witness.id);
    return voters.every((id) => named.includes(id));
  }

  #replace(at: MemberId, { member, isLearner }: Extract<WitnessAction, { kind: "replace-machine" }>): void {
    const world = this.#world;
    const voters = world.cluster.find(at)?.member.state.membership.voters() ?? [];
    const [leaving, staying] = [voters[member % 2], voters[(member + 1) % 2]];
    if (leaving === undefined || staying === undefined) return;
    const later = (ms: number, run: () => void): void =>
      void world.cluster.clock.after(ms, () => void (this.#isOver || run()));
    world.unary(at, "/etcdserverpb.Cluster/MemberRemove", MemberRemoveRequest.encode({ ID: leaving.id }), (end) => {
      if (!("message" in end)) return;
      this.counts.replacedMachines++;
      later(300, () => this.#work.run(staying.id, { kind: "add-member", isLearner }));
      for (const ms of [1500, 4000]) later(ms, () => this.#work.run(staying.id, { kind: "promote" }));
    });
  }
}
