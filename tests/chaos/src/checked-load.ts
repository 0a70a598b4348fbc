import {
  CrashModel,
  type MemberClient,
  NoResponse,
  observe,
  SeededRandom,
  Worker,
  workerKey,
} from "@quorate/tests-crash";
import type { ChaosCluster, ChaosMember } from "./chaos-cluster.js";
import { PacedClient } from "./paced-client.js";
import { Reader } from "./reader.js";

const keysPerWorker = 20;

/** Clients that are running. `stop` lets each finish its request and closes the connections. */
export type RunningLoad = { stop(): Promise<void> };

export type LoadOptions = Readonly<{
  /** Writers per member in each half of the load. Default 4. */
  workersPerMember?: number;
  /** How often the check asks until it gets a response. Default 1. Without pre-vote, a member that returns forces an election. */
  attempts?: number;
  /** How long a client waits before each read and put. Default: not at all. */
  pauseMs?: number;
}>;

/** Writers and readers, and the model that checks a cluster against every response they got. */
export class CheckedLoad {
  readonly model = new CrashModel();
  readonly #cluster: ChaosCluster;
  readonly #random: SeededRandom;
  readonly #workers: readonly Worker[];
  readonly #readers: readonly Reader[];
  readonly #attempts: number;
  readonly #pauseMs: number | undefined;

  constructor(cluster: ChaosCluster, random: SeededRandom, seed: number, options: LoadOptions = {}) {
    const { workersPerMember = 4, attempts = 1 } = options;
    this.#attempts = attempts;
    this.#pauseMs = options.pauseMs;
    const size = cluster.members.length;
    this.#cluster = cluster;
    this.#random = random;
    this.#workers = Array.from({ length: 2 * workersPerMember * size }, (_one, index) => {
      return new Worker(`w${index}`, this.model, new SeededRandom(seed * 1000 + index));
    });
    this.#readers = Array.from({ length: 2 * size }, () => new Reader());
  }

  get reads(): number {
    return this.#readers.reduce((sum, reader) => sum + reader.answered, 0);
  }

  /**
   * Starts half of the writers and readers, spread over the members. A client stops at its first
   * request without a response, so a round keeps the second half for after the fault.
   */
  startHalf(half: "first" | "second", members: readonly ChaosMember[]): RunningLoad {
    const part = <T>(all: readonly T[]): readonly T[] =>
      half === "first" ? all.slice(0, all.length / 2) : all.slice(all.length / 2);
    return this.#start(members, part(this.#workers), part(this.#readers));
  }

  /** Starts one writer and nobody else. */
  startSingleWriter(member: ChaosMember): RunningLoad {
    return this.#start([member], this.#workers.slice(0, 1), []);
  }

  /** Call it while no load runs. @returns the problems, each in a sentence. */
  async check(): Promise<string[]> {
    const client = this.#cluster.clientOf(this.#random.pick(this.#cluster.members));
    try {
      const seen = await this.#ask(() => observe(client, this.model.compactRevision));
      const problems = this.model.check(seen);
      for (const reader of this.#readers) problems.push(...reader.check(seen));
      for (const worker of this.#workers) worker.settle(seen.leases);
      return problems.concat(await this.#ask(() => this.#compareMembers(seen.revision)));
    } finally {
      client.close();
    }
  }

  #start(members: readonly ChaosMember[], workers: readonly Worker[], readers: readonly Reader[]): RunningLoad {
    let isStopped = false;
    const isOver = (): boolean => isStopped;
    const clients = members.map((member) =>
      this.#pauseMs === undefined
        ? this.#cluster.clientOf(member)
        : new PacedClient(member.process.clientPort, this.#pauseMs),
    );
    const at = (index: number): MemberClient => clients[index % clients.length] as MemberClient;
    const told = (): number => this.model.highestSeen;
    const done = Promise.all([
      ...workers.map((worker, index) => worker.run(at(index), isOver)),
      ...readers.map((reader, index) => reader.run(at(index), { nextKey: () => this.#anyKey(), told, isOver })),
    ]);
    done.catch(() => {}); // awaited by `stop`
    return {
      stop: async () => {
        isStopped = true;
        await done;
        for (const client of clients) client.close();
      },
    };
  }

  async #ask<T>(ask: () => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await ask();
      } catch (error) {
        if (!(error instanceof NoResponse) || attempt >= this.#attempts) throw error;
      }
    }
  }

  #anyKey(): string {
    const worker = this.#random.between(0, this.#workers.length - 1);
    return workerKey(`w${worker}`, this.#random.between(0, keysPerWorker - 1));
  }

  /** All members hold the same revisions. */
  async #compareMembers(revision: number): Promise<string[]> {
    const cluster = this.#cluster;
    const hashes = await Promise.all(
      cluster.members.map(async (member) => {
        const client = cluster.clientOf(member);
        try {
          await client.get("catch-up"); // linearizable: the member has applied all there was
          return `${member.name} ${await client.hashKv(revision)}`;
        } finally {
          client.close();
        }
      }),
    );
    const isEqual = new Set(hashes.map((one) => one.split(" ")[1])).size === 1;
    return isEqual ? [] : [`members differ at revision ${revision}: ${hashes.join(", ")}`];
  }
}
