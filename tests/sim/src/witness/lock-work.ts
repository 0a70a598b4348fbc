import type { ClientWork } from "../client-work.js";
import { SimFailure } from "../sim-failure.js";
import type { SimWorld } from "../sim-world.js";

const ttlSeconds = 2;
const key = "lock";

/** Two clients at different members compete for a lock: a key with a lease. No two may ever believe that they hold it. */
export class LockWork {
  readonly counts = { locks: 0 };
  readonly #world: SimWorld;
  readonly #work: ClientWork;
  /** For each lease that has had the lock: when its client learned that, and until when it was promised the lease. */
  readonly #holdings: { lease: bigint; fromMs: number; untilMs: number }[] = [];
  #nextLease = 5_000_000n;

  constructor(world: SimWorld, work: ClientWork) {
    this.#world = world;
    this.#work = work;
  }

  run(untilMs: number): void {
    const world = this.#world;
    for (const client of [0, 1]) this.#compete(client);
    if (world.nowMs() < untilMs) world.cluster.clock.after(world.random.integer(200, 900), () => this.run(untilMs));
  }

  check(): void {
    const held = this.#holdings.filter(({ fromMs, untilMs }) => fromMs < untilMs);
    for (const [at, next] of held.entries()) {
      const other = held.slice(0, at).find(({ untilMs }) => untilMs > next.fromMs);
      if (other === undefined) continue;
      const text = `lease ${next.lease} has it from ${next.fromMs}, and ${other.lease} until ${other.untilMs}`;
      throw new SimFailure("a lock has one holder", text);
    }
  }

  #compete(client: number): void {
    const world = this.#world;
    const [at, lease] = [world.pick(client), this.#nextLease++];
    const promisedUntil = (): number => world.nowMs() + 1000 * ttlSeconds * (1 - world.setting.driftMax) - 1;
    const holding = { lease, fromMs: 0, untilMs: promisedUntil() };
    const renew = (times: number): void => {
      const untilMs = promisedUntil();
      this.#work.leases.keepAlive(at, lease, (ttl) => {
        if (ttl > 0) holding.untilMs = Math.max(holding.untilMs, untilMs);
      });
      if (times > 1) world.cluster.clock.after(400, () => renew(times - 1));
    };
    this.#work.leases.grant(at, lease, ttlSeconds, () =>
      this.#work.createAt(at, key, lease, () => {
        holding.fromMs = world.nowMs();
        this.#holdings.push(holding);
        this.counts.locks++;
        renew(world.random.integer(1, 10));
      }),
    );
  }
}
