import { execFile, spawnSync } from "node:child_process";
import { chmodSync, statSync, writeFileSync } from "node:fs";
import { totalmem } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { ControlGroup } from "@quorate/tests-harness";
import { quorateBinary, Server } from "../server.mjs";
import { databaseOf, leaderLast, type Member, post, serving, stepMsMax } from "./etcd-members.ts";
import { fillEtcdFiles } from "./fill-etcd.ts";

const clusterOf = (members: readonly Member[]): string => members.map(({ name, peer }) => `${name}=${peer}`).join(",");

/** Three etcd members with a large store, and one guest that runs etcd or Quorate: first a learner, then a voter. */
export class EtcdCluster {
  /** The members that run etcd and that the clients use. */
  hosts: readonly Member[] = [];
  readonly #etcd: string;
  readonly #isQuorate: boolean;
  readonly #server: Server;
  readonly #groups: ControlGroup[] = [];
  #all: readonly Member[] = [];
  #guest: Member | undefined;
  #learnerId = "";
  #compacted = 0;

  constructor(etcd: string, guest: "etcd" | "quorate") {
    this.#etcd = etcd;
    this.#isQuorate = guest === "quorate";
    this.#server = new Server(guest, etcd, { members: 4 });
  }

  get megabytes(): number {
    return Math.round(statSync(databaseOf(this.#first)).size / 1e6);
  }

  get #first(): Member {
    return this.hosts[0] as Member;
  }

  /** @param cacheBytes the memory limit of each member, which includes its page cache. */
  async start(bytes: number, cacheBytes: number | undefined): Promise<void> {
    this.#all = (await this.#server.prepare()) as Member[];
    this.hosts = this.#all.slice(0, 3);
    await this.#startHosts();
    // Makes the first entries leave the log, so that a learner gets the data as a snapshot.
    let entries = 6400;
    const append = async (): Promise<void> => {
      while (entries-- > 0) await post(this.#first, "kv/deleterange", { key: btoa("absent") });
    };
    await Promise.all(Array.from({ length: 50 }, append));
    await post(this.#first, "kv/put", { key: btoa("first") });
    for (const host of this.hosts) await serving(host);
    for (const host of await leaderLast(this.hosts)) await host.stop();
    fillEtcdFiles(this.hosts.map(databaseOf), { bytes, valueBytes: 4000 });
    for (const host of cacheBytes === undefined ? [] : this.hosts) {
      // Drops this file from the page cache, so that its pages count against the member's limit when it reads them.
      spawnSync("dd", [`of=${databaseOf(host)}`, "oflag=nocache", "conv=notrunc,fdatasync", "count=0"]);
      const group = new ControlGroup({ memoryBytes: totalmem() });
      this.#groups.push(group);
      host.binary = group.launcher(this.#etcd, join(host.directory, "launcher"));
    }
    await this.#startHosts();
    // Only now, because etcd reads its whole store when it starts.
    for (const group of this.#groups) group.resize({ memoryBytes: cacheBytes });
  }

  /** Resolves when the learner has caught up. */
  async addLearner(): Promise<void> {
    const learner = this.#all[3] as Member;
    await until("adding the learner", this.#first, async () => {
      const { member } = await post(this.#first, "cluster/member/add", { peerURLs: [learner.peer], isLearner: true });
      this.#learnerId = (member as { ID: string }).ID;
      return true;
    });
    for (const host of this.hosts) await serving(host);
    // A learner has a host of its own, so here it gets only the CPU time that the other members leave.
    learner.binary = join(learner.directory, "launcher");
    writeFileSync(learner.binary, `#!/bin/sh\nexec nice -n 19 '${this.#guestBinary}' "$@"\n`);
    chmodSync(learner.binary, 0o755);
    this.#startGuest(learner, this.#all);
    await until("the join", learner, async () => {
      const revision = await revisionAt(this.#first);
      await sleep(200);
      return (await revisionAt(learner)) >= revision;
    });
  }

  async removeLearner(): Promise<void> {
    await this.#guest?.stop();
    await until("the removal", this.#first, () => post(this.#first, "cluster/member/remove", { ID: this.#learnerId }));
  }

  /** Restarts a follower as the guest. `pnpm bench migration` measures that step itself. */
  async replaceVoter(): Promise<void> {
    const [voter, ...staying] = (await leaderLast(this.hosts)) as [Member, ...Member[]];
    await voter.stop();
    voter.binary = this.#guestBinary;
    this.#startGuest(voter, this.hosts);
    this.hosts = staying;
    await serving(voter);
  }

  /**
   * Makes a Quorate member compare hashes. It covers only the oldest revisions, because etcd would otherwise read its
   * whole store, and that would hide any other delay.
   */
  async compact(): Promise<void> {
    this.#compacted += 10;
    await post(this.#first, "kv/compaction", { revision: this.#compacted });
  }

  /** How often the hosts have scanned their stores for a hash. */
  async scans(): Promise<number> {
    let scans = 0;
    for (const { client } of this.hosts) {
      const page = await (await fetch(`${client}/metrics`)).text();
      scans += Number(/^etcd_mvcc_hash_rev_duration_seconds_count (\S+)$/m.exec(page)?.[1] ?? Number.NaN);
    }
    return scans;
  }

  /** The revision at which a Quorate guest has compared its data. */
  async comparedRevision(): Promise<number | undefined> {
    if (!this.#isQuorate) return undefined;
    const words = [`--endpoints=${this.#first.client}`, "--command-timeout=1m", "migration", "status", "-w", "json"];
    const { stdout } = await promisify(execFile)(join(dirname(quorateBinary), "quoratectl"), words);
    return Number(JSON.parse(stdout).hash_revision);
  }

  async destroy(): Promise<void> {
    await this.#server.destroy();
    for (const group of this.#groups) group.remove();
  }

  get #guestBinary(): string {
    return this.#isQuorate ? quorateBinary : this.#etcd;
  }

  #startGuest(guest: Member, members: readonly Member[]): void {
    this.#guest = guest;
    const migrating = this.#isQuorate ? { ETCD_MIGRATE_FROM_ETCD: "true" } : {};
    guest.spawn(clusterOf(members), { ETCD_INITIAL_CLUSTER_STATE: "existing", ...migrating });
  }

  async #startHosts(): Promise<void> {
    for (const host of this.hosts) host.spawn(clusterOf(this.hosts), { ETCD_SNAPSHOT_COUNT: "1000" });
    for (const host of this.hosts) await serving(host);
  }
}

async function until(what: string, member: Member, attempt: () => Promise<unknown>): Promise<void> {
  for (const untilMs = performance.now() + stepMsMax; !(await attempt().catch(() => false)); await sleep(500)) {
    if (member.hasEnded || performance.now() > untilMs) throw new Error(`${what} has failed: ${member.lastError()}`);
  }
}

async function revisionAt(member: Member): Promise<number> {
  const { header } = await post(member, "kv/range", { key: btoa("any"), serializable: true });
  return Number((header as { revision: string }).revision);
}
