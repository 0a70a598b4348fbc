import { deepEqual, equal, ok } from "node:assert/strict";
import { dirname, join } from "node:path";
import { type Client, type Credentials, createClient } from "@quorate/client";
import { type EtcdDifference, fixedIn } from "@quorate/common/internal";
import { type Certificates, memberBinary, until } from "@quorate/tests-harness";
import { programPath, run } from "../backup/tools.js";
import { ChaosCluster, type ChaosMember } from "../chaos-cluster.js";
import { patiently } from "../replace-member.js";

export type Kind = "etcd" | "quorate";

export type MixedOptions = Readonly<{
  /** The etcd program. */
  peer: string;
  /** Its version, such as `3.4.23`. */
  release: string;
  size: number;
  /** For both programs. */
  flags?: readonly string[] | undefined;
  peerTls?: Certificates | undefined;
  logDirectory: string;
}>;

/** More than the 5,000 entries that a leader keeps behind its snapshot, plus `--snapshot-count`. */
const entriesToOutrun = 6400;

/** A cluster that starts as etcd, with the steps that an operator takes in a migration. */
export class MixedCluster implements AsyncDisposable {
  readonly chaos: ChaosCluster;
  readonly peer: string;
  readonly release: string;
  /** Read at each start of a member. etcd ignores the variables that it does not know. */
  readonly environment: Record<string, string>;
  readonly #quorate = new Set<ChaosMember>();
  readonly #clients = new Map<ChaosMember, Client>();

  private constructor(chaos: ChaosCluster, environment: Record<string, string>, { peer, release }: MixedOptions) {
    this.chaos = chaos;
    this.peer = peer;
    this.release = release;
    this.environment = environment;
  }

  static async start(options: MixedOptions): Promise<MixedCluster> {
    const { peer, size, flags = [], peerTls, logDirectory } = options;
    // etcd ignores the variable, so both programs run with the same flags.
    const environment = { ETCD_MIGRATE_FROM_ETCD: "true" };
    const tls = peerTls && [
      `--peer-cert-file=${peerTls.cert}`,
      `--peer-key-file=${peerTls.key}`,
      `--peer-trusted-ca-file=${peerTls.ca}`,
      "--peer-client-cert-auth",
    ];
    const chaos = await ChaosCluster.start({
      size,
      binary: peer,
      environment,
      logDirectory,
      peerScheme: tls === undefined ? "http" : "https",
      flags: ["--snapshot-count=1000", "--bcrypt-cost=4", ...(tls ?? []), ...flags],
    });
    const cluster = new MixedCluster(chaos, environment, options);
    await until(
      "the cluster version",
      async () => !(await cluster.page(cluster.one("etcd"), "/version")).includes("not_decided"),
    );
    return cluster;
  }

  get members(): readonly ChaosMember[] {
    return [...this.chaos.members];
  }

  /** A program of the same etcd release. */
  peerProgram(name: "etcdctl" | "etcdutl"): string {
    return this.peer.includes("/") ? join(dirname(this.peer), name) : name;
  }

  get restoreTool(): string {
    return this.peerProgram(this.release.startsWith("3.4.") ? "etcdctl" : "etcdutl");
  }

  /** Whether the etcd release is from before that change, according to the product's table. */
  isOlder(difference: EtcdDifference): boolean {
    return fixedIn(difference, this.release) !== undefined;
  }

  kindOf(member: ChaosMember): Kind {
    return this.#quorate.has(member) ? "quorate" : "etcd";
  }

  /** The first member of a kind. */
  one(kind: Kind): ChaosMember {
    const found = this.members.find((member) => this.kindOf(member) === kind);
    ok(found !== undefined, `no member runs ${kind}`);
    return found;
  }

  /** A client of that member alone, closed with the cluster. */
  client(member: ChaosMember): Client {
    const client = this.#clients.get(member) ?? this.connect(member);
    this.#clients.set(member, client);
    return client;
  }

  connect(member: ChaosMember, credentials?: Credentials): Client {
    return createClient({ endpoints: member.process.clientUrl, credentials, attemptsMax: 100, timeoutMs: 40_000 });
  }

  async idOf(member: ChaosMember): Promise<bigint> {
    return (await this.client(member).maintenance.status()).header.memberId;
  }

  async page(member: ChaosMember, path: string): Promise<string> {
    return (await fetch(member.process.clientUrl + path, { signal: AbortSignal.timeout(10_000) })).text();
  }

  /** Later starts have no `ETCD_MIGRATE_FROM_ETCD`. */
  removeSetting(): void {
    delete this.environment.ETCD_MIGRATE_FROM_ETCD;
  }

  async lead(member: ChaosMember): Promise<void> {
    await until(`${member.name} to lead`, async () => {
      await this.chaos.moveLeader(member);
      return (await this.chaos.leader()) === member;
    });
    for (const one of this.members) await this.chaos.waitUntilServing(one);
  }

  /** Stops etcd and starts Quorate with the same flags and directory. */
  async swap(member: ChaosMember, signal: "SIGTERM" | "SIGKILL" = "SIGTERM"): Promise<void> {
    const id = await this.idOf(member);
    await member.process.stop(signal);
    this.runQuorate(member);
    member.process.start();
    await this.chaos.waitUntilServing(member);
    equal(await this.idOf(member), id);
  }

  /** Adds an empty learner through a member, without starting it. */
  async announceLearner(kind: Kind, through: ChaosMember): Promise<ChaosMember> {
    const { member } = await this.chaos.prepareNewcomer();
    if (kind === "quorate") this.runQuorate(member);
    await patiently(() => this.client(through).cluster.add([member.peerUrl], { isLearner: true }));
    // A newcomer asks any member for the member list.
    for (const other of this.chaos.running) await this.chaos.waitUntilServing(other);
    return member;
  }

  /** Adds and starts an empty learner, and waits until its serializable reads are current. */
  async addLearner(kind: Kind, through: ChaosMember): Promise<ChaosMember> {
    const member = await this.announceLearner(kind, through);
    const { revision } = (await this.client(through).text.read("any")).header;
    member.process.start();
    const ended = member.process.exit.then(() => Promise.reject(new Error(`${member.name} exited while joining`)));
    const caughtUp = until(`${member.name} to catch up`, async () => {
      const { header } = await this.client(member).text.read("any", { serializable: true, timeoutMs: 2000 });
      return header.revision >= revision;
    });
    await Promise.race([caughtUp, ended]);
    ok((await this.client(member).maintenance.status()).isLearner);
    return member;
  }

  async promote(learner: ChaosMember, through: ChaosMember): Promise<void> {
    const id = await this.idOf(learner);
    const { members } = await patiently(() => this.client(through).cluster.promote(id));
    equal(members.find((member) => member.id === id)?.isLearner, false);
    await this.chaos.waitUntilServing(learner);
  }

  /** Removes a running member, which must then exit by itself. */
  async remove(member: ChaosMember, through: ChaosMember): Promise<void> {
    const id = await this.idOf(member);
    member.process.explain("exit");
    await patiently(() => this.client(through).cluster.remove(id));
    await until(`the removed ${member.name} to exit`, () => !member.process.isRunning);
    this.#clients.get(member)?.close();
    await this.chaos.lose(member);
  }

  /** Appends entries that change no key, until a new member needs a snapshot. */
  async outrunLog(through: ChaosMember): Promise<void> {
    let left = entriesToOutrun;
    const append = async (): Promise<void> => {
      while (left-- > 0) await this.client(through).text.delete("absent", { retryWrites: "always" });
    };
    await Promise.all(Array.from({ length: 200 }, append));
  }

  async hasReceivedSnapshot(member: ChaosMember): Promise<boolean> {
    return /^etcd_network_snapshot_receive_success\S* [1-9]/m.test(await this.page(member, "/metrics"));
  }

  /** Call it while no key changes. */
  async assertEqualData(): Promise<void> {
    // etcd 3.4 has no hash at the revision of a compaction.
    const { revision } = (await this.client(this.members[0] as ChaosMember).text.put("compared", "")).header;
    const states = [];
    for (const member of this.members) {
      const { header } = await this.client(member).text.read("compared");
      const { hash, compactRevision } = await this.client(member).maintenance.hashKv(revision);
      states.push({ revision: header.revision, hash, compactRevision });
    }
    for (const state of states) deepEqual(state, { ...states[0], revision });
  }

  /** Runs `quoratectl` against one member. */
  async control(member: ChaosMember, ...words: string[]): Promise<{ code: number; stdout: string; output: string }> {
    const all = [`--endpoints=${member.process.clientUrl}`, "--command-timeout=20s", ...words];
    const { code, stdout, stderr } = await run(programPath("quoratectl"), all);
    return { code, stdout, output: stdout + stderr };
  }

  /** Runs `quoratectl migration` against one member. */
  migration(member: ChaosMember, ...words: string[]): ReturnType<MixedCluster["control"]> {
    return this.control(member, "migration", ...words);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients.values()) client.close();
    await this.chaos[Symbol.asyncDispose]();
  }

  /** The member's next start runs Quorate. */
  runQuorate(member: ChaosMember): void {
    member.process.replaceBinary(memberBinary());
    this.#quorate.add(member);
  }
}
