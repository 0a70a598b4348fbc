import { basename } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "@quorate/tests-crash";
import { memberBinary } from "@quorate/tests-harness";
import { ChaosCluster } from "./chaos-cluster.js";
import { CheckedLoad, type LoadOptions } from "./checked-load.js";
import { type Fault, faults } from "./faults.js";

export type ChaosOptions = {
  readonly rounds: number;
  readonly seed: number;
  /** Members of the cluster. Default 3. */
  readonly size?: number;
  /** Names of faults to choose from; all when absent. */
  readonly faults?: readonly string[] | undefined;
  readonly binary?: string | undefined;
  readonly print?: (line: string) => void;
};

export type ChaosReport = {
  readonly problems: readonly string[];
  readonly rounds: number;
  readonly acknowledged: number;
  readonly reads: number;
  /** Milliseconds from the loss of a leader until a majority named the next, one per round that needed it. */
  readonly elections: readonly number[];
};

/** Every other member serves its clients in another thread. */
export function alternateFrontThreads(name: string): readonly string[] {
  return Number(name.slice(1)) % 2 === 0 ? ["--front-threads=1"] : [];
}

/** Harms a cluster in one way after the other under load, and checks after each that it kept its word. Ends at the first problem. */
export async function runChaos(options: ChaosOptions): Promise<ChaosReport> {
  const binary = options.binary ?? memberBinary();
  const own = basename(binary) === "quorate" ? { flagsOf: alternateFrontThreads } : {}; // etcd has no such flag
  await using cluster = await ChaosCluster.start({ size: options.size ?? 3, binary, ...own });
  const loop = new ChaosLoop(cluster, options);
  while (loop.report.rounds < options.rounds && loop.report.problems.length === 0) {
    await loop.inject(loop.random.pick(options.faults ?? Object.keys(faults)));
  }
  return loop.report;
}

/** Runs rounds against one cluster. Each is followed by a check of everything that clients were told. */
export class ChaosLoop {
  readonly random: SeededRandom;
  readonly load: CheckedLoad;
  readonly #cluster: ChaosCluster;
  readonly #print: ChaosOptions["print"];
  readonly #elections: number[] = [];
  readonly #problems: string[] = [];
  #rounds = 0;

  constructor(cluster: ChaosCluster, { seed, print, ...load }: Pick<ChaosOptions, "seed" | "print"> & LoadOptions) {
    this.random = new SeededRandom(seed);
    this.load = new CheckedLoad(cluster, this.random, seed, load);
    this.#cluster = cluster;
    this.#print = print;
  }

  get report(): ChaosReport {
    const { model, reads } = this.load;
    const { acknowledged } = model.counts;
    return { problems: this.#problems, rounds: this.#rounds, acknowledged, reads, elections: this.#elections };
  }

  /** A round in which a fault hits the cluster under load and is then healed. */
  inject(name: string, fault = faults[name]): Promise<void> {
    return this.round(name, async () => {
      if (fault === undefined)
        throw new Error(`there is no fault ${name}; there are ${Object.keys(faults).join(", ")}`);
      return this.#underLoad(name, fault);
    });
  }

  /** Runs `work`, which leaves all members serving and returns its own problems, then the check. */
  async round(name: string, work: () => Promise<readonly string[]>): Promise<void> {
    const problems = this.#problems;
    this.#rounds += 1;
    try {
      problems.push(...(await work()), ...(await this.load.check()));
    } catch (error) {
      problems.push(error instanceof Error ? error.message : String(error)); // a refusal, a member that does not come up
    }
    problems.push(...this.#cluster.unexpectedExits);
    const { model, reads } = this.load;
    const { acknowledged, unanswered, landed } = model.counts;
    this.#print?.(
      `round ${this.#rounds} (${name}): revision ${model.checkedRevision}, ${acknowledged} acknowledged, ${landed} of ${unanswered} unanswered landed, ${reads} reads`,
    );
    if (problems.length > 0) this.#print?.(this.#cluster.lastWords);
  }

  async #underLoad(name: string, fault: Fault): Promise<string[]> {
    const cluster = this.#cluster;
    const { counts } = this.load.model;
    const before = this.load.startHalf("first", cluster.members);
    await sleep(this.random.between(100, 700));
    const began = performance.now();
    const { victims, needsElection } = await fault(cluster, this.random);
    await cluster.waitForLeader();
    if (needsElection) this.#elections.push(performance.now() - began);
    const survivors = cluster.members.filter((member) => !victims.includes(member));
    for (const member of survivors) await cluster.waitUntilServing(member);
    const { acknowledged } = counts;
    const after = this.load.startHalf("second", survivors);
    await sleep(this.random.between(300, 1000));
    await cluster.heal();
    await sleep(this.random.between(100, 300));
    await Promise.all([before.stop(), after.stop()]);
    return counts.acknowledged === acknowledged ? [`no write was acknowledged after ${name}`] : [];
  }
}
