import type { MemberId } from "@quorate/common";
import type { WorldAction } from "./plan.js";
import type { SimWorld } from "./sim-world.js";

type BadDisk = Extract<WorldAction, { kind: "bad-disk" }>;

/** Stalls and fills disks. A disk stays so across restarts of its member. */
export class BadDisks {
  readonly #world: SimWorld;
  /** A later fault of a machine replaces the earlier one. */
  readonly #faults = new Map<MemberId, BadDisk>();
  /** When a fault last began, in true time. */
  brokenAtMs = 0;
  count = 0;

  constructor(world: SimWorld) {
    this.#world = world;
  }

  has(member: MemberId): boolean {
    return this.#faults.has(member);
  }

  run(action: BadDisk): void {
    const world = this.#world;
    const member = action.member === "leader" ? world.leader() : world.pick(action.member);
    if (member === undefined || world.cluster.find(member) === undefined) return;
    this.count += 1;
    this.brokenAtMs = world.nowMs();
    this.#set(member, action);
    world.cluster.clock.after(action.forMs, () => {
      if (this.#faults.get(member) === action) this.#set(member, undefined);
    });
  }

  repairAll(): void {
    for (const member of [...this.#faults.keys()]) this.#set(member, undefined);
  }

  #set(member: MemberId, action: BadDisk | undefined): void {
    if (action === undefined) this.#faults.delete(member);
    else this.#faults.set(member, action);
    if (!this.#world.isThere(member)) return;
    const stateOf = (part: BadDisk["under"]) =>
      action?.under === part || action?.under === "both" ? action.fault : "healthy";
    const [log, database] = [stateOf("log"), stateOf("database")] as const;
    this.#world.note(`disks of ${member}: log ${log}, database ${database}`);
    const { disk, databaseDisk } = this.#world.cluster.machine(member);
    disk.isFull = log === "full";
    if (log === "stalled") disk.stall();
    else disk.resume();
    databaseDisk.set(database);
  }
}
