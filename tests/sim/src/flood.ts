import type { MemberId } from "@quorate/common";
import { DeleteRangeRequest, RangeRequest } from "@quorate/proto";
import { SimulatedRandom } from "@quorate/testkit";
import { type Client, root, SimUnary } from "./call.js";
import { SimFailure } from "./sim-failure.js";
import type { SimMember } from "./sim-member.js";
import type { SimWorld } from "./sim-world.js";
import { bytesOf } from "./wire.js";

/** Neither request changes a key, so the history of the other clients stays checkable. */
const requests = {
  read: {
    path: "/etcdserverpb.KV/Range",
    message: RangeRequest.encode({ key: bytesOf("~"), rangeEnd: bytesOf("~~"), serializable: true }),
  },
  write: { path: "/etcdserverpb.KV/DeleteRange", message: DeleteRangeRequest.encode({ key: bytesOf("~") }) },
};
const burstSize = 120;
/** Queued requests that may be served before a later one of another share: one quantum at the largest drawn bounds. */
const passersMax = 30;

type Burst = { readonly member: MemberId; readonly process: SimMember; open: number };

/**
 * A client that sends bursts of reads or writes, and another request right behind each burst. That one must pass
 * the queued part of the burst, and every request of the burst must end.
 */
export class Flood {
  /** Reads and writes that were checked against a long queue. */
  readonly counts = { readsPassed: 0, writesPassed: 0 };
  readonly #world: SimWorld;
  readonly #random: SimulatedRandom;
  readonly #bursts: Burst[] = [];
  #failure: SimFailure | undefined;
  #isOver = false;

  constructor(world: SimWorld, seed: number) {
    this.#world = world;
    this.#random = new SimulatedRandom(seed);
  }

  start(): void {
    const { cluster } = this.#world;
    cluster.clock.after(this.#random.integer(500, 5000), () => {
      if (this.#isOver) return;
      const member = this.#world.pick(this.#random.integer(0, 59));
      cluster.enter(member, (process) => this.#burst({ member, process, open: 0 }));
      this.start();
    });
  }

  stop(): void {
    this.#isOver = true;
  }

  /** True when every request has ended, or its process has. @throws SimFailure when a queue was not fair. */
  hasEnded(): boolean {
    if (this.#failure !== undefined) throw this.#failure;
    return this.#bursts.every(
      ({ member, process, open }) => open === 0 || this.#world.cluster.find(member) !== process,
    );
  }

  #burst(burst: Burst): void {
    const { member, process } = burst;
    const { core } = process.member;
    const kind = this.#random.pick(["read", "write"] as const);
    const { path, message } = requests[kind];
    const send = (from: Client["from"], succeeded: () => void): void => {
      burst.open++;
      const call = new SimUnary(
        path,
        (ending) => {
          burst.open--;
          if ("message" in ending) succeeded();
        },
        { caller: root, from },
      );
      process.unary(call, message);
    };
    const queueLength = (): number => core.load()[kind === "read" ? "queuedTasks" : "queuedWrites"];
    // Either another client faces many connections, or another connection of the same client faces one.
    const connections = this.#random.pick([1, 60]);
    const lengthBefore = queueLength();
    let served = 0;
    this.#bursts.push(burst);
    for (let i = 0; i < burstSize; i++)
      send({ remoteAddress: "10.0.0.200", remotePort: 1 + (i % connections) }, () => served++);
    const queued = queueLength() - lengthBefore;
    const { isLeader, term } = core.raftStatus();
    this.#world.note(`${member} is flooded with ${kind}s, and queues ${queued}`);
    send({ remoteAddress: connections === 1 ? "10.0.0.200" : "10.0.0.201", remotePort: 1000 }, () => {
      // The network may reorder what a follower forwards.
      if (queued <= passersMax || (kind === "write" && (!isLeader || core.raftStatus().term !== term))) return;
      const passers = served - (burstSize - queued);
      if (passers <= passersMax) this.counts[`${kind}sPassed`]++;
      else
        this.#failure ??= new SimFailure("nobody starves", `a ${kind} at ${member} waited for ${passers} of ${queued}`);
    });
  }
}
