// Three members on loopback, each in a cgroup of its own and without any flag for its limits.
import assert from "node:assert/strict";
import { join } from "node:path";
import {
  anonymousBytesOf,
  Cluster,
  ControlGroup,
  type Limits,
  memberBinary,
  type MemberProcess,
  skipSuite,
  until,
} from "@quorate/tests-harness";

const limitBytes = 256 * 2 ** 20;

export type Member = MemberProcess;

/** Where the cgroups cannot be made, reports the suite as skipped and ends the process. */
export function groupOrSkip(limits: Limits): ControlGroup {
  try {
    return new ControlGroup(limits);
  } catch (error) {
    return skipSuite("a cluster under limits", `needs root and the cgroup controllers (${error})`);
  }
}

async function isServing(member: Member): Promise<boolean> {
  assert.ok(member.isRunning, `${member.name} has ended:\n${member.log.slice(-3000)}`);
  return fetch(`${member.clientUrl}/health`, { signal: AbortSignal.timeout(10_000) }).then(
    ({ ok }) => ok,
    () => false,
  );
}

export class LimitedCluster {
  readonly members: readonly [Member, Member, Member];
  readonly #cluster: Cluster;
  readonly #groups: readonly ControlGroup[];

  private constructor(cluster: Cluster, groups: readonly ControlGroup[]) {
    this.members = cluster.members as [Member, Member, Member];
    this.#cluster = cluster;
    this.#groups = groups;
  }

  /**
   * Makes the cgroups and directories, and starts nothing.
   * @param options `peer` is the path of an etcd, which runs in Quorate's place and by default without a limit.
   */
  static async prepare(
    options: { peer?: string | undefined; environment?: Record<string, string>; limits?: Limits } = {},
  ): Promise<LimitedCluster> {
    const limits = options.limits ?? (options.peer === undefined ? { memoryBytes: limitBytes } : {});
    const groups = Array.from({ length: 3 }, () => groupOrSkip(limits));
    // A busy machine must not cause elections.
    const environment = { ETCD_ELECTION_TIMEOUT: "4000", ...options.environment };
    const flags = ["--quota-backend-bytes=16000000000"];
    const cluster = new LimitedCluster(await new Cluster({ size: 3, flags, environment }).prepare(), groups);
    cluster.install(options.peer ?? memberBinary());
    return cluster;
  }

  /** Sets the program that members run in their cgroups from their next start. */
  install(binary: string): void {
    for (const member of this.members)
      member.replaceBinary(this.groupOf(member).launcher(binary, join(member.directory, "launch")));
  }

  groupOf(member: Member): ControlGroup {
    return this.#groups[this.members.indexOf(member)] as ControlGroup;
  }

  /** How many processes the kernel has killed for lack of memory. */
  get kills(): number {
    return this.#groups.reduce((sum, { kills }) => sum + kills, 0);
  }

  /** Starts members, and waits until each has answered a linearizable read. */
  async start(members: readonly Member[] = this.members): Promise<void> {
    for (const member of members) member.start();
    const polling = { withinMs: 300_000, everyMs: 100, failsOnError: true };
    await Promise.all(members.map((member) => until(`${member.name} to serve`, () => isServing(member), polling)));
  }

  async stop(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    await Promise.all(this.members.map((member) => member.stop(signal)));
  }

  /** Runs `work`, and checks the members for incidents. @returns its duration and the highest anonymous memory of a member, as text. */
  async measure(work: () => Promise<unknown>): Promise<string> {
    const startMs = performance.now();
    let peak = 0;
    const sampler = setInterval(() => {
      try {
        const running = this.members.filter(({ isRunning }) => isRunning);
        peak = Math.max(peak, ...running.map(({ pid }) => anonymousBytesOf(pid) / 1e6));
      } catch {
        // A member is starting or ending.
      }
    }, 20);
    await work().finally(() => clearInterval(sampler));
    for (const member of this.members) member.checkIncidents();
    return `${((performance.now() - startMs) / 1000).toFixed(1)} s, peak ${Math.round(peak)} MB`;
  }

  /** Ends the members, and removes their files and cgroups. */
  async destroy(): Promise<void> {
    await this.#cluster.dispose().finally(() => {
      for (const group of this.#groups) group.remove();
    });
  }
}
