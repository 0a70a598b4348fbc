import { join } from "node:path";
import { createClient } from "@quorate/client";
import { MemberClient } from "@quorate/tests-crash";
import { Cluster, type Cut, type MemberProcess, PeerProxy, until } from "@quorate/tests-harness";

/** A member with the proxy in front of its peer port. */
export type ChaosMember = {
  readonly name: string;
  readonly process: MemberProcess;
  readonly proxy: PeerProxy;
  readonly peerUrl: string;
  isPaused: boolean;
};

export type ClusterOptions = {
  readonly size: number;
  readonly binary?: string | undefined;
  readonly flags?: readonly string[];
  /** Read at each start of a member. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Default "http". The certificates come through `flags`. */
  readonly peerScheme?: "http" | "https";
  /** Flags that only the member of this name has. */
  readonly flagsOf?: (name: string) => readonly string[];
  /** Keeps each member's whole log, at level info, and the cause of each exit in `NAME.log` there. */
  readonly logDirectory?: string | undefined;
};

const pollMs = 10;

/** A cluster of real processes on this machine whose links can be cut one by one. Dispose of it, or its processes stay until the end of this one. */
export class ChaosCluster implements AsyncDisposable {
  readonly #cluster: Cluster;
  readonly #members: ChaosMember[] = [];

  private constructor({ flags = [], flagsOf, logDirectory, ...options }: ClusterOptions) {
    this.#cluster = new Cluster({
      ...options,
      hasPeerProxies: true,
      flags: [`--log-level=${logDirectory === undefined ? "warn" : "info"}`, ...flags],
      optionsOf: (name) => ({
        flags: flagsOf?.(name),
        logFile: logDirectory === undefined ? undefined : join(logDirectory, `${name}.log`),
      }),
    });
  }

  /** Starts the members and waits until each serves. */
  static async start(options: ClusterOptions): Promise<ChaosCluster> {
    const cluster = new ChaosCluster(options);
    await cluster.#cluster.prepare();
    for (const process of cluster.#cluster.members) await cluster.#addProxy(process);
    for (const member of cluster.#members) member.process.start();
    for (const member of cluster.#members) await cluster.waitUntilServing(member);
    return cluster;
  }

  get members(): readonly ChaosMember[] {
    return this.#members;
  }

  get running(): readonly ChaosMember[] {
    return this.#members.filter((member) => member.process.isRunning && !member.isPaused);
  }

  clientOf(member: ChaosMember): MemberClient {
    return new MemberClient(member.process.clientPort);
  }

  /** The member that most of those who run take for the leader; undefined when no majority of the cluster agrees on a running one. */
  async leader(): Promise<ChaosMember | undefined> {
    const votes = new Map<string, number>();
    const ids = new Map<string, ChaosMember>();
    await Promise.all(
      this.running.map(async (member) => {
        const client = this.clientOf(member);
        const status = await client.status().catch(() => undefined);
        client.close();
        if (status === undefined) return;
        ids.set(status.member, member);
        votes.set(status.leader, (votes.get(status.leader) ?? 0) + 1);
      }),
    );
    const [leader] = [...votes].filter(([id, count]) => ids.has(id) && count * 2 > this.#members.length);
    return leader === undefined ? undefined : ids.get(leader[0]);
  }

  /** Waits for a leader. @returns it, and how many milliseconds that took. @throws after `withinMs`. */
  async waitForLeader(withinMs = 30_000): Promise<{ leader: ChaosMember; tookMs: number }> {
    const began = performance.now();
    const options = { withinMs, everyMs: pollMs, failsOnError: true };
    const describe = () => `a leader\n${this.lastWords}`;
    const leader = await until(describe, () => this.leader(), options);
    return { leader, tookMs: performance.now() - began };
  }

  /** Waits until the member answers a linearizable read. @throws with its last words. */
  async waitUntilServing(member: ChaosMember): Promise<void> {
    const client = this.clientOf(member);
    try {
      await client.waitUntilReady(() => member.process.isRunning, 60_000);
    } catch (cause) {
      throw new Error(`${member.name} does not serve:\n${this.lastWords}`, { cause });
    } finally {
      client.close();
    }
  }

  /** Transfers leadership to a member. */
  async moveLeader(target: ChaosMember): Promise<void> {
    const { leader } = await this.waitForLeader();
    if (leader === target) return;
    await using client = createClient({ endpoints: [leader.process.clientUrl] });
    const { members } = await client.cluster.members();
    await client.maintenance.moveLeader(members.find(({ name }) => name === target.name)?.id ?? 0n);
  }

  async kill(member: ChaosMember): Promise<void> {
    this.resume(member);
    await member.process.stop("SIGKILL");
  }

  pause(member: ChaosMember): void {
    signal(member, "SIGSTOP");
    member.isPaused = true;
  }

  resume(member: ChaosMember): void {
    if (!member.isPaused) return;
    signal(member, "SIGCONT");
    member.isPaused = false;
  }

  /** Cuts the member off from the others: what it sends, what it is sent, or both. */
  isolate(member: ChaosMember, how: Cut, direction: "in" | "out" | "both" = "both"): void {
    for (const other of this.#members) {
      if (other === member) continue;
      if (direction !== "out") member.proxy.cut(other.name, how);
      if (direction !== "in") other.proxy.cut(member.name, how);
    }
  }

  /** Undoes all that was done to links, processes and pauses, and waits until everybody serves. */
  async heal(): Promise<void> {
    for (const member of this.#members) {
      member.proxy.heal();
      this.resume(member);
      if (!member.process.isRunning) member.process.start();
    }
    for (const member of this.#members) await this.waitUntilServing(member);
  }

  /** Prepares a member that joins: ask the cluster to add `peerUrl` first, then start it with `begin`. */
  async prepareNewcomer(): Promise<{ member: ChaosMember; begin(): Promise<void> }> {
    const member = await this.#addProxy(await this.#cluster.prepareNewcomer());
    return {
      member,
      begin: async () => {
        member.process.start();
        await this.waitUntilServing(member);
      },
    };
  }

  /** The member is gone for ever, its disk too. Remove it from the cluster by a request. */
  async lose(member: ChaosMember): Promise<void> {
    await this.kill(member);
    await this.#cluster.discard(member.process);
    await member.proxy.close();
    this.#members.splice(this.#members.indexOf(member), 1);
  }

  /** A sentence for each member that has exited without being told to. `heal` would otherwise hide that. */
  get unexpectedExits(): string[] {
    return this.#members.flatMap(({ name, process: { unexpectedExit: exit } }) =>
      exit === undefined ? [] : [`${name} exited unexpectedly with ${exit.signal ?? `status ${exit.code}`}`],
    );
  }

  /** What the members logged last, for reports. */
  get lastWords(): string {
    return this.#cluster.logs;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const member of this.#members.splice(0)) {
      await this.kill(member);
      await member.proxy.close();
    }
    await this.#cluster.dispose();
  }

  async #addProxy(process: MemberProcess): Promise<ChaosMember> {
    const ports = { own: process.advertisedPeerPort, target: process.peerPort };
    const proxy = await PeerProxy.start(ports, () => this.#pids());
    const member = { name: process.name, process, proxy, peerUrl: process.advertisedPeerUrl, isPaused: false };
    this.#members.push(member);
    return member;
  }

  #pids(): ReadonlyMap<string, number> {
    return new Map(
      this.#members.flatMap(({ name, process }) => (process.pid === undefined ? [] : [[name, process.pid]])),
    );
  }
}

function signal(member: ChaosMember, name: "SIGSTOP" | "SIGCONT"): void {
  const { pid } = member.process;
  if (pid !== undefined) process.kill(pid, name);
}
