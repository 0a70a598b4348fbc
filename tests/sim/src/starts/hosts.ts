import { createClient } from "@quorate/client";
import type { Transport } from "@quorate/client/internal";
import { type Clock, type MemberId, type PeerNetwork, silentLogger } from "@quorate/common";
import type { MemberOptions, MemberRecord, OpenPorts } from "@quorate/server";
import type { MemberWorld } from "@quorate/testkit";
import { Code } from "@quorate/transport";
import { LeaseBook } from "../lease-book.js";
import { SimFailure } from "../sim-failure.js";
import { guarded, type MemberWitness, RestartForRepair, SimMember } from "../sim-member.js";
import { type CallEnd, SimWorld } from "../sim-world.js";
import { Trace } from "../trace.js";
import type { Truth } from "../truth.js";
import { Handshakes } from "./handshakes.js";
import { HostDisk, stateDirectory } from "./host-disk.js";
import { type Restore, restoresFor } from "./restored-volume.js";

type Histories = NonNullable<OpenPorts["histories"]>;
type Join = NonNullable<OpenPorts["join"]>;

/** A machine whose member may get another ID. Its settings take effect at its next start. */
export type Host = {
  /** The name of its machine, which is also the ID of an initial member. */
  readonly machine: MemberId;
  /** The member that it has last run. */
  id: MemberId;
  /** As the daemon, it opens its client port when it has joined. */
  servingProcess: SimMember | undefined;
  hasJoinFlag: boolean;
  /** Present in a restored cluster. */
  restore?: Restore | undefined;
  /** Its log is lost, so it may end instead of voting. */
  mayRefuse?: boolean;
  /** Present while it runs a store of its own, which the client of the cluster does not use. */
  ownTruth?: Truth | undefined;
  history?: () => Awaited<ReturnType<Histories["fetch"]>> | undefined;
  peerUrl: string;
  /** Whom it finds at its own peer URL. */
  occupant: Awaited<ReturnType<Join["ownerOf"]>>;
  isPeerPortClosed: boolean;
  freeBytes: number | undefined;
  options: Partial<MemberOptions>;
};

export type LogLine = Readonly<{ host: Host; message: string; fields: Readonly<Record<string, unknown>> }>;

export type HostsOptions = Readonly<{
  seed: number;
  members?: number;
  /** The logs keep every entry, so that they can rebuild the databases. */
  isLogWhole?: boolean;
  /** The cluster begins with a restore. */
  isRestored?: boolean;
  trace?: Trace;
  /** For the initial members, by their number. */
  options?: (number: number) => Partial<MemberOptions>;
}>;

const restartMs = 200;

const isRejection = (host: Host, error: unknown): boolean =>
  host.mayRefuse === true && /log-lost|second-store|has seen this ID run/.test(String(error));

/** A cluster whose members start as the daemon does with `--join`, under a supervisor. */
export class Hosts implements AsyncDisposable {
  readonly world: SimWorld;
  readonly all: Host[] = [];
  readonly lines: LogLine[] = [];
  powerLosses = 0;
  readonly #handshakes = new Handshakes();
  #isFounded = false;
  #failure: unknown;

  private constructor({ seed, members = 3, isLogWhole = false, options, trace = new Trace() }: HostsOptions) {
    const logs = { snapshotCount: 10, catchUpEntries: 5000, messageBytesMax: 1_048_576 };
    const setting = { ...logs, members, driftMax: 0, watchers: 0, delayMsMax: 2, syncMs: 2 };
    const open = this.#open.bind(this);
    this.world = new SimWorld({ seed, setting, trace, leases: new LeaseBook(0), open });
    this.world.onDark = (machine) => {
      this.powerLosses += 1;
      this.#restart(machine);
    };
    this.world.onFatal = (machine, error) => {
      if (error instanceof RestartForRepair) this.#restart(machine);
      return error instanceof RestartForRepair || isRejection(this.#hostAt(machine), error);
    };
    const log = { segmentsKept: isLogWhole ? 100_000 : 1, segmentBytesMax: 4096 };
    for (let number = 1; number <= members; number++) this.#addHost(number, { ...log, ...options?.(number) });
  }

  static async found(options: HostsOptions): Promise<Hosts> {
    const hosts = new Hosts(options);
    const restores = options.isRestored === true ? await restoresFor(hosts.all.length) : [];
    for (const [at, host] of hosts.all.entries()) host.restore = restores[at];
    await hosts.world.found();
    hosts.#isFounded = true;
    for (const host of hosts.all) host.hasJoinFlag = true;
    // A cluster changes its members only when they have been connected for five seconds.
    await hosts.advance(6000);
    return hosts;
  }

  /** An empty machine with `--join`. Nothing runs on it. */
  add(): Host {
    const host = this.#addHost(this.all.length + 1, {});
    this.world.cluster.add(host.machine);
    return Object.assign(host, { hasJoinFlag: true });
  }

  start(host: Host): void {
    this.world.start(host.machine).catch((error: unknown) => {
      if (!isRejection(host, error)) this.#failure ??= error;
    });
  }

  /** The process that clients can reach. */
  serving(host: Host): SimMember | undefined {
    return this.world.cluster.find(host.machine) === host.servingProcess ? host.servingProcess : undefined;
  }

  /** The members as the running member that has applied most knows them. */
  members(): readonly MemberRecord[] {
    const { cluster } = this.world;
    const states = cluster.running.map((machine) => cluster.get(machine).member.state);
    return states.sort((a, b) => b.mvcc.applied.index - a.mvcc.applied.index)[0]?.membership.list() ?? [];
  }

  call(host: Host, path: string, message: Uint8Array, timeoutMs = 8000): Promise<CallEnd> {
    return new Promise((resolve) => {
      if (this.serving(host) === undefined) this.world.cluster.clock.after(1, () => resolve({ silence: "unsent" }));
      else this.world.unary(host.machine, path, message, resolve, { timeoutMs });
    });
  }

  /** Ends the run at the next look. */
  fail(error: unknown): void {
    this.#failure ??= error;
  }

  /** @throws SimFailure after two minutes, and the error of a start that has failed. */
  async until(what: string, isSo: () => boolean): Promise<void> {
    const endMs = this.world.nowMs() + 120_000;
    await this.world.cluster.until(() => this.#failure !== undefined || isSo() || this.world.nowMs() > endMs, 240_000);
    if (this.#failure !== undefined) throw this.#failure;
    if (isSo()) return;
    const lines = this.lines
      .slice(-12)
      .map(({ host, message, fields }) => [host.machine, message, Object.values(fields)]);
    throw new SimFailure("converges", `waited in vain until ${what}:\n${lines.join("\n")}`);
  }

  async advance(ms: number): Promise<void> {
    await this.world.cluster.advance(ms);
    if (this.#failure !== undefined) throw this.#failure;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.world.cluster.dispose();
  }

  #addHost(number: number, options: Partial<MemberOptions>): Host {
    const machine = BigInt(number) as MemberId;
    const host: Host = {
      machine,
      id: machine,
      servingProcess: undefined,
      hasJoinFlag: false,
      peerUrl: `http://10.0.0.${number}:2380`,
      occupant: "this-process",
      isPeerPortClosed: false,
      freeBytes: undefined,
      options: { integrity: { scrubIntervalMs: 0, isAutoRepairOn: true, repairsMax: 1000 }, ...options },
    };
    this.all.push(host);
    return host;
  }

  #hostAt(machine: MemberId): Host {
    return this.all[Number(machine) - 1] as Host;
  }

  #restart(machine: MemberId): void {
    this.world.cluster.clock.after(restartMs, () => this.start(this.#hostAt(machine)));
  }

  async #open(world: MemberWorld, options: Partial<MemberOptions>, given: MemberWitness): Promise<SimMember> {
    const { cluster } = this.world;
    const host = this.#hostAt(world.member);
    const { life } = cluster.machine(host.machine);
    cluster.network.leave(host.machine); // Only its log says who it is.
    if (!this.#isFounded) host.restore?.(cluster.machine(host.machine));
    const isRunning = (): boolean => life?.isOver === false;
    if (!world.disk.exists(stateDirectory)) {
      for (const directory of ["/wal", stateDirectory]) world.disk.makeDirectory(directory);
      world.disk.syncDirectory("/");
    }
    const witness: MemberWitness = {
      ...given,
      truth: host.ownTruth ?? given.truth,
      removed: () => this.fail(new SimFailure("a host rejoins", `${host.machine} has ended as a removed member`)),
      turnedAway: (id) => {
        const removed = this.all.find((other) => other.id === id);
        if (removed !== undefined) given.turnedAway(removed.machine);
      },
    };
    const connect = (id: MemberId, isRemoved: (other: MemberId) => boolean): PeerNetwork => {
      const network = world.connectAs(id);
      host.id = id;
      if (host.isPeerPortClosed) cluster.network.closePort(id);
      return {
        ...network,
        receive: (receiver) =>
          network.receive(
            guarded(id, this.#handshakes.guard(id, { judge: receiver.origins, isRunning }, receiver), {
              ...witness,
              isRemoved,
            }),
          ),
      };
    };
    const log = (message: string, fields = {}): void => void this.lines.push({ host, message, fields });
    const process = await SimMember.open(world, { ...options, ...host.options }, witness, {
      network: undefined,
      connect: ({ member }, state) => connect(member, (other) => state.membership.shouldDisconnect(other)),
      connectForRepair: ({ member }) =>
        this.#calledByAll(
          host,
          connect(member, () => false),
        ),
      histories: this.#historiesOf(host, world.clock, isRunning),
      stateDisk: new HostDisk(world),
      measureFreeBytes: async () => host.freeBytes,
      join: host.hasJoinFlag ? this.#joinOf(host, world.clock) : undefined,
      logger: { ...silentLogger, info: log, warn: log, error: log },
    });
    // As the daemon's handler of uncaught exceptions. Whatever the member does not recover from fails the run.
    if (life !== undefined) {
      life.onUncaught = (error) => {
        process.member.fail(error as Error);
        return true;
      };
    }
    void process.member.joined.then(() => {
      host.servingProcess = process;
    });
    return process;
  }

  /** On a real network all members connect to one under repair, which learns of them in that way. */
  #calledByAll(host: Host, network: PeerNetwork): PeerNetwork {
    const others = this.all.filter((other) => other !== host).map(({ id }) => ({ member: id, urls: [] }));
    return {
      ...network,
      setPeers: () => network.setPeers(others),
      receive: (receiver) => {
        network.receive(receiver);
        for (const { member } of others) receiver.origins?.refusal(member, undefined);
      },
    };
  }

  #historiesOf(host: Host, clock: Clock, isRunning: () => boolean): Histories {
    return {
      publish: (history) => {
        host.history = () => (isRunning() ? history() : undefined);
      },
      fetch: async (url) => {
        await new Promise<void>((resolve) => clock.after(1, resolve));
        return this.all.find(({ peerUrl }) => peerUrl === url)?.history?.() ?? Promise.reject(new Error("no answer"));
      },
    };
  }

  #joinOf(host: Host, clock: Clock): Join {
    const others = this.all.filter((other) => other !== host);
    const urls = others.map(({ machine }) => `http://10.0.0.${machine}:2379`);
    return {
      urls,
      peerUrls: [host.peerUrl],
      connect: (url) =>
        createClient(
          { endpoints: [url], timeoutMs: 8000, attemptsMax: 1, hasLeader: true },
          {
            clock: { nowMs: () => clock.monotonicMs(), after: (ms, run) => clock.after(ms, run) },
            transport: () => this.#transportTo(others[urls.indexOf(url)] as Host, clock),
          },
        ),
      ownerOf: async () => host.occupant,
      checkPeers: async () => {},
    };
  }

  /** @param clock of the caller, which gets no response once it is dead. */
  #transportTo(host: Host, clock: Clock): Transport {
    const unary: Transport["unary"] = async (path, message, { timeoutMs }) => {
      const end = await this.call(host, path, message, timeoutMs);
      await new Promise<void>((resolve) => clock.after(1, resolve));
      if ("message" in end) return { kind: "answer", message: end.message };
      const { code, message: text } = "status" in end ? end.status : { code: Code.Unavailable, message: end.silence };
      return { kind: "failed", failure: { status: code, message: text, wasSent: text !== "unsent" } };
    };
    return { unary, close: () => {} } as Transport;
  }
}
