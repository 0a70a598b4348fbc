// Three members in small cgroups, with mutual TLS and an encrypted backup, and what an operator does to them.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { type Client, createClient } from "@quorate/client";
import {
  Cluster,
  ControlGroup,
  eventually,
  memberBinary,
  MemberProcess,
  PeerProxy,
  until,
} from "@quorate/tests-harness";
import { kubeadmFlags } from "../control-plane/plane.ts";
import type { NetworkFault } from "./network-faults.ts";

export const limits = { millicores: 500, memoryBytes: 256 * 2 ** 20 };
const patiently = { withinMs: 120_000, everyMs: 500 };

export class SoakCluster {
  readonly archive: string;
  readonly #directory: string;
  readonly #cluster: Cluster;
  readonly #groups = new Map<string, ControlGroup>();
  readonly #proxies = new Map<MemberProcess, PeerProxy>();
  #binary: string;
  /** A replacement takes over this client port, because the API server's endpoints are fixed. */
  #freedPort: number | undefined;

  /** @param directory has the certificates. `cleanup` fails if a member has logged an error or exited by itself. */
  constructor(binary: string, directory: string, cleanup: AsyncDisposableStack) {
    this.#binary = binary;
    this.#directory = directory;
    this.archive = join(directory, "archive");
    mkdirSync(this.archive);
    writeFileSync(join(directory, "backup.key"), randomBytes(32).toString("hex"));
    const groups = cleanup.use(new DisposableStack());
    const flags = [
      ...kubeadmFlags(directory),
      ...[`--backup-url=file://${this.archive}`, `--backup-key-file=${directory}/backup.key`],
      // With these, the WAL and the archive reach their final size within minutes.
      ...[
        "--snapshot-count=1000",
        "--snapshot-catchup-entries=1000",
        "--max-wals=2",
        "--backup-base-interval=2m",
        "--backup-retention-count=2",
      ],
    ];
    const optionsOf = (name: string) => {
      this.#groups.set(
        name,
        groups.adopt(new ControlGroup(limits), (group) => group.remove()),
      );
      return { binary: this.#launcher(name), clientPort: this.#freedPort };
    };
    cleanup.defer(async () => {
      for (const proxy of this.#proxies.values()) await proxy.close();
    });
    this.#cluster = cleanup.use(
      new Cluster({ size: 1, hasPeerProxies: true, scheme: "https", peerScheme: "https", flags, optionsOf }),
    );
  }

  get members(): readonly MemberProcess[] {
    return this.#cluster.members;
  }

  get logs(): string {
    return this.#cluster.logs;
  }

  connect(members: readonly MemberProcess[] = this.members): Client {
    const file = (name: string) => ({ file: join(this.#directory, name) });
    const tls = { ca: file("authority.crt"), cert: file("member.crt"), key: file("member.key") };
    return createClient({ endpoints: members.map(({ clientUrl }) => clientUrl), tls, timeoutMs: 15_000 });
  }

  /** Grows the cluster as kubeadm does, so the first member keeps the flags of a cluster of one. */
  async start(): Promise<void> {
    await this.#cluster.prepare();
    await this.#start(this.members[0] as MemberProcess);
    await using client = this.connect();
    while (this.members.length < 3) {
      const learner = await this.#cluster.prepareNewcomer();
      const { member } = await eventually(
        () => client.cluster.add([learner.advertisedPeerUrl], { isLearner: true }),
        patiently,
      );
      await this.#start(learner, () => eventually(() => client.cluster.promote(member.id), patiently));
    }
  }

  /** Restarts one member after the other with this program. */
  async roll(binary: string, afterEach: () => Promise<void>): Promise<void> {
    this.#binary = binary;
    for (const member of this.members) {
      const exit = await member.stop("SIGTERM");
      assert.ok(
        exit.code === 0 || exit.signal === "SIGTERM",
        `${member.name} has stopped with ${JSON.stringify(exit)}`,
      );
      await this.#start(member);
      await afterEach();
    }
  }

  async killLeader(): Promise<void> {
    const { member } = await this.#leader();
    await member.stop("SIGKILL");
    await this.#leader();
    await this.#start(member);
  }

  /** The quorum must accept a write during the fault, and all members must serve after it. */
  async cutLinks({ victim, from, how }: NetworkFault, meanwhile: () => Promise<void>): Promise<void> {
    const { member: leader } = await this.#leader();
    const [follower, other] = this.members.filter((member) => member !== leader) as [MemberProcess, MemberProcess];
    const roles = { leader, follower, other };
    for (const role of from) {
      this.#proxies.get(roles[victim])?.cut(roles[role].name, how);
      this.#proxies.get(roles[role])?.cut(roles[victim].name, how);
    }
    await using healthy = this.connect([other]);
    await Promise.all([meanwhile(), eventually(() => healthy.text.put("during-fault", how), patiently)]);
    if (from.length === 2) {
      await using isolated = this.connect([roles[victim]]);
      await assert.rejects(
        isolated.text.get("during-fault", { timeoutMs: 1000 }),
        "an isolated member has served a read",
      );
    }
    for (const proxy of this.#proxies.values()) proxy.heal();
    for (const member of this.members) await this.#awaitServing(member);
  }

  /** The leader loses its disk, and a new member takes its place. */
  async replaceLeader(): Promise<void> {
    const { member, id } = await this.#leader();
    this.#freedPort = member.clientPort;
    await this.#cluster.discard(member);
    await this.#leader();
    await using client = this.connect();
    // Both changes are refused until the others have been healthy for a while.
    await eventually(() => client.cluster.remove(id), patiently);
    const newcomer = await this.#cluster.prepareNewcomer();
    await eventually(() => client.cluster.add([newcomer.advertisedPeerUrl]), patiently);
    await this.#start(newcomer);
  }

  /** @returns the hash on which all members agree. */
  async compareHashes() {
    await using client = this.connect();
    const readHashes = async () => {
      const { revision } = (await client.text.read("any")).header;
      const hashes = await Promise.all(
        this.members.map(async (member) => {
          await using own = this.connect([member]);
          await own.text.get("any"); // It is linearizable, so the member has the revision afterwards.
          const { hash, compactRevision } = await own.maintenance.hashKv(revision);
          return { hash, revision, compactRevision };
        }),
      );
      return new Set(hashes.map(({ compactRevision }) => compactRevision)).size === 1 && hashes;
    };
    const [first, ...others] = await until("hashes with no compaction between them", readHashes, patiently);
    assert.ok(first !== undefined);
    assert.deepEqual(others, [first, first], "the members' hashes differ");
    return first;
  }

  /** Kills the members, verifies the archive, and starts a single member from it. */
  async restore(cleanup: AsyncDisposableStack): Promise<Client> {
    await Promise.all(this.members.map((member) => member.stop("SIGKILL")));
    const archive = [`file://${this.archive}`, `--key-file=${this.#directory}/backup.key`];
    const backup = (command: string, ...flags: string[]) =>
      promisify(execFile)(join(dirname(memberBinary()), "quorateutl"), ["backup", command, ...archive, ...flags]);
    await backup("verify");
    const member = cleanup.use(await MemberProcess.prepare());
    const peers = [`--initial-cluster=default=${member.peerUrl}`, `--initial-advertise-peer-urls=${member.peerUrl}`];
    await backup("restore", "--bump-revision=0", `--data-dir=${member.directory}/data`, ...peers);
    member.start();
    await member.waitForPort(member.clientPort);
    return cleanup.use(createClient({ endpoints: member.clientUrl, timeoutMs: 60_000 }));
  }

  #launcher(name: string): string {
    return (this.#groups.get(name) as ControlGroup).launcher(this.#binary, join(this.#directory, name));
  }

  async #start(member: MemberProcess, promote?: () => Promise<unknown>): Promise<void> {
    if (!this.#proxies.has(member)) {
      const ports = { own: member.advertisedPeerPort, target: member.peerPort };
      const pids = () => new Map(this.members.flatMap(({ name, pid }) => (pid === undefined ? [] : [[name, pid]])));
      this.#proxies.set(member, await PeerProxy.start(ports, pids));
    }
    member.replaceBinary(this.#launcher(member.name));
    member.start();
    await member.waitForPort(member.clientPort);
    await promote?.();
    await this.#awaitServing(member);
  }

  async #awaitServing(member: MemberProcess): Promise<void> {
    await using client = this.connect([member]);
    await eventually(() => client.text.get("any"), patiently);
  }

  #leader(): Promise<{ member: MemberProcess; id: bigint }> {
    const find = async () => {
      for (const member of this.members.filter(({ isRunning }) => isRunning)) {
        await using client = this.connect([member]);
        const { header, leader } = await client.maintenance.status();
        if (header.memberId === leader) return { member, id: leader };
      }
      return undefined;
    };
    return until("a leader", find, patiently);
  }
}
