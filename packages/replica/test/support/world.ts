import type { PeerNetwork } from "@quorate/common";
import { type MemberWorld, type NetworkFaults, SimulatedCluster } from "@quorate/testkit";
import {
  openReplica,
  peerIdOf,
  recoverReplica,
  type Replica,
  type ReplicaError,
  type ReplicaOptions,
  type ReplicaPorts,
} from "../../src/index.js";

export type Options = Partial<Record<keyof ReplicaOptions<never, never, never>, unknown>>;

/** What a test's process has besides its replica. */
export type Program<State> = { state: State; options: Options; ports?: Partial<ReplicaPorts> };

export type Process<Command, Result, State> = {
  replica: Replica<Command, Result>;
  state: State;
  warnings: ReplicaError[];
  events: string[];
  closedBy: ReplicaError | undefined;
  stop(): Promise<void>;
  abandon(): Promise<void>;
  databaseMark(): undefined;
};

export const addressOf = (name: string): string => `${name}:7000`;

/** Replicas on simulated machines, by name. A replica's `error` event fails the test, unless `mayFail` is set. */
export class World<Command, Result, State> {
  readonly cluster: SimulatedCluster<Process<Command, Result, State>>;
  /** The names in the `members` option of the next start. */
  names: string[];
  mayFail = false;
  /** The members whose next start begins with `recoverReplica`. */
  readonly toRecover = new Set<string>();
  readonly #nameOf = new Map<bigint, string>();

  constructor(
    { seed = 1, names = ["a", "b", "c"], network }: { seed?: number; names?: string[]; network?: NetworkFaults },
    program: (name: string, world: MemberWorld) => Program<State>,
  ) {
    this.names = names;
    const createMember = async (world: MemberWorld): Promise<Process<Command, Result, State>> => {
      const name = this.#nameOf.get(world.member) as string;
      const { state, options, ports } = program(name, world);
      const members = Object.fromEntries([...this.names, name].map((one) => [one, addressOf(one)]));
      const { clock, random, disk, turn } = world;
      const allOptions = { directory: "/data", name, members, ...options } as ReplicaOptions<Command, Result, unknown>;
      const allPorts = { clock, random, disk, turn, network: withStallTimeout(world), ...ports };
      if (this.toRecover.delete(name)) await recoverReplica(allOptions, allPorts);
      const replica = await openReplica(allOptions, allPorts);
      const process: Process<Command, Result, State> = {
        replica,
        state,
        warnings: [],
        events: [],
        closedBy: undefined,
        stop: () => replica.close(),
        abandon: async () => {},
        databaseMark: () => undefined,
      };
      replica.on("leader", (leader) => process.events.push(`leader ${leader}`));
      replica.on("members", ({ length }) => process.events.push(`members ${length}`));
      replica.on("warning", (warning) => process.warnings.push(warning));
      replica.on("error", (error) => this.mayFail || world.fatal(error));
      replica.on("close", (reason) => {
        process.closedBy = reason;
      });
      return process;
    };
    this.cluster = new SimulatedCluster({ seed, network, createMember });
  }

  /** The machine of that name, which is created on first use. */
  id(name: string) {
    const id = peerIdOf(name);
    if (!this.#nameOf.has(id)) this.cluster.add(id);
    this.#nameOf.set(id, name);
    return id;
  }

  get(name: string): Process<Command, Result, State> {
    return this.cluster.get(this.id(name));
  }

  async start(...names: string[]): Promise<void> {
    await this.cluster.finished(Promise.all(names.map((name) => this.cluster.start(this.id(name)))));
  }

  recover(name: string): Promise<void> {
    this.toRecover.add(name);
    return this.start(name);
  }

  crash(name: string, kind: "process" | "power" = "process"): void {
    this.cluster.crash(this.id(name), kind);
  }

  wipe(name: string): void {
    this.crash(name);
    this.cluster.wipe(this.id(name));
  }

  isolate(name: string): void {
    this.cluster.network.partition([[this.id(name)]]);
  }

  /** Lets time pass until the promise is settled. */
  run<Value>(promise: Promise<Value>): Promise<Value> {
    return this.cluster.finished(promise);
  }

  /** Lets time pass until the promise is rejected. */
  failure(promise: Promise<unknown>): Promise<ReplicaError> {
    return this.run(promise).then(
      () => Promise.reject(new Error("the request has succeeded")),
      (error) => error,
    );
  }

  /** Waits for a leader. @returns its name, then those of the other running members. */
  async roles(): Promise<[leader: string, follower: string, other: string]> {
    const replicas = () => this.cluster.running.map((id) => this.cluster.get(id).replica);
    await this.cluster.until(() => replicas().every(({ leader }) => leader && leader === replicas()[0]?.leader));
    const sorted = replicas().sort((a, b) => Number(b.isLeader) - Number(a.isLeader));
    return sorted.map(({ name }) => name) as [string, string, string];
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster.dispose();
  }
}

/** The simulated network waits for ever for a receiver that has died during a write. The real one gives up. */
function withStallTimeout({ network, clock }: MemberWorld): PeerNetwork {
  return {
    ...network,
    sendSnapshot(to, source, done) {
      let isDone = false;
      const finish = (isDelivered: boolean): void => {
        if (!isDone) done(isDelivered);
        isDone = true;
      };
      clock.after(5000, () => finish(false));
      network.sendSnapshot(to, source, finish);
    },
  };
}
