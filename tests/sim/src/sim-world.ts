import { SimpleTokens } from "@quorate/auth";
import type { MemberId } from "@quorate/common";
import type { MvccPorts } from "@quorate/mvcc";
import { isCorruptionError } from "@quorate/mvcc/internal";
import { type MemberWorld, type NetworkFaults, SimulatedCluster, SimulatedRandom } from "@quorate/testkit";
import { reliableNetwork } from "@quorate/testkit/internal";
import type { MemberOptions, MemberRecord, OpenPorts } from "@quorate/server";
import type { Status } from "@quorate/transport";
import { LargeCounters } from "./aging/large-counters.js";
import { type Caller, type Client, type Connection, type Ending, root, SimStream, SimUnary } from "./call.js";
import { drawLimits } from "./drawn-limits.js";
import type { Setting } from "./plan.js";
import { SimArchive } from "./sim-archive.js";
import { memberOptions, SimMember } from "./sim-member.js";
import { SimRuntimes } from "./sim-runtime.js";
import { SimTracer } from "./sim-tracer.js";
import { type Pace, SlowReader } from "./slow-reader.js";
import type { Trace } from "./trace.js";
import { type LeaseJudge, Truth } from "./truth.js";
import { SimWitness } from "./witness/sim-witness.js";

/** How a unary call of a client ended: as the server said, or without a word from it. `unsent` says that no server ever saw it. */
export type CallEnd = Ending | Readonly<{ silence: "lost" | "timeout" | "unsent" }>;

type UnaryOptions = Readonly<{
  /** False: the server is not told of the timeout. */
  hasDeadline?: boolean;
  timeoutMs?: number;
  caller?: Caller;
  pace?: Pace | undefined;
  connection?: Connection;
}>;

/** What a client's stream hears. */
export type StreamClient = Readonly<{
  message: (message: Uint8Array) => void;
  ended: (status: Status | undefined) => void;
  /** The only request of a server stream. */
  request?: Uint8Array;
  connection?: Connection;
  /** Absent: it reads everything at once. */
  pace?: Pace | undefined;
}>;

/** The world of one run: a cluster, its clients' connections, and who watches. */
export class SimWorld {
  readonly cluster: SimulatedCluster<SimMember>;
  readonly truth: Truth;
  readonly trace: Trace;
  readonly setting: Setting;
  readonly archive: SimArchive | undefined;
  readonly witness: SimWitness | undefined;
  readonly counters: LargeCounters | undefined;
  readonly runtimes = new SimRuntimes();
  /** For what clients draw while the run goes on. */
  readonly random: SimulatedRandom;
  /** Called for a member whose machine has lost its power by itself. */
  onDark: (member: MemberId) => void = () => {};
  /** Called when a process says that it cannot go on. @returns true when it has every reason to. */
  onFatal: (member: MemberId, error: Error) => boolean = () => false;
  readonly #open = new Map<MemberId, Set<() => void>>();
  readonly #joiners = new Map<MemberId, readonly MemberRecord[]>();
  /** Each process of a member has limits of its own, which do not depend on what other members do. */
  readonly #limitRandoms = new Map<MemberId, SimulatedRandom>();
  #initialMembers: readonly MemberId[] = [];
  #places = 0;

  /** @param options `open` starts a process. */
  constructor(options: {
    seed: number;
    setting: Setting;
    trace: Trace;
    leases: LeaseJudge;
    open?: typeof SimMember.open;
  }) {
    const { open = SimMember.open } = options;
    this.setting = options.setting;
    this.archive = options.setting.hasBackup === true ? new SimArchive(options.seed) : undefined;
    const after = (ms: number, run: () => void): void => void this.cluster.clock.after(ms, run);
    const time = { after, note: (text: string) => this.note(text) };
    this.witness = options.setting.hasWitness === true ? new SimWitness(options.seed, time) : undefined;
    this.trace = options.trace;
    this.truth = new Truth(options.leases, options.setting.counters?.revision);
    this.counters = options.setting.counters && new LargeCounters(options.setting.counters);
    const witness = {
      truth: this.truth,
      trace: this.trace,
      nowMs: () => this.nowMs(),
      turnedAway: (member: MemberId) =>
        void this.cluster.clock.after(1, () => {
          if (this.isThere(member)) this.cluster.enter(member, (process) => process.member.core.removal.wasRemoved());
        }),
      removed: (member: MemberId) => void this.cluster.clock.after(0, () => this.dismiss(member)),
    };
    this.cluster = new SimulatedCluster<SimMember>({
      seed: options.seed,
      network: this.goodNetwork,
      createMember: (world) => {
        this.#catchCorruption(world.member);
        this.counters?.setUptime(world.clock, this.nowMs());
        const known = this.#joiners.get(world.member);
        const options = memberOptions(this.setting, world.member, this.#initialMembers);
        const joining = known === undefined ? {} : { initialMembers: [], isJoining: true, knownMembers: known };
        const start = () =>
          open(world, { ...options, ...joining, ...this.#nextLimits(world.member) }, witness, {
            ...this.#storePorts(world),
            // The tokens of drawn clients expire during their faults.
            ...(this.setting.clientsSeed !== undefined && { tokens: new SimpleTokens({ ttlMs: 4000 }, world) }),
            memory: this.setting.hasMemoryPressure ? this.runtimes.start(world.clock, this.random.fork()) : undefined,
            // In runs with drawn limits, each member is short of CPU time for one second in three.
            ...(this.setting.limitsSeed !== undefined && {
              isShortOfCpu: () => (Math.floor(this.nowMs() / 1000) + Number(world.member % 3n)) % 3 === 0,
            }),
            ...this.archive?.portsOf(world),
            ...this.witness?.portsOf(world),
          });
        return this.counters?.open(world, this.#initialMembers, start) ?? start();
      },
      onDark: (member) => {
        this.connectionsLost(member);
        this.onDark(member);
      },
      onFatal: (member, error) => {
        if (!this.onFatal(member, error)) return false;
        this.connectionsLost(member);
        return true;
      },
    });
    this.random = this.cluster.random.fork();
  }

  /** Sets up the founders and starts them. @param limitMs for each of the two steps; a minute by default. */
  async found(limitMs?: number): Promise<void> {
    if (this.counters !== undefined) this.cluster.clock.jumpWall(this.counters.wallMs - this.cluster.clock.wallMs());
    this.#initialMembers = Array.from({ length: this.setting.members }, (_, at) => BigInt(at + 1) as MemberId);
    for (const member of this.#initialMembers) this.cluster.add(member).syncMs = { min: 0, max: this.setting.syncMs };
    await this.cluster.finished(Promise.all(this.#initialMembers.map((member) => this.start(member))), limitMs);
    const ready = this.#initialMembers.map((member) => this.cluster.get(member).member.ready);
    await this.cluster.finished(Promise.all(ready), limitMs);
  }

  /** The network when nothing troubles it. */
  get goodNetwork(): NetworkFaults {
    return { ...reliableNetwork, delayMsMax: this.setting.delayMsMax };
  }

  /** A machine for a member that the cluster has taken in. `known` are all members as that answer told them. */
  join(member: MemberId, known: readonly MemberRecord[]): void {
    this.#joiners.set(member, known);
    this.cluster.add(member).syncMs = { min: 0, max: this.setting.syncMs };
    void this.start(member);
  }

  /** The machine of a member that has been removed from the cluster goes. */
  dismiss(member: MemberId): void {
    if (!this.isThere(member)) return;
    this.note(`${member} is no member any more`);
    this.cluster.remove(member);
    this.connectionsLost(member);
  }

  /** False when the machine is gone for good. */
  isThere(member: MemberId): boolean {
    return this.cluster.members.includes(member);
  }

  /** True time, in milliseconds since the world began. */
  nowMs(): number {
    return this.cluster.clock.monotonicMs();
  }

  /** The next place in the order of all that clients do and see. */
  place(): number {
    this.#places += 1;
    return this.#places;
  }

  note(text: string): void {
    this.trace.note(this.nowMs(), text);
  }

  /** The machine that a number of the plan stands for. */
  pick(number: number): MemberId {
    const { members } = this.cluster;
    return members[number % members.length] as MemberId;
  }

  /** The member that leads in the highest term, if one does. */
  leader(): MemberId | undefined {
    let leader: { id: MemberId; term: number } | undefined;
    for (const id of this.cluster.running) {
      const { isLeader, term } = this.cluster.get(id).member.core.raftStatus();
      if (isLeader && (leader === undefined || term > leader.term)) leader = { id, term };
    }
    return leader?.id;
  }

  async start(member: MemberId): Promise<boolean> {
    const { driftMax } = this.setting;
    const rate = 1 + driftMax * (2 * this.random.fraction() - 1);
    const wallSkewMs = this.random.integer(-2000, 2000);
    return this.cluster.start(member, { clockFaults: { rate, wallSkewMs } });
  }

  /** Ends a process; its clients' connections break. */
  crash(member: MemberId, by: "process" | "power"): void {
    this.cluster.crash(member, by);
    this.connectionsLost(member);
  }

  /** The process at the other end of these connections is no more. */
  connectionsLost(member: MemberId): void {
    const open = this.#open.get(member);
    this.#open.delete(member);
    for (const lose of open ?? []) this.cluster.clock.after(1, lose);
  }

  /** Makes a unary call. `ended` runs exactly once, never during the call. */
  unary(
    at: MemberId,
    path: string,
    message: Uint8Array,
    ended: (end: CallEnd) => void,
    { timeoutMs = 5000, caller = root, pace, connection, hasDeadline = true }: UnaryOptions = {},
  ): void {
    const { clock } = this.cluster;
    let isOver = false;
    const finish = (end: CallEnd): void => {
      if (isOver) return;
      isOver = true;
      timer.cancel();
      this.#open.get(at)?.delete(lose);
      ended(end);
    };
    const call = new SimUnary(path, (ending) => void clock.after(0.1, () => finish(ending)), {
      ...this.#client(at, caller, pace),
      connection,
    });
    const serverMs = this.isThere(at) ? this.cluster.machine(at).life?.clock.monotonicMs() : undefined;
    if (hasDeadline && connection !== undefined && serverMs !== undefined) call.deadlineMs = serverMs + timeoutMs;
    const lose = (): void => finish({ silence: "lost" });
    const timer = clock.after(timeoutMs, () => {
      this.cluster.enter(at, (process) => process.cancel(call));
      finish({ silence: "timeout" });
    });
    clock.after(0.1, () => {
      if (this.cluster.enter(at, (process) => process.unary(call, message))) this.#remember(at, lose);
      else finish({ silence: "unsent" });
    });
  }

  /** Opens a stream. `ended` runs once, with undefined when the connection broke. */
  stream(
    at: MemberId,
    path: string,
    client: StreamClient,
    caller: Caller = root,
  ): { write(message: Uint8Array): void; close(): void } {
    let isOver = false;
    const finish = (status: Status | undefined): void => {
      if (isOver) return;
      isOver = true;
      this.#open.get(at)?.delete(lose);
      client.ended(status);
    };
    const lose = (): void => {
      call.drop();
      finish(undefined);
    };
    const listener = {
      message: (message: Uint8Array) => {
        if (!isOver) client.message(message);
      },
      ended: (status: Status) => void this.cluster.clock.after(0.1, () => finish(status)),
    };
    const call = new SimStream(path, listener, {
      ...this.#client(at, caller, client.pace),
      connection: client.connection,
    });
    if (this.cluster.enter(at, (process) => process.stream(call, client.request))) this.#remember(at, lose);
    else this.cluster.clock.after(1, lose);
    return {
      write: (message) => void this.cluster.enter(at, () => call.write(message)),
      close: () => {
        isOver = true;
        this.#open.get(at)?.delete(lose);
        this.cluster.enter(at, () => call.cancel());
      },
    };
  }

  /** As the daemon's handler of uncaught exceptions, but only for corruption: any other exception fails the run. */
  #catchCorruption(member: MemberId): void {
    const { life } = this.cluster.machine(member);
    if (life === undefined) return;
    life.onUncaught = (error) => {
      const process = isCorruptionError(error) ? this.cluster.find(member) : undefined;
      process?.member.fail(error as Error);
      return process !== undefined;
    };
  }

  /** Makes the store run all its jobs as it does with threads, a slice at a time. Half of these processes trace. */
  #storePorts({ clock }: MemberWorld): Partial<OpenPorts> & Pick<MvccPorts, "scheduleSlice" | "freeBytes"> {
    if (this.setting.hasMaintenance !== true) return {};
    return {
      tracer: this.random.chance(0.5) ? new SimTracer() : undefined,
      scheduleSlice: (run) => void clock.after(this.random.pick([0, 5, 150]), run),
      measureFreeBytes: async () => 1e12,
      // Now and then a rewrite or the block file finds no space.
      freeBytes: () => (this.random.chance(0.05) ? 500_000 : 1e12),
    };
  }

  #nextLimits(member: MemberId): Partial<MemberOptions> {
    const { limitsSeed } = this.setting;
    if (limitsSeed === undefined) return {};
    const isOld = this.setting.hasOldFormat === true && member === 1n && !this.#limitRandoms.has(member);
    const random = this.#limitRandoms.get(member) ?? new SimulatedRandom(limitsSeed + 1009 * Number(member % 65_536n));
    this.#limitRandoms.set(member, random);
    const limits = drawLimits(random, this.setting);
    this.note(`${member} starts with ${JSON.stringify(limits.memory)}`);
    return isOld ? { ...limits, dataFormatMax: 1 } : limits;
  }

  #client(at: MemberId, caller: Caller, pace: Pace | undefined): Client {
    if (pace === undefined) return { caller };
    const after = (ms: number, run: () => void): void => void this.cluster.clock.after(ms, run);
    return {
      caller,
      slowReader: (drained) => new SlowReader(pace, { after, drained: () => this.cluster.enter(at, drained) }),
    };
  }

  #remember(at: MemberId, lose: () => void): void {
    const open = this.#open.get(at);
    if (open === undefined) this.#open.set(at, new Set([lose]));
    else open.add(lose);
  }
}
