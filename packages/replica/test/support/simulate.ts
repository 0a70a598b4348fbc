// One seeded run: clients use a replicated key-value store while members crash, lose their disks, join and leave.
import { assert, silentLogger } from "@quorate/common";
import { checkHistory, type MemberWorld } from "@quorate/testkit";
import {
  reliableNetwork,
  type KeyEvent,
  type KeyRequest,
  KeySpace,
  type KeyState,
  type Operation,
} from "@quorate/testkit/internal";
import { ReplicaError } from "../../src/index.js";
import { addressOf, type Program, World } from "./world.js";

type Put = { key: string; value: string; throws: boolean };
type Store = { space: KeySpace; revision: number };
type Item = number | Omit<KeyState, "lease">;

const everything = { key: "", end: "~" };
const faultsMs = 25_000;

/** How often each thing of interest happened. */
export type Counts = Record<string, number>;

/** @param plant "stale-reads" reads local state without `read`, which the checker must notice. */
export async function simulate(seed: number, counts: Counts, plant?: "stale-reads"): Promise<void> {
  await using run = new Run(seed, counts, plant === "stale-reads");
  try {
    await run.run();
  } catch (cause) {
    throw new Error(`SEED=${seed}: ${(cause as Error).message}`, { cause });
  }
}

class Run {
  readonly world: World<Put, number, Store>;
  readonly counts: Counts;
  readonly hasStaleReads: boolean;
  /** The put that made each revision after the first, as the first member to apply it saw it. */
  readonly made: Put[] = [];
  readonly operations: { -readonly [Key in keyof Operation]: Operation[Key] }[] = [];
  readonly claimedApplied: string[] = [];
  /** The replica that proposed each put. */
  readonly proposers = new Map<string, object>();
  readonly problems: string[] = [];
  /** Machines that are starting or stopping. */
  readonly busy = new Set<string>();
  /** Members whose addition or removal is not yet confirmed. */
  readonly toAdd = new Set<string>();
  toRemove: string | undefined;
  adminUntilMs = 0;
  adminAbort = new AbortController();
  moment = 0;
  newNames = 0;

  constructor(seed: number, counts: Counts, hasStaleReads: boolean) {
    this.counts = counts;
    this.hasStaleReads = hasStaleReads;
    this.world = new World({ seed }, (name, world) => this.program(name, world));
    for (const name of this.world.names) this.toAdd.add(name);
  }

  get random() {
    return this.world.cluster.random;
  }

  count(what: string): void {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }

  /** A mutable store whose snapshots take time, so that a command applied meanwhile would corrupt them. */
  program(name: string, { clock, random }: MemberWorld): Program<Store> {
    const state: Store = { space: new KeySpace(), revision: 1 };
    const pause = () => new Promise<void>((resolve) => clock.after(random.integer(0, 15), resolve));
    const machine = {
      apply: (put: Put): number => {
        state.revision++;
        state.space.apply(eventOf(put), state.revision);
        this.made[state.revision - 2] ??= put;
        if (this.made[state.revision - 2]?.value !== put.value)
          this.problems.push(`${name} differs at ${state.revision}`);
        if (put.throws) throw new Error("after the change");
        return state.revision;
      },
      async *snapshotStream(): AsyncIterable<Item> {
        for (const { lease: _, ...item } of state.space.range(everything)) {
          yield item;
          await pause();
        }
        yield state.revision;
      },
      async restoreStream(items: AsyncIterable<Item>): Promise<void> {
        const keys: [string, KeyState][] = [];
        state.space = new KeySpace();
        for await (const item of items) {
          if (typeof item === "number") state.revision = item;
          else keys.push([item.key, { ...item, lease: 0n }]);
          await pause();
        }
        state.space = new KeySpace(keys);
      },
    };
    const warn = (_: string, fields?: { error?: unknown }): void => {
      if (/other outcomes|restored state/.test(`${fields?.error}`)) this.problems.push(`false alarm: ${fields?.error}`);
    };
    return {
      state,
      ports: { logger: { ...silentLogger, warn } },
      options: { machine, snapshotAfterBytes: random.pick([300, 2000, 10_000]), requestTimeoutMs: 4000 },
    };
  }

  async run(): Promise<void> {
    const { cluster } = this.world;
    for (const name of this.world.names) this.start(name);
    while (cluster.clock.monotonicMs() < faultsMs) {
      for (let count = this.random.integer(0, 3); count > 0; count--) this.request();
      if (this.random.chance(0.08)) this.injectFault();
      if (this.random.chance(0.02)) this.adopt();
      if (this.random.chance(0.06)) this.heal();
      this.administer();
      await cluster.advance(this.random.integer(1, 120));
    }
    const endMs = cluster.clock.monotonicMs() + 120_000;
    do {
      this.heal();
      this.administer();
      await cluster.advance(500);
      assert(cluster.clock.monotonicMs() < endMs, `membership settles: +${[...this.toAdd]} -${this.toRemove}`);
    } while (this.toAdd.size > 0 || this.toRemove !== undefined || this.world.names.some((name) => !this.isUp(name)));
    await cluster.advance(10_000);
    await this.check();
    this.counts.snapshots = (this.counts.snapshots ?? 0) + cluster.network.counts.snapshots;
  }

  isUp(name: string): boolean {
    return this.world.cluster.find(this.world.id(name)) !== undefined && !this.busy.has(name);
  }

  start(name: string): void {
    const { cluster } = this.world;
    const machine = cluster.machine(this.world.id(name));
    if (machine.life !== undefined || machine.disk.isDark) return;
    machine.syncMs = { min: 0, max: this.random.pick([1, 10, 60]) };
    cluster.start(machine.member).catch((error) => this.problems.push(`${name} cannot start: ${error.stack}`));
  }

  request(): void {
    const { cluster } = this.world;
    if (cluster.running.length === 0) return;
    const key = `k${this.random.integer(1, 4)}`;
    const isPut = this.random.chance(0.6);
    const throws = this.random.chance(0.05);
    const abortMs = this.random.chance(0.15) ? this.random.integer(0, 100) : undefined;
    cluster.enter(this.random.pick(cluster.running), ({ replica, state }) => {
      const id = this.operations.length;
      const value = String(id);
      const request: KeyRequest = isPut ? { kind: "put", key, value, lease: 0n } : { kind: "range", key };
      const operation: Run["operations"][0] = { id, beganAt: ++this.moment, request, outcome: { kind: "unknown" } };
      this.operations.push(operation);
      const abort = new AbortController();
      if (abortMs !== undefined) cluster.clock.after(abortMs, () => abort.abort());
      const query = () =>
        ({ revision: state.revision, result: { kind: "range", keys: state.space.range({ key }) } }) as const;
      if (isPut) this.proposers.set(value, replica);
      const response = isPut
        ? replica
            .propose({ key, value, throws }, { signal: abort.signal })
            .then((revision) => ({ revision, result: { kind: "put" } }) as const)
        : this.hasStaleReads
          ? Promise.resolve(query())
          : replica.read(query, { signal: abort.signal });
      response.then(
        (done) => {
          operation.outcome = { kind: "done", endedAt: ++this.moment, ...done };
          this.count(isPut ? "puts" : "reads");
        },
        (error) => {
          if (!(error instanceof ReplicaError)) return this.problems.push(`unexpected ${error}`);
          if (error.outcome === "not-applied") operation.outcome = { kind: "refused" };
          if (error.outcome === "applied") this.claimedApplied.push(value);
          return this.count(`${error.code} ${error.outcome}`);
        },
      );
    });
  }

  /** All states are equal, so an adoption must not show in the history. */
  adopt(): void {
    const { cluster, names } = this.world;
    if (cluster.running.length === 0) return;
    const source = this.random.pick(names);
    cluster.enter(this.random.pick(cluster.running), ({ replica }) =>
      replica.adoptState(source).then(
        () => this.count("adoptions"),
        (error) => (error instanceof ReplicaError ? this.count("failed adoptions") : this.problems.push(`${error}`)),
      ),
    );
  }

  injectFault(): void {
    const { world, random } = this;
    const { cluster } = world;
    const leader = world.names.find((name) => this.isUp(name) && world.get(name).replica.isLeader);
    const name = random.chance(0.4) && leader !== undefined ? leader : random.pick(world.names);
    const id = world.id(name);
    const isRunning = cluster.machine(id).life !== undefined && !this.busy.has(name);
    const isSettled = this.toAdd.size === 0 && this.toRemove === undefined;
    const faults = [
      () => isRunning && world.crash(name, random.pick(["process", "power"] as const)),
      () => isRunning && cluster.crashAtOperation(id, random.integer(1, 30)),
      () => cluster.pause(id),
      () => {
        if (!this.isUp(name)) return;
        const to = random.pick([undefined, ...world.names]);
        const isReset = random.chance(0.3);
        cluster.enter(id, ({ replica }) =>
          (isReset ? replica.resetComparison() : replica.transferLeadership(to)).then(
            () => this.count(isReset ? "resets" : "transfers"),
            (error) => error instanceof ReplicaError || this.problems.push(`unexpected ${error}`),
          ),
        );
      },
      () => cluster.machine(id).disk.stall(),
      () => world.isolate(name),
      () => cluster.network.cut(world.id(random.pick(world.names)), id),
      () => cluster.network.reject(world.id(random.pick(world.names)), id),
      () => {
        const chances = { dropChance: 0.1, repeatChance: 0.2, lateChance: 0.05, breakChance: 0.1 };
        cluster.network.setFaults({ ...chances, delayMsMin: 1, delayMsMax: 40, lateMs: 5000 });
      },
      () => {
        if (!this.isUp(name)) return;
        this.busy.add(name);
        const { life } = cluster.machine(id);
        void cluster.stop(id);
        const poll = (): unknown => (life?.isOver ? this.busy.delete(name) : cluster.clock.after(50, poll));
        poll();
      },
      () => {
        if (!isSettled || !isRunning) return;
        world.wipe(name);
        this.toAdd.add(name);
        this.count("lost disks");
      },
      () => {
        if (!isSettled) return;
        if (world.names.length > 3 && random.chance(0.7)) this.toRemove = name;
        else if (world.names.length < 5) {
          const added = `n${this.newNames++}`;
          world.names.push(added);
          this.toAdd.add(added);
        }
      },
    ];
    random.pick(faults)();
  }

  heal(): void {
    const { cluster } = this.world;
    cluster.network.heal();
    cluster.network.setFaults(reliableNetwork);
    for (const name of this.world.names) {
      const id = this.world.id(name);
      cluster.wake(id);
      cluster.machine(id).disk.resume();
      if (cluster.clock.monotonicMs() >= faultsMs) cluster.crashAtOperation(id, Number.POSITIVE_INFINITY);
      if (!this.busy.has(name)) this.start(name);
    }
  }

  /** Does what an operator would: one membership call at a time, repeated until it is confirmed. */
  administer(): void {
    const { world, toRemove } = this;
    const { cluster } = world;
    if (toRemove !== undefined && this.isUp(toRemove) && world.get(toRemove).closedBy?.code === "replica/removed") {
      world.crash(toRemove);
      world.names = world.names.filter((name) => name !== toRemove);
      this.toRemove = undefined;
      this.count("removals");
    }
    const [toAdd] = this.toAdd;
    const name = toAdd ?? this.toRemove;
    if (name === undefined || cluster.running.length === 0 || cluster.clock.monotonicMs() < this.adminUntilMs) return;
    this.adminAbort.abort();
    this.adminAbort = new AbortController();
    this.adminUntilMs = cluster.clock.monotonicMs() + 3000;
    const { signal } = this.adminAbort;
    cluster.enter(this.random.pick(cluster.running), async ({ replica }) => {
      try {
        if (toAdd === undefined) return await replica.removeMember(name, { signal });
        await replica.addMember(name, addressOf(name), { signal }).catch(async (error) => {
          if (!/remove it first/.test(error.message)) throw error;
          await replica.removeMember(name, { signal });
          await replica.addMember(name, addressOf(name), { signal });
          this.count("replacements");
        });
        if (signal.aborted) return;
        this.toAdd.delete(name);
        this.adminUntilMs = 0;
        if (name.startsWith("n")) this.count("additions");
      } catch (error) {
        if (!(error instanceof ReplicaError)) this.problems.push(`unexpected ${error}`);
      }
    });
  }

  async check(): Promise<void> {
    const { world, made, problems } = this;
    const states = new Set<string>();
    for (const name of world.names) {
      const value = String(this.operations.length);
      const request = { kind: "put", key: "last", value, lease: 0n } as const;
      this.operations.push({ id: Number(value), beganAt: ++this.moment, request, outcome: { kind: "unknown" } });
      await world.run(world.get(name).replica.propose({ key: "last", value, throws: false }));
    }
    const show = (space: KeySpace): string =>
      JSON.stringify(space.range(everything).map((one) => ({ ...one, lease: 0 })));
    for (const name of world.names) {
      const { replica, state } = world.get(name);
      states.add(await world.run(replica.read(() => show(state.space))));
      if (!replica.status().members.every(({ agrees }) => agrees)) problems.push(`${name} has not compared outcomes`);
      const voters = replica.members.map((member) => `${member.name} ${member.role}`);
      if (`${voters}` !== `${world.names.toSorted().map((one) => `${one} voter`)}`) problems.push(`members: ${voters}`);
    }
    const expected = new KeySpace();
    for (const [at, put] of made.entries()) expected.apply(eventOf(put), at + 2);
    if (states.add(show(expected)).size > 1) problems.push("the final states differ");

    const values = new Set(made.map(({ value }) => value));
    if (values.size < made.length) problems.push("a command was applied twice");
    for (const value of this.claimedApplied) if (!values.has(value)) problems.push(`put ${value} was not applied`);
    const latest = new Map<object | undefined, number>();
    for (const value of values) {
      const proposer = this.proposers.get(value);
      if (Number(value) < (latest.get(proposer) ?? 0)) problems.push(`put ${value} is out of order`);
      latest.set(proposer, Number(value));
    }
    const revisions = made.map((put, at) => ({ revision: at + 2, events: [eventOf(put)] }));
    for (const { rule, text } of checkHistory({ operations: this.operations, revisions }))
      problems.push(`${rule}: ${text}`);
    if (problems.length > 0) throw new Error(problems.slice(0, 3).join("\n"));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.world[Symbol.asyncDispose]();
  }
}

function eventOf({ key, value }: Put): KeyEvent {
  return { kind: "put", key, value, lease: 0n };
}
