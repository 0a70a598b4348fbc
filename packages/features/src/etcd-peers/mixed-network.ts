import {
  AssertionError,
  type MemberId,
  type MessageUrgency,
  type PeerAddress,
  PeerError,
  type PeerReceiver,
  type PeerStatus,
  type SnapshotSource,
} from "@quorate/common";
import { RaftpbMessage, RaftpbMessageType } from "@quorate/proto";
import type { MemberState } from "@quorate/state-machine";
import {
  type GrpcPeerNetwork,
  type GrpcServices,
  loadRafthttp,
  type PeerNetworkOptions,
  type PeerNetworkPorts,
  type Rafthttp,
  type RafthttpOwner,
} from "@quorate/transport";
import type { PeerNetworkStats } from "@quorate/transport/internal";
import type { EtcdPages } from "./etcd-pages.js";
import { appendExpander } from "./append-stream.js";
import type { RequestTranslator, Route, SnapshotTranslator } from "./etcd-peers.js";
import { installHandlers } from "./install-handlers.js";
import { RaftExchange } from "./raft-exchange.js";
import type { MigratingMember, MigrationConfig } from "./migrating-member.js";

/** Requests about leases, promotions and hashes have a few bytes. */
const routeBodyBytesMax = 65_536;

/** A migrating member's state and settings, with its native (Quorate) peer network and that network's options. */
export type MixedNetworkDependencies = Readonly<{
  nativeNetwork: GrpcPeerNetwork;
  options: PeerNetworkOptions;
  state: MemberState;
  config: MigrationConfig;
}>;

/**
 * Loads the transport for etcd's peer protocol (rafthttp). @returns a factory for the network of a migrating member.
 */
export async function loadMixedNetwork(): Promise<
  (parts: MixedNetworkDependencies, ports: PeerNetworkPorts) => MixedNetwork
> {
  const RafthttpClass = await loadRafthttp();
  return (parts, ports) => new MixedNetwork(parts, RafthttpClass, ports);
}

/**
 * The peer network of a member during a migration, in which Quorate members replace those of a running etcd cluster. It
 * speaks etcd's protocol with each peer that runs etcd and Quorate's with the others. When the migration is finished,
 * only Quorate's is left.
 */
export class MixedNetwork implements Required<GrpcPeerNetwork>, EtcdPages {
  /** Carries Raft messages to etcd peers one by one, bypassing the message batches of Quorate's protocol. */
  readonly direct: RaftExchange;
  readonly #dependencies: MixedNetworkDependencies;
  readonly #ports: PeerNetworkPorts;
  readonly #nativeNetwork: GrpcPeerNetwork;
  readonly #rafthttp: Rafthttp;
  readonly #closing = new AbortController();
  readonly #routes = new Map<string, Route>();
  readonly #requestTranslators = new Map<number, RequestTranslator>();
  #snapshots: SnapshotTranslator | undefined;
  #receiver: PeerReceiver | undefined;
  #peers: readonly PeerAddress[] = [];
  /** The member has caught up and is ready to serve clients. */
  #isReady = false;

  constructor(dependencies: MixedNetworkDependencies, RafthttpClass: typeof Rafthttp, ports: PeerNetworkPorts) {
    const { nativeNetwork, options, state, config } = dependencies;
    this.#dependencies = dependencies;
    this.#ports = ports;
    this.#nativeNetwork = nativeNetwork;
    const peerUrls = config.bootstrap.advertisedPeerUrls.map(({ text }) => text);
    this.#rafthttp = new RafthttpClass({ ...options, peerUrls }, this.#owner(), ports);
    this.direct = new RaftExchange({ state, rafthttp: this.#rafthttp }, ports);
    // The network is switched later, because the entry that finishes the migration is still being applied.
    state.compatibility.onFinish(() => ports.clock.after(0, () => this.#finish()));
  }

  /** The member has started: adds the routes and translators that need it. */
  open(member: MigratingMember): void {
    const rafthttp = this.#rafthttp;
    member.ready.then(
      () => {
        this.#isReady = true;
      },
      () => {}, // A failed start is reported elsewhere.
    );
    installHandlers({
      member,
      config: this.#dependencies.config,
      ports: this.#ports,
      receiver: this.#receiver as PeerReceiver,
      signal: this.#closing.signal,
      kindOf: (id) => rafthttp.programOf(id)?.kind,
      versionOf: (id) => rafthttp.status(id)?.etcdVersion,
      route: (path, route) => void this.#routes.set(path, route),
      call: (to, request) => rafthttp.request(to, request),
      translateRequest: (kind, translator) => void this.#requestTranslators.set(kind, translator),
      translateSnapshots: (translator) => {
        this.#snapshots = translator;
      },
      uploadSnapshot: (to, message, file) => rafthttp.upload(to, RaftpbMessage.encode(message), file),
    });
  }

  get isOpen(): boolean {
    return !this.#closing.signal.aborted;
  }

  /**
   * The version that this member advertises to etcd. A version above the cluster's would let etcd raise the cluster
   * version, and a lower one makes etcd 3.5 lower it. A member that replays its log passes through former versions, so
   * it follows its peers.
   */
  advertisedEtcdVersion(): string {
    const { state, options } = this.#dependencies;
    const ownVersion = state.compatibility.advertisedVersion;
    const peerVersions = this.#peers.map(({ member }) => this.#rafthttp.programOf(member)?.clusterVersion ?? "");
    const minors = peerVersions.map(minorOf).filter((minor) => minor >= 4);
    if (ownVersion !== undefined && (this.#isReady || minors.length > 0)) minors.push(minorOf(ownVersion));
    return minors.length === 0 ? options.version.server : `3.${Math.max(...minors)}.0`;
  }

  serve(request: Request, body: ReadableStream<Uint8Array> | undefined): Promise<Response> | undefined {
    const { method, headers, signal } = request;
    const path = new URL(request.url).pathname;
    const call = { method, path, headers, body };
    if (path === "/raft" || path.startsWith("/raft/")) return this.#rafthttp.routes.serve(call);
    const route = this.#routes.get(path) ?? this.#routes.get(path.slice(0, path.lastIndexOf("/") + 1));
    if (route === undefined) return undefined;
    return this.#rafthttp.routes.withBody(call, routeBodyBytesMax, (completeBody) =>
      route({ ...call, body: completeBody, signal }),
    );
  }

  setPeers(peers: readonly PeerAddress[]): void {
    this.#peers = peers;
    this.#rafthttp.setPeers(peers);
    this.#connectNativePeers();
  }

  send(to: MemberId, parts: readonly Uint8Array[], urgency?: MessageUrgency): boolean {
    return this.#nativeNetwork.send(to, parts, urgency);
  }

  sendSeparately(to: MemberId, parts: readonly Uint8Array[]): boolean {
    return this.#nativeNetwork.sendSeparately(to, parts);
  }

  sendSnapshot(to: MemberId, snapshot: SnapshotSource, done: (isDelivered: boolean) => void): void {
    if (!this.direct.carries(to)) return this.#nativeNetwork.sendSnapshot(to, snapshot, done);
    const send = async (): Promise<boolean> => {
      try {
        await this.#snapshotTranslator().send(to, snapshot);
        return true;
      } catch (error) {
        if (error instanceof AssertionError) throw error;
        const fields = { "remote-peer-id": to.toString(16), error: (error as Error).message };
        if (this.isOpen) this.#ports.logger.warn("failed to send a snapshot to etcd", fields);
        return false;
      } finally {
        snapshot.close();
      }
    };
    void send().then(done);
  }

  /** Sends a request to a peer and returns its response. For an etcd peer, both are translated. */
  async ask(to: MemberId, request: Uint8Array, options: { timeoutMs: number }): Promise<Uint8Array> {
    if (this.#nativeNetwork.status(to) !== undefined || !this.direct.carries(to))
      return this.#nativeNetwork.ask(to, request, options);
    try {
      const translate = this.#requestTranslators.get(request[0] ?? 0);
      if (translate === undefined) throw new Error("etcd has no such request");
      return await translate(to, request.subarray(1), options);
    } catch (error) {
      if (error instanceof PeerError || error instanceof AssertionError) throw error;
      throw new PeerError({ code: "peer/refused", member: to, reason: (error as Error).message });
    }
  }

  receive(receiver: PeerReceiver): void {
    this.#receiver = receiver;
    this.#nativeNetwork.receive(receiver);
  }

  status(member: MemberId): PeerStatus | undefined {
    return this.#nativeNetwork.status(member) ?? this.#rafthttp.status(member);
  }

  /** Reports that the connection to a peer may be dead. This concerns only Quorate peers. */
  suspect(member: MemberId): void {
    this.#nativeNetwork.suspect(member);
  }

  /** Whether a silent Quorate peer responds to a few bytes on a new connection. */
  async passesSmallPackets(member: MemberId, timeoutMs: number): Promise<boolean> {
    return this.#nativeNetwork.passesSmallPackets(member, timeoutMs);
  }

  register(services: GrpcServices): void {
    this.#nativeNetwork.register(services);
  }

  flush(): void {
    this.#nativeNetwork.flush();
  }

  stats(): PeerNetworkStats {
    const up = this.#peers.filter(({ member }) => this.status(member)?.isConnected === true);
    return { ...this.#nativeNetwork.stats(), links: this.#peers.length, linksUp: up.length };
  }

  stop(): Promise<void> {
    this.#closing.abort();
    this.#rafthttp.stop();
    return this.#nativeNetwork.stop();
  }

  #finish(): void {
    if (!this.isOpen) return;
    this.#closing.abort();
    this.#rafthttp.stop();
    this.#connectNativePeers();
  }

  #connectNativePeers(): void {
    const isQuoratePeer = ({ member }: PeerAddress): boolean => this.#rafthttp.programOf(member)?.kind === "quorate";
    this.#nativeNetwork.setPeers(this.isOpen ? this.#peers.filter(isQuoratePeer) : this.#peers);
  }

  #snapshotTranslator(): SnapshotTranslator {
    if (this.#snapshots === undefined) throw new Error("the member is starting");
    return this.#snapshots;
  }

  /** The callbacks through which the rafthttp transport reaches this member. A peer's program is etcd or Quorate. */
  #owner(): RafthttpOwner {
    const { options, state } = this.#dependencies;
    return {
      version: () => this.advertisedEtcdVersion(),
      isRemoved: (member) => options.isRemoved?.(member) === true,
      wasRemoved: (by) => options.onRemoved?.(by),
      hasNativeLink: (member) => this.#nativeNetwork.status(member)?.isConnected === true,
      programFound: (member, program) => {
        this.#connectNativePeers();
        state.compatibility.recordPeer(
          member,
          program.kind === "etcd" ? { ...program, kind: "etcd" } : { kind: "quorate" },
        );
      },
      message: (from, message, source) => this.direct.receive(from, message, source),
      appendExpander: (from) => appendExpander({ from, to: state.member }),
      snapshot: (from, bytes) => {
        const message = RaftpbMessage.decode(bytes);
        if (message.type !== RaftpbMessageType.MsgSnap) throw new Error("wrong raft message type");
        if (message.from !== from || message.to !== state.member) throw new Error("wrong sender or receiver");
        return (file) => this.#snapshotTranslator().receive(from, message, file);
      },
      linkLost: (member) => this.#receiver?.linkLost(member),
    };
  }
}

function minorOf(version: string): number {
  return Number(/^3\.(\d{1,2})\.\d/.exec(version)?.[1]);
}
