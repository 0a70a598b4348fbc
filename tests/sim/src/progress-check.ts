import type { MemberId } from "@quorate/common";
import type { BadDisks } from "./bad-disks.js";
import { type ClientWork, keyName } from "./client-work.js";
import { SimFailure } from "./sim-failure.js";
import type { SimWorld } from "./sim-world.js";

const probeEveryMs = 500;
/** Covers noticing a stall, waiting for a successor whose own disk was slow, and a transfer that fails. */
const outageMaxMs = 10_000;
const heldLease = 999n;
const heldTtlSeconds = 3;

type Parts = Readonly<{ world: SimWorld; work: ClientWork; disks: BadDisks }>;

/**
 * Checks a run in which only disks fail and one peer port may be closed. While the members with healthy disks are a quorum, each of
 * them serves writes, linearizable reads and renewals. A lease that is renewed all the time survives,
 * with or without such a quorum.
 */
export class ProgressCheck {
  readonly #parts: Parts;
  /** When each member last served a whole probe, or was last excused. */
  readonly #servedAtMs = new Map<MemberId, number>();
  #isOver = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Grants the lease before any disk fails, and begins to probe. */
  async start(): Promise<void> {
    const { world, work } = this.#parts;
    await world.cluster.finished(
      new Promise<void>((granted) => work.leases.grant(world.pick(0), heldLease, heldTtlSeconds, granted)),
    );
    this.#look();
  }

  stop(): void {
    this.#isOver = true;
  }

  #look(): void {
    if (this.#isOver) return;
    const { world, disks } = this.#parts;
    const { members } = world.cluster;
    const nowMs = world.nowMs();
    const hasQuorum = members.filter((member) => !disks.has(member)).length > members.length / 2;
    for (const member of members) {
      if (!hasQuorum || disks.has(member) || !this.#servedAtMs.has(member)) this.#servedAtMs.set(member, nowMs);
      const sinceMs = Math.max(this.#servedAtMs.get(member) as number, disks.brokenAtMs);
      if (nowMs - sinceMs > outageMaxMs) {
        throw new SimFailure("a healthy quorum makes progress", `${member} has served nothing since ${sinceMs}`);
      }
      this.#probe(member);
    }
    world.cluster.clock.after(probeEveryMs, () => this.#look());
  }

  #probe(member: MemberId): void {
    const { world, work } = this.#parts;
    work.leases.keepAlive(member, heldLease, (ttlSeconds) => {
      if (this.#isOver) return;
      if (ttlSeconds === 0) throw new SimFailure("a renewed lease survives", `${member} says that it is gone`);
      work.putAt(member, keyName(0), (isWritten) => {
        if (isWritten) work.readAt(member, keyName(0), () => this.#servedAtMs.set(member, world.nowMs()));
      });
    });
  }
}
