import { MemberRemoveRequest, PutRequest, RangeRequest, RangeResponse, RepairRequest } from "@quorate/proto";
import type { SimulatedMachine } from "@quorate/testkit";
import { SimFailure } from "../sim-failure.js";
import { beginCluster, type ClusterOptions } from "./beginnings.js";
import { copyFiles, diskFaults, preciousValue } from "./disk-faults.js";
import { GoClient } from "./go-client.js";
import type { Host, Hosts } from "./hosts.js";

const laterFaults = ["lost-database-writes", "lost-writes", "unmounted-volume", "requested-repair"] as const;

export type Fault = keyof typeof diskFaults | (typeof laterFaults)[number];
export const faults: readonly Fault[] = [...(Object.keys(diskFaults) as Fault[]), ...laterFaults];

/** After these the member needs a new ID, and perhaps a snapshot. All others only need a database. */
export const logFaults: readonly Fault[] = [
  "empty-disk",
  "missing-log",
  "corrupt-log",
  "lost-writes",
  "unmounted-volume",
];
const precious = Buffer.from("precious");
/** More than a database here, but less than the reserve that a copy must leave. */
const nearlyFullBytes = 1_048_576;

export type Episode = Readonly<{
  host: Host;
  fault: Fault;
  /** The host loses its power at this file operation of its recovery. */
  powerLossAt?: number | undefined;
  /** Another host whose disk is nearly full, as is that of `host`. */
  nearlyFull?: Host | undefined;
}>;

/** Damages one host after the other under a client, and checks that each recovers without an operator. */
export class Episodes implements AsyncDisposable {
  readonly hosts: Hosts;
  readonly client: GoClient;

  private constructor(hosts: Hosts) {
    this.hosts = hosts;
    this.client = new GoClient(hosts);
  }

  static async begin(options: ClusterOptions): Promise<Episodes> {
    const episodes = new Episodes(await beginCluster(options));
    await episodes.put(precious, Buffer.from(preciousValue));
    for (let at = 0; at < 30; at++) await episodes.put(Buffer.from(`key-${at}`), Buffer.from(`${at ** 7}`.repeat(30)));
    return episodes;
  }

  async put(key: Uint8Array, value: Uint8Array): Promise<void> {
    await this.must(this.hosts.all[0] as Host, "/etcdserverpb.KV/Put", PutRequest.encode({ key, value }));
  }

  async remove(at: Host, member: bigint): Promise<void> {
    await this.hosts.advance(3000); // The member may have been the leader.
    await this.must(at, "/etcdserverpb.Cluster/MemberRemove", MemberRemoveRequest.encode({ ID: member }));
  }

  /** @returns whether the power was lost. @throws SimFailure. */
  async run({ host, fault, powerLossAt, nearlyFull }: Episode): Promise<boolean> {
    const { hosts } = this;
    const { cluster } = hosts.world;
    const [formerId, powerLosses] = [host.id, hosts.powerLosses];
    await this.#inject(host, fault);
    for (const full of nearlyFull === undefined ? [] : [host, nearlyFull]) full.freeBytes = nearlyFullBytes;
    if (powerLossAt !== undefined) cluster.crashAtOperation(host.machine, powerLossAt);
    if (fault === "requested-repair") await this.#requestRepair(host);
    else hosts.start(host);
    await this.untilHealthy(host);
    cluster.machine(host.machine).disk.losePowerAt(Number.POSITIVE_INFINITY);
    for (const each of hosts.all) each.freeBytes = undefined;

    // A log that has lost only entries which no leader remembers to have sent cannot be told from an intact one.
    if (fault !== "lost-writes" && logFaults.includes(fault) === (host.id === formerId)) {
      throw new SimFailure("an ID lasts as long as its log", `${formerId} is ${host.id} after ${fault}`);
    }
    await this.checkCluster();
    return hosts.powerLosses > powerLosses;
  }

  /**
   * The host loses its log while the only other copies of a write are down, and starts without `--join` under its first
   * ID: empty, or restored again. Its vote would elect a member that lacks the write.
   */
  async loseDecidingLog(host: Host, { startsFirst }: Readonly<{ startsFirst: boolean }>): Promise<void> {
    const { hosts, client } = this;
    const { cluster } = hosts.world;
    const others = hosts.all.filter((other) => other !== host);
    const [lagging, current] = [others.slice(0, others.length / 2), others.slice(others.length / 2)];
    for (const other of lagging) await this.stop(other);
    await this.clientRounds(3);
    client.expectsOutage = true;
    for (const { machine } of [host, ...current]) hosts.world.crash(machine, "process");
    cluster.wipe(host.machine);
    host.restore?.(cluster.machine(host.machine));
    Object.assign(host, { hasJoinFlag: false, mayRefuse: true });
    for (const each of startsFirst ? [host, ...lagging] : [...lagging, host]) {
      hosts.start(each);
      await hosts.advance(1000);
    }
    await hosts.advance(6000);
    if (cluster.find(host.machine) !== undefined) {
      throw new SimFailure("an ID lasts as long as its log", `${host.machine} runs with a new log`);
    }
    Object.assign(host, { hasJoinFlag: true, mayRefuse: false });
    for (const each of [host, ...current]) hosts.start(each);
    await this.untilHealthy(host);
    client.expectsOutage = false;
    await this.checkCluster();
  }

  async stop(host: Host): Promise<void> {
    const { world } = this.hosts;
    await world.cluster.finished(world.cluster.stop(host.machine));
    world.connectionsLost(host.machine);
  }

  /** Changes the files of a host while it is stopped, and waits until it serves again. */
  async restart(host: Host, change: (machine: SimulatedMachine) => void): Promise<void> {
    await this.stop(host);
    change(this.hosts.world.cluster.machine(host.machine));
    this.hosts.start(host);
    await this.hosts.until(`${host.machine} serves`, () => this.hosts.serving(host) !== undefined);
  }

  /** Waits until the host serves and has passed a scrub. */
  async untilHealthy(host: Host): Promise<void> {
    const { hosts } = this;
    for (let scrubs = 0; scrubs < 10; scrubs++) {
      await hosts.until(`${host.machine} serves`, () => hosts.serving(host) !== undefined);
      const [process, from] = [hosts.serving(host), hosts.lines.length];
      const hasPassed = (): boolean => hosts.lines.slice(from).some((line) => line.message === "finished scrub");
      const end = await hosts.world.cluster.finished(hosts.call(host, "/quoratepb.Insight/Scrub", new Uint8Array(0)));
      if ("message" in end) await hosts.until("the scrub ends", () => hosts.serving(host) !== process || hasPassed());
      if (hosts.serving(host) === process && hasPassed()) return;
    }
    throw new SimFailure("a start ends", `${host.machine} keeps restarting`);
  }

  /** All hosts vote, and have the same data. */
  async checkCluster(): Promise<void> {
    const { hosts } = this;
    await this.clientRounds(2);
    const members = hosts.members().map(({ id, isLearner }) => (isLearner ? `learner ${id}` : `${id}`));
    const ids = hosts.all.map(({ id }) => `${id}`);
    if (members.sort().join() !== ids.sort().join()) throw new SimFailure("all hosts vote", `${members}, not ${ids}`);
    await this.checkData();
  }

  async checkData(): Promise<void> {
    const { hosts } = this;
    const revision = BigInt(hosts.world.truth.revision);
    const request = RangeRequest.encode({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0), revision });
    const contents = new Set<string>();
    for (const host of hosts.all) {
      const { kvs } = RangeResponse.decode(await this.must(host, "/etcdserverpb.KV/Range", request));
      contents.add(Buffer.from(RangeResponse.encode({ kvs })).toString("latin1"));
    }
    const isIntact = contents.size === 1 && [...contents].join().includes(preciousValue);
    if (!isIntact) throw new SimFailure("equal state", `the members differ at revision ${revision}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.client.stop();
    return this.hosts[Symbol.asyncDispose]();
  }

  async #inject(host: Host, fault: Fault): Promise<void> {
    if (fault === "requested-repair") return;
    const machine = this.hosts.world.cluster.machine(host.machine);
    await this.stop(host);
    if (fault === "lost-database-writes" || fault === "lost-writes" || fault === "unmounted-volume") {
      const restore = copyFiles(machine);
      if (fault === "unmounted-volume") machine.wipe();
      this.hosts.start(host);
      await this.untilHealthy(host);
      await this.clientRounds(12);
      await this.stop(host);
      restore(fault === "lost-database-writes" ? "database" : "all");
    } else diskFaults[fault](machine);
    // No protocol survives the loss of a write that only this host and one other have.
    await this.clientRounds(2);
  }

  async #requestRepair(host: Host): Promise<void> {
    const process = this.hosts.serving(host);
    const { powerLosses } = this.hosts;
    const request = RepairRequest.encode({ memberId: host.id });
    const end = await this.hosts.world.cluster.finished(this.hosts.call(host, "/quoratepb.Insight/Repair", request));
    // The power may fail while the member writes the request down.
    const hasPower = this.hosts.powerLosses === powerLosses;
    if ("status" in end && hasPower) throw new SimFailure("a repair is accepted", end.status.message);
    await this.hosts.until("the member restarts", () => this.hosts.serving(host) !== process);
  }

  /** Waits until the client has written and read so often. */
  clientRounds(count: number): Promise<void> {
    const wanted = this.client.rounds + count;
    return this.hosts.until("the client makes progress", () => this.client.rounds >= wanted);
  }

  /** @returns the response. @throws SimFailure. */
  async must(host: Host, path: string, request: Uint8Array): Promise<Uint8Array> {
    const end = await this.hosts.world.cluster.finished(this.hosts.call(host, path, request));
    if ("message" in end) return end.message;
    throw new SimFailure("a healthy member serves", `${path} at ${host.machine}: ${JSON.stringify(end)}`);
  }
}
