import { join } from "node:path";
import { registerInterceptors } from "@quorate/api/grpc";
import { type CallOptions, FakeStream, FakeUnary, lend } from "@quorate/api/test/fake-call";
import {
  type Clock,
  type MemberId,
  type PeerNetwork,
  silentLogger,
  silentMeter,
  type Logger,
  type Tracer,
} from "@quorate/common";
import { type CoreObserver, noopObserver } from "@quorate/core/contract";
import type { MemberRecord } from "@quorate/datadir";
import type { CreateBackup } from "@quorate/features/backup";
import { type MemberWorld, type NetworkFaults, SimulatedCluster, type SimulatedProcess } from "@quorate/testkit";
import { GrpcServices, type ServerStreamHandler, type StreamHandler, type UnaryHandler } from "@quorate/transport";
import type { Member } from "../../src/member/member.js";
import { openMember, type MemberOptions } from "../../src/lifecycle/start/open-member.js";
import type { InitialMember } from "../../src/member/member-options.js";
import { clusterId, defaultOptions } from "./harness.js";
import { type MethodResponse, responseOf, encodeRequest, pathOf } from "./method-codec.js";
import type { PlainMessage } from "./plain.js";
import { plainPasswords } from "./plain-passwords.js";

export type ClusterHarnessOptions = Readonly<{
  seed?: number;
  /** Founding members; their ids count from 1. */
  members?: number;
  network?: NetworkFaults;
  /** For all members, or what makes one member different. */
  options?: Partial<MemberOptions> | ((member: MemberId) => Partial<MemberOptions>);
  logger?: (member: MemberId) => Logger;
  observe?: (member: MemberId) => Partial<CoreObserver>;
  tracer?: (member: MemberId) => Tracer;
  verboseTracer?: ((member: MemberId) => Tracer) | undefined;
  backup?: (world: MemberWorld) => CreateBackup | undefined;
  ports?: (world: MemberWorld) => Partial<Parameters<typeof openMember>[1]>;
  /** True for a member that was expected to stop itself. */
  onFatal?: (member: MemberId, error: Error) => boolean;
}>;

/** The process of one member. */
export type ServerProcess = SimulatedProcess & {
  readonly member: Member;
  readonly services: GrpcServices;
  readonly clock: Clock;
};

const restartForRepair = new Error("the member restarts itself");
const urlsOf = (member: MemberId, port: number): string[] => [`http://10.0.0.${member}:${port}`];
const initialMember = (id: MemberId): InitialMember => ({ id, name: `m${id}`, peerURLs: urlsOf(id, 2380) });

/** A cluster of whole members in one test. What it is, `SimulatedCluster` says; here are the calls that clients make. */
export class ClusterHarness {
  readonly cluster: SimulatedCluster<ServerProcess>;
  readonly founders: readonly MemberId[];
  /** The network of each member's latest process, for tests that intercept its calls. */
  readonly networks = new Map<MemberId, PeerNetwork>();
  readonly startFailures = new Map<MemberId, unknown>();
  /** The members that would close the connections of their clients. */
  readonly diverting = new Set<MemberId>();
  readonly #given: ClusterHarnessOptions;
  /** Members that came later, and who was there when they did. */
  readonly #joiners = new Map<MemberId, readonly MemberRecord[]>();

  constructor(given: ClusterHarnessOptions = {}) {
    this.#given = given;
    this.founders = Array.from({ length: given.members ?? 3 }, (_, at) => BigInt(at + 1) as MemberId);
    this.cluster = new SimulatedCluster({
      seed: given.seed ?? 1,
      network: given.network,
      onFatal: (member, error) => {
        if (error !== restartForRepair) return given.onFatal?.(member, error) ?? false;
        this.cluster.clock.after(200, () => this.launch(member));
        return true;
      },
      createMember: (world) => this.#open(world),
    });
    for (const member of this.founders) this.cluster.add(member).disk.makeDirectory("/wal");
  }

  /** A cluster whose members all serve. */
  static async started(given: ClusterHarnessOptions = {}): Promise<ClusterHarness> {
    const harness = new ClusterHarness(given);
    await harness.start(...harness.founders);
    return harness;
  }

  /** Starts members, all of the founders when none is named, and waits until they serve. */
  async start(...members: readonly MemberId[]): Promise<void> {
    await this.cluster.finished(Promise.all(members.map((member) => this.cluster.start(member))));
    await this.cluster.finished(Promise.all(members.map((member) => this.member(member).ready)));
  }

  /** Starts a member without waiting. If that fails, `startFailures` says why. */
  launch(member: MemberId): void {
    this.cluster.start(member).catch((error: unknown) => this.startFailures.set(member, error));
  }

  /** Adds a member to the cluster, through the one named, and starts it. @returns its id when it serves. */
  async join(through: MemberId, options: { isLearner?: boolean } = {}): Promise<MemberId> {
    const number = this.founders.length + this.#joiners.size + 1;
    const peerURLs = [`http://10.0.0.${number}:2380`];
    await this.must(through, "Cluster/MemberAdd", { peerURLs, isLearner: options.isLearner ?? false });
    const known = this.member(through).state.membership.list();
    const added = known.find((member) => member.peerURLs[0] === peerURLs[0]);
    if (added === undefined) throw new Error("the member that was added is not in the list");
    this.prepareJoiner(added.id, known);
    await this.start(added.id);
    return added.id;
  }

  /** Makes the machine of a member that was added, or changes whom it knows at its next start. */
  prepareJoiner(id: MemberId, known: readonly MemberRecord[]): void {
    if (!this.#joiners.has(id)) this.cluster.add(id).disk.makeDirectory("/wal");
    this.#joiners.set(id, known);
  }

  member(id: MemberId): Member {
    return this.cluster.get(id).member;
  }

  /** The leader in the highest term that a running member leads in, or undefined. */
  get leader(): MemberId | undefined {
    const leaders = this.cluster.running
      .map((id) => ({ id, ...this.member(id).core.raftStatus() }))
      .filter(({ isLeader }) => isLeader);
    return leaders.sort((a, b) => b.term - a.term)[0]?.id;
  }

  /** Waits until some running member leads. */
  async led(): Promise<MemberId> {
    await this.cluster.until(() => this.leader !== undefined);
    return this.leader as MemberId;
  }

  /** Waits until all running members have applied the same entry. */
  async level(): Promise<void> {
    await this.cluster.until(() => {
      const applied = this.cluster.running.map((id) => this.member(id).state.mvcc.applied.index);
      return new Set(applied).size <= 1;
    });
  }

  /** Begins a unary call of a method like "KV/Put" at a member. */
  begin(at: MemberId, method: string, request: PlainMessage | Uint8Array, options: CallOptions = {}): FakeUnary {
    const path = pathOf(method);
    const call = new FakeUnary(path, options);
    const message = request instanceof Uint8Array ? request : encodeRequest(method, request);
    this.cluster.enter(at, ({ services, member: { api }, clock }) => {
      const startMs = clock.monotonicMs();
      call.onEnded = (code) => api.recorder.onCallEnded(call, code, startMs, clock.monotonicMs());
      const rejection = services.runInterceptors(call);
      if (rejection !== undefined) call.fail(rejection);
      else lend(message, (lent) => (this.#handlerOf(services, path) as UnaryHandler)(call, lent));
    });
    return call;
  }

  /** Makes a unary call and waits for its end. */
  async ask(at: MemberId, method: string, request: PlainMessage, options: CallOptions = {}): Promise<MethodResponse> {
    const call = this.begin(at, method, request, options);
    await this.cluster.until(() => call.isOver);
    return responseOf(method, call);
  }

  /** The answer of a call that has to succeed. */
  async must(at: MemberId, method: string, request: PlainMessage, options: CallOptions = {}): Promise<PlainMessage> {
    const response = await this.ask(at, method, request, options);
    if ("error" in response) throw new Error(`${method} failed: ${response.error.message}`);
    return response.ok;
  }

  /** Begins a call that streams. @param message the request of a call that streams only its answers. */
  stream(at: MemberId, path: string, message?: Uint8Array, options: CallOptions = {}): FakeStream {
    const call = new FakeStream(path, message === undefined ? "bidi" : "server-stream", options);
    const { services } = this.cluster.get(at);
    const rejection = services.runInterceptors(call);
    if (rejection !== undefined) {
      call.fail(rejection);
      return call;
    }
    const handler = this.#handlerOf(services, path);
    if (message === undefined) (handler as StreamHandler)(call);
    else lend(message, (lent) => (handler as ServerStreamHandler)(call, lent));
    return call;
  }

  dispose(): Promise<void> {
    return this.cluster.dispose();
  }

  async #open(world: MemberWorld): Promise<ServerProcess> {
    const { member: id, network, directory } = world;
    const { options = {}, logger, observe, tracer, verboseTracer } = this.#given;
    const initialMembers = this.founders.map(initialMember);
    const known = this.#joiners.get(id);
    this.networks.set(id, network);
    this.diverting.delete(id);
    network.setPeers(initialMembers.filter((peer) => peer.id !== id).map((peer) => ({ member: peer.id, urls: [] })));
    const member = await openMember(
      {
        ...defaultOptions,
        name: `m${id}`,
        identity: { member: id, cluster: clusterId },
        initialMembers,
        clientURLs: urlsOf(id, 2379),
        ...(known === undefined ? {} : { initialMembers: [], isJoining: true, knownMembers: known }),
        ...(typeof options === "function" ? options(id) : options),
        databasePath: join(directory, "db"),
      },
      {
        ...world,
        restart: () => world.fatal(restartForRepair),
        divertClients: (isDiverted) => void (isDiverted ? this.diverting.add(id) : this.diverting.delete(id)),
        passwords: plainPasswords,
        logger: logger?.(id) ?? silentLogger,
        meter: silentMeter,
        observe: { ...noopObserver, ...observe?.(id) },
        tracer: tracer?.(id),
        verboseTracer: verboseTracer?.(id),
        createBackup: this.#given.backup?.(world),
        ...this.#given.ports?.(world),
      },
    );
    const services = new GrpcServices({ borrowsMessages: true });
    registerInterceptors(services, member.api, () => {});
    member.register(services);
    const { mvcc } = member.state;
    return {
      member,
      services,
      clock: world.clock,
      databaseMark: () => ({ flushed: mvcc.flushed.index, durable: mvcc.durable.index }),
      abandon: () => mvcc.close(),
      stop: async () => {
        await member.transferLeadership();
        member.endStreams();
        await member.stop();
      },
    };
  }

  #handlerOf(services: GrpcServices, path: string): UnaryHandler | ServerStreamHandler | StreamHandler {
    const route = services.find(path);
    if (!("handler" in route)) throw new Error(`no such method: ${path}`);
    return route.handler;
  }
}
