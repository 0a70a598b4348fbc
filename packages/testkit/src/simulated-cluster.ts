import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { assert, type Clock, type MemberId, type PeerNetwork } from "@quorate/common";
import { SimulatedClock } from "./simulated-clock.js";
import type { SimulatedDisk } from "./simulated-disk.js";
import { type ClockFaults, SimulatedIncarnation, accurateClock } from "./simulated-incarnation.js";
import { type DatabaseProgress, SimulatedMachine } from "./simulated-machine.js";
import { reliableNetwork, type NetworkFaults, SimulatedNetwork } from "./simulated-network.js";
import { SimulatedRandom } from "./simulated-random.js";

/** The simulated environment of one incarnation of a member, that is, of one run of its process. */
export type MemberWorld = Readonly<{
  member: MemberId;
  clock: Clock;
  random: SimulatedRandom;
  disk: SimulatedDisk;
  network: PeerNetwork;
  /** Returns a replacement for `network`, for a process whose member ID differs from its machine's. */
  connectAs: (member: MemberId) => PeerNetwork;
  /** A real directory for the files that a database opens itself: they are called `db` and `db-wal`. */
  directory: string;
  /** Decides when a write of that database runs, or how it fails: see `SimulatedMachine.databaseDisk`. */
  scheduleWrite: (run: () => void, fail: (error: Error) => void) => void;
  /** Runs a function after the other events of the current simulated instant, like `setImmediate`. */
  turn: (run: () => void) => void;
  /** Reports a fatal error, which fails the simulation unless the process has already ended. */
  fatal: (error: Error) => void;
}>;

/** A member's process, as returned by `createMember`. */
export interface SimulatedProcess {
  /** Shuts down gracefully. */
  stop(): Promise<void>;
  /** Closes the real files of a crashed process. Anything that it still writes is lost. */
  abandon(): Promise<void>;
  /**
   * The log indexes up to which the database has written its file and has reported that as durable, or undefined if
   * there is no database.
   */
  databaseMark(): DatabaseProgress | undefined;
}

export type SimulatedClusterOptions<Process extends SimulatedProcess> = Readonly<{
  seed: number;
  /** Starts a process. It may fail: `start` throws what it throws. */
  createMember: (world: MemberWorld) => Promise<Process>;
  network?: NetworkFaults | undefined;
  /** Called when the power loss that `crashAtOperation` scheduled has occurred. */
  onDark?: ((member: MemberId) => void) | undefined;
  /**
   * Called on a fatal error. Return true if it was expected: the process is then killed, and the simulation continues.
   */
  onFatal?: ((member: MemberId, error: Error) => boolean) | undefined;
}>;

/** Prefers a file system in memory, since the files need not be durable. */
const scratch = existsSync("/dev/shm") ? "/dev/shm" : tmpdir();

/**
 * A deterministic simulation of machines with one member each, on a single thread. One seed determines the behaviour of
 * time, network and disks. A member's process can be stopped, killed, paused and restarted, and a machine can lose
 * power in the middle of a write.
 */
export class SimulatedCluster<Process extends SimulatedProcess> {
  readonly clock = new SimulatedClock();
  readonly random: SimulatedRandom;
  readonly network: SimulatedNetwork;
  readonly #options: SimulatedClusterOptions<Process>;
  readonly #root = mkdtempSync(join(scratch, "quorate-cluster-"));
  readonly #machines = new Map<MemberId, SimulatedMachine>();
  readonly #processes = new Map<MemberId, Process>();
  /** The IDs that processes have taken with `connectAs`, by their machines. */
  readonly #aliases = new Map<MemberId, MemberId>();
  /** The unexpected fatal errors that members have reported. */
  readonly #fatalErrors: Error[] = [];

  constructor(options: SimulatedClusterOptions<Process>) {
    this.#options = options;
    this.random = new SimulatedRandom(options.seed);
    const ports = { clock: this.clock, random: this.random.fork() };
    this.network = new SimulatedNetwork(options.network ?? reliableNetwork, ports);
  }

  /** Machines, running or not, in the order in which they were added. */
  get members(): readonly MemberId[] {
    return [...this.#machines.keys()];
  }

  /** The members whose process has started and not ended, including paused ones. */
  get running(): readonly MemberId[] {
    return this.members.filter((member) => this.#processes.has(member));
  }

  /** Adds a machine, without starting a process on it. */
  add(member: MemberId): SimulatedMachine {
    assert(!this.#machines.has(member), "a machine is added once");
    const options = { member, root: this.#root, onDark: () => this.#handlePowerLoss(member) };
    const machine = new SimulatedMachine(options, { clock: this.clock, random: this.random.fork() });
    this.#machines.set(member, machine);
    return machine;
  }

  machine(member: MemberId): SimulatedMachine {
    const machine = this.#machines.get(member);
    assert(machine !== undefined, "the machine exists");
    return machine;
  }

  /** The member's running process, if any. */
  find(member: MemberId): Process | undefined {
    return this.#processes.get(member);
  }

  /** @throws AssertionError when it does not run. */
  get(member: MemberId): Process {
    const process = this.find(member);
    assert(process !== undefined, "the member runs");
    return process;
  }

  /**
   * Starts a process. The caller must advance the clock meanwhile, as with `finished`.
   * @returns false if the process ended during its startup.
   */
  async start(member: MemberId, options: { clockFaults?: ClockFaults } = {}): Promise<boolean> {
    const machine = this.machine(member);
    // `life` is the machine's running process, and a dark disk has lost power.
    assert(machine.life === undefined && !machine.disk.isDark, "a machine has power and runs one process");
    const { random } = machine;
    const startMs = random.integer(0, 1_000_000);
    const incarnation = new SimulatedIncarnation(this.clock, {
      clockFaults: options.clockFaults ?? accurateClock,
      startMs,
    });
    machine.life = incarnation;
    const world: MemberWorld = {
      member,
      clock: incarnation.clock,
      random: random.fork(),
      disk: machine.disk,
      network: this.network.join(member, (run) => incarnation.enter(run)),
      connectAs: (alias) => {
        assert(!incarnation.isOver, "a process that connects is running");
        this.#aliases.set(member, alias);
        return this.network.join(alias, (run) => incarnation.enter(run));
      },
      directory: machine.directory,
      scheduleWrite: (run, fail) => (incarnation.isOver ? run() : machine.databaseDisk.schedule(run, fail)),
      turn: (run) => void incarnation.clock.after(0, run),
      fatal: (error) => {
        if (incarnation.isOver) return;
        if (this.#options.onFatal?.(member, error) === true) this.#crashFromWithin(member, "process");
        else this.#fatalErrors.push(error);
      },
    };
    try {
      const process = await this.#options.createMember(world);
      if (incarnation.isOver) {
        this.#abandon(machine, process);
        return false;
      }
      this.#processes.set(member, process);
      return true;
    } catch (error) {
      if (incarnation.isOver) return false;
      this.#end(machine);
      throw error;
    }
  }

  /** Stops a process gracefully. The caller must advance the clock meanwhile. @returns false if it crashed first. */
  async stop(member: MemberId): Promise<boolean> {
    const machine = this.machine(member);
    const { life: incarnation } = machine;
    await this.get(member).stop();
    if (incarnation === undefined || incarnation.isOver) return false;
    this.#end(machine);
    machine.stopped();
    return true;
  }

  /**
   * Simulates `kill -9` or, with "power", a power loss. After a power loss, unsynced writes may be lost or torn, and
   * the database may revert to a copy from `noteDatabase`. A process can also crash during its startup.
   */
  crash(member: MemberId, kind: "process" | "power"): void {
    const machine = this.machine(member);
    const process = this.#processes.get(member);
    this.#end(machine, kind);
    // Give the next process its own copy of the database files, as this kind of crash would leave them.
    machine.loseDatabase(kind, process?.databaseMark());
    machine.crashDisk(kind);
    this.#abandon(machine, process);
  }

  /** Schedules a power loss after this many further disk operations. `onDark` is called when it occurs. */
  crashAtOperation(member: MemberId, operationsFromNow: number): void {
    const { disk } = this.machine(member);
    disk.losePowerAt(disk.operations + operationsFromNow);
  }

  /** Saves a copy of the database files, to which a later power loss may revert. */
  noteDatabase(member: MemberId): void {
    const progress = this.#processes.get(member)?.databaseMark();
    if (progress !== undefined) this.machine(member).note(progress);
  }

  /** Pauses the member's process, like SIGSTOP, until `wake`. */
  pause(member: MemberId): void {
    this.machine(member).life?.pause();
  }

  wake(member: MemberId): void {
    this.machine(member).life?.wake();
  }

  /** Replaces the machine's disk with an empty one. No process may be running on it. */
  wipe(member: MemberId): void {
    const machine = this.machine(member);
    assert(machine.life === undefined, "nothing runs on a machine that is replaced");
    machine.wipe();
  }

  /** Removes the machine permanently. */
  remove(member: MemberId): void {
    if (this.machine(member).life !== undefined) this.crash(member, "process");
    this.#machines.delete(member);
  }

  /**
   * Runs a function in the member's process, as for a client's call. It is deferred during a pause. @returns false if
   * no process is running.
   */
  enter(member: MemberId, run: (process: Process) => void): boolean {
    const incarnation = this.#machines.get(member)?.life;
    const process = this.#processes.get(member);
    if (incarnation === undefined || process === undefined || incarnation.isOver) return false;
    incarnation.enter(() => run(process));
    return true;
  }

  /** Advances the time. @throws the first fatal error of a member. */
  async advance(ms: number): Promise<void> {
    await this.clock.advance(ms);
    this.mustBeSound();
  }

  /** Advances the time until a promise settles. @throws AssertionError after `limitMs` (a minute). */
  async finished<T>(promise: Promise<T>, limitMs = 60_000): Promise<T> {
    const state = { isOver: false };
    const end = (): void => {
      state.isOver = true;
    };
    promise.then(end, end);
    await this.until(() => state.isOver, limitMs);
    return promise;
  }

  /** Fires one timer after another until the condition holds. @throws AssertionError after `limitMs` (a minute). */
  async until(condition: () => boolean, limitMs = 60_000): Promise<void> {
    const endMs = this.clock.monotonicMs() + limitMs;
    await this.clock.advance(0);
    while (!condition()) {
      this.mustBeSound();
      const hasFired = await this.clock.step();
      assert(hasFired || condition(), "there is a timer left that can make it so");
      assert(this.clock.monotonicMs() <= endMs, "it is so in time");
    }
    this.mustBeSound();
  }

  /** @throws the first fatal error of a member, if any. */
  mustBeSound(): void {
    const [first] = this.#fatalErrors;
    if (first !== undefined) throw first;
  }

  /** Ends all processes and deletes the real files. */
  async dispose(): Promise<void> {
    const processes = [...this.#processes];
    for (const machine of this.#machines.values()) if (machine.life !== undefined) this.#end(machine);
    const closing = processes.map(async ([member, process]) => {
      const { databaseDisk } = this.machine(member);
      databaseDisk.abandon();
      // The timers of a dead process never fire, so a database that waits for one cannot be closed.
      if (!databaseDisk.hasFailed) await process.abandon();
    });
    await Promise.all(closing);
    rmSync(this.#root, { recursive: true, force: true });
  }

  /**
   * Called inside the disk operation at which the power fails. Code of the process that still runs has no further
   * effect.
   */
  #handlePowerLoss(member: MemberId): void {
    this.#crashFromWithin(member, "power", () => this.#options.onDark?.(member));
  }

  /** Crashes a process while its own code is on the stack, so the disk crash and cleanup are deferred to a timer. */
  #crashFromWithin(member: MemberId, by: "process" | "power", done: () => void = () => {}): void {
    const machine = this.machine(member);
    const process = this.#processes.get(member);
    this.#end(machine, by);
    machine.loseDatabase(by, process?.databaseMark());
    this.clock.after(0, () => {
      machine.crashDisk(by);
      this.#abandon(machine, process);
      done();
    });
  }

  /** Lets a crashed process close its real files, and then deletes those that the machine no longer uses. */
  #abandon(machine: SimulatedMachine, process: Process | undefined): void {
    machine.databaseDisk.abandon();
    process?.abandon().then(
      () => machine.sweep(),
      () => {}, // errors of a crashed process are irrelevant
    );
  }

  /** Ends the machine's process and disconnects it. Connections to it are refused, unless it has lost power. */
  #end(machine: SimulatedMachine, by: "process" | "power" = "process"): void {
    machine.life?.end();
    machine.life = undefined;
    this.network.leave(this.#aliases.get(machine.member) ?? machine.member, { isRefusing: by === "process" });
    this.#aliases.delete(machine.member);
    this.#processes.delete(machine.member);
  }
}
