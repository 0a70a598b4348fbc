import {
  checkBytes,
  checkType,
  type Clock,
  type ClusterId,
  type Logger,
  type MemberId,
  type MessageUrgency,
  type Meter,
  type PeerAddress,
  PeerError,
  type PeerNetwork,
  type PeerReceiver,
  type PeerStatus,
  type Random,
  type SnapshotSource,
  type Timer,
} from "@quorate/common";
import { checkArray, formatId } from "@quorate/common/internal";
import type { CallChannel } from "../calls/call-channel.js";
import type { GrpcServices } from "../grpc/registry.js";
import { checkLimits } from "../limits.js";
import { checkParts, lengthOf } from "../grpc/message-writer.js";
import { readFrames } from "./batch.js";
import { commonCapabilities } from "./capability-header.js";
import { callHeaders, type PeerIdentity, type RejectionReason } from "./handshake.js";
import { type ChannelChoice, peerMethods } from "./channel-stream.js";
import { sharedStreamClient, callPeer, type StreamClient } from "./peer-calls.js";
import { defaultPeerLimits, type PeerLimits } from "./peer-limits.js";
import { openPeerClient, type PeerTls } from "./peer-client.js";
import { type LinkHost, PeerLink } from "./peer-link.js";
import { PeerMetrics } from "./peer-metrics.js";
import { PeerService } from "./peer-service.js";
import type { ServiceHost } from "./service-host.js";
import { logRejectedByPeer } from "./rejection-log.js";
import { SnapshotSender } from "./snapshot-sender.js";
import { FlushScheduler } from "../flush-scheduler.js";

/** This member's identity, and the settings for connections to its peers. */
export type PeerNetworkOptions = Readonly<{
  self: MemberId;
  cluster: ClusterId;
  /** Like `3.7.1`: of this server, and of the oldest one that it can be in a cluster with. */
  version: Readonly<{ server: string; minCluster: string }>;
  /** The TLS settings for `https` peers. The default is Node's trusted CAs and no client certificate. */
  tls?: PeerTls | undefined;
  limits?: Partial<PeerLimits> | undefined;
  /** Whether a member has been removed from the cluster. Its calls are rejected with that reason. */
  isRemoved?: ((member: MemberId) => boolean) | undefined;
  /** A peer says that this member was removed from the cluster. May come more than once. */
  onRemoved?: ((by: MemberId) => void) | undefined;
}>;

/** The injected dependencies of a peer network. */
export type PeerNetworkPorts = Readonly<{ clock: Clock; random: Random; logger: Logger; meter: Meter }>;

/** The current number of links, and the bytes queued for them. A link is the outgoing connections to one peer. */
export type PeerNetworkStats = Readonly<{ links: number; linksUp: number; queuedBytes: number }>;

/** The gRPC implementation of the `PeerNetwork` port. */
export interface GrpcPeerNetwork extends PeerNetwork {
  /** Registers the peer protocol's methods with the services of the peer listeners. Call it before they listen. */
  register(services: GrpcServices): void;
  /** Sends the queued messages now, instead of at the end of this event loop iteration. */
  flush(): void;
  stats(): PeerNetworkStats;
  /** Closes all links. Nothing is received or reported afterwards. */
  stop(): Promise<void>;
}

/** Creates the peer network of a member. It opens no connection before `setPeers`. */
export function createPeerNetwork(options: PeerNetworkOptions, ports: PeerNetworkPorts): GrpcPeerNetwork {
  checkType(options?.self, "options.self", "bigint");
  checkType(options.cluster, "options.cluster", "bigint");
  checkType(options.version?.server, "options.version.server", "string");
  checkType(options.version.minCluster, "options.version.minCluster", "string");
  checkLimits(options.limits ?? {}, defaultPeerLimits);
  checkType(ports, "ports (such as systemPorts())", "object");
  return new Network(options, ports);
}

class Network implements GrpcPeerNetwork, LinkHost, ServiceHost {
  readonly identity: PeerIdentity;
  readonly limits: PeerLimits;
  readonly metrics: PeerMetrics;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  private readonly options: PeerNetworkOptions;
  private readonly service: PeerService;
  private readonly links = new Map<MemberId, PeerLink>();
  /** For each peer that refuses connections, a timer that cuts its link's backoff short. */
  private readonly redials = new Map<MemberId, Timer>();
  /** The outgoing snapshot transfers in progress. */
  private readonly senders = new Set<SnapshotSender>();
  private readonly flushScheduler = new FlushScheduler();
  private currentReceiver: PeerReceiver | undefined;
  private isStopped = false;

  constructor(options: PeerNetworkOptions, ports: PeerNetworkPorts) {
    this.options = options;
    this.identity = { self: options.self, cluster: options.cluster, version: options.version };
    this.limits = { ...defaultPeerLimits, ...options.limits };
    this.clock = ports.clock;
    this.random = ports.random;
    this.logger = ports.logger;
    this.metrics = new PeerMetrics(ports.meter);
    this.service = new PeerService(this);
  }

  register(services: GrpcServices): void {
    this.service.register(services);
  }

  open(url: string, onRejected?: () => void): CallChannel {
    return openPeerClient(url, { tls: this.options.tls, limits: this.limits, onRejected }, this);
  }

  setPeers(peers: readonly PeerAddress[]): void {
    checkArray(peers, "peers");
    for (const { member, urls } of peers) {
      checkType(member, "the member of a peer", "bigint");
      checkArray(urls, "the urls of a peer");
    }
    if (this.isStopped) return;
    const others = peers.filter(({ member }) => member !== this.identity.self);
    const wanted = new Set(others.map((peer) => peer.member));
    const local = { "local-member-id": formatId(this.identity.self) };
    for (const [member, link] of this.links) {
      if (wanted.has(member)) continue;
      this.links.delete(member);
      link.close();
      this.cancelSnapshots(member);
      this.logger.info("removed remote peer", { ...local, "removed-remote-peer-id": formatId(member) });
    }
    for (const { member, urls } of others) {
      const link = this.links.get(member);
      if (link === undefined) {
        this.links.set(member, new PeerLink(member, urls, this));
        this.logger.info("added remote peer", {
          ...local,
          "remote-peer-id": formatId(member),
          "remote-peer-urls": urls,
        });
      } else link.setUrls(urls);
    }
    this.service.dropRemoved();
  }

  send(to: MemberId, parts: readonly Uint8Array[], urgency: MessageUrgency = "ordered"): boolean {
    return this.sendOn(to, parts, urgency);
  }

  sendSeparately(to: MemberId, parts: readonly Uint8Array[]): boolean {
    return this.sendOn(to, parts, "separate");
  }

  private sendOn(to: MemberId, parts: readonly Uint8Array[], urgency: ChannelChoice): boolean {
    checkType(to, "to", "bigint");
    checkParts(parts);
    const length = lengthOf(parts);
    if (this.isStopped || length > this.limits.messageBytesMax) return false;
    const link = this.links.get(to);
    if (link?.isUp === true) return link.send(parts, length, urgency);
    if (this.service.sendOnInbound(to, parts, length, urgency)) return true;
    // Each dropped message counts, as in etcd, whose alert for members that are down uses this counter's rate.
    if (link !== undefined) this.metrics.sendFailures.add(1, { To: formatId(to) });
    return false;
  }

  sendSnapshot(to: MemberId, snapshot: SnapshotSource, done: (isDelivered: boolean) => void): void {
    if (!this.links.has(to) && this.service.reverseChannel(to) === undefined) {
      snapshot.close();
      this.clock.after(0, () => done(false));
      return;
    }
    const openClient = (unanswered: number): StreamClient => this.snapshotClient(to, unanswered);
    const sender = new SnapshotSender({ member: to, headers: this.headers(to), openClient }, snapshot, this);
    this.senders.add(sender);
    void sender.run().then((isDelivered) => {
      this.senders.delete(sender);
      done(isDelivered);
    });
  }

  /**
   * Prefers a new connection for a snapshot. A firewall may pass only established ones, so while attempts get no
   * response, every second one uses an existing connection: that of the link, or the peer's reverse stream, which the
   * peer has opened to receive calls from this member.
   * @param unanswered the number of preceding attempts that got no response.
   */
  private snapshotClient(to: MemberId, unanswered: number): StreamClient {
    const link = this.links.get(to);
    const reverse = this.service.reverseChannel(to);
    const existing = link?.sharedClient() ?? (reverse && sharedStreamClient(reverse));
    if (existing !== undefined && (link?.isUp !== true || unanswered % 2 === 1)) return existing;
    if (link === undefined) throw new PeerError({ code: "peer/unknown", member: to });
    return link.openClient();
  }

  private headers(to: MemberId): ReadonlyMap<string, string> {
    return new Map(callHeaders(this.identity, to, this.receiver()?.origins));
  }

  readonly serve: LinkHost["serve"] = (path, call) => this.service.serveReverse(path, call);

  ask(to: MemberId, query: Uint8Array, { timeoutMs }: { timeoutMs: number }): Promise<Uint8Array> {
    checkType(to, "to", "bigint");
    checkBytes(query, "question");
    const link = this.links.get(to);
    const client = link?.isUp === true ? undefined : this.service.reverseChannel(to);
    if (client !== undefined) {
      const request = { path: peerMethods.ask, metadata: this.headers(to), message: query, timeoutMs };
      return callPeer({ client, member: to }, request);
    }
    if (link !== undefined) return link.ask(query, timeoutMs);
    return Promise.reject(new PeerError({ code: "peer/unknown", member: to }));
  }

  receive(receiver: PeerReceiver): void {
    checkType(receiver, "receiver", "object");
    this.currentReceiver = receiver;
  }

  receiver(): PeerReceiver | undefined {
    return this.isStopped ? undefined : this.currentReceiver;
  }

  status(member: MemberId): PeerStatus | undefined {
    const link = this.links.get(member);
    if (link === undefined) return undefined;
    const capabilities = commonCapabilities([link.capabilities, this.service.capabilitiesOf(member)]);
    return { ...link.status(), inboundSinceMs: this.service.reverseChannel(member)?.sinceMs, capabilities };
  }

  /** Tests whether a silent peer can be reached on a new connection, and if so replaces its link's connections. */
  suspect(member: MemberId): void {
    this.links.get(member)?.suspect();
  }

  /** Whether the peer responds on a new connection that carries only small packets. */
  async passesSmallPackets(member: MemberId, timeoutMs: number): Promise<boolean> {
    return this.links.get(member)?.passesSmallPackets(timeoutMs) ?? false;
  }

  stats(): PeerNetworkStats {
    let [linksUp, queuedBytes] = [0, 0];
    for (const link of this.links.values()) {
      if (link.isUp) linksUp++;
      queuedBytes += link.queuedBytes;
    }
    return { links: this.links.size, linksUp, queuedBytes };
  }

  private cancelSnapshots(member: MemberId | undefined): void {
    for (const sender of this.senders) if (member === undefined || sender.member === member) sender.cancel();
  }

  stop(): Promise<void> {
    this.isStopped = true;
    this.cancelSnapshots(undefined);
    for (const link of this.links.values()) link.close();
    this.links.clear();
    for (const timer of this.redials.values()) timer.cancel();
    this.service.stop();
    return Promise.resolve();
  }

  flushLater(link: PeerLink): void {
    this.flushScheduler.add(link);
  }

  flush(): void {
    this.flushScheduler.flush();
  }

  /** Delivers the messages of a batch that a peer has sent back on this member's link. */
  batch(from: MemberId, bytes: Buffer): void {
    const label = { From: formatId(from) };
    this.metrics.received.add(bytes.length, label);
    const isValid = readFrames(bytes, (message) => this.receiver()?.message(from, message));
    if (!isValid) this.metrics.receiveFailures.add(1, label);
  }

  linkLost(member: MemberId): void {
    this.receiver()?.linkLost(member);
  }

  /** Reports a peer as gone if all its URLs refuse connections and it has no stream to this member. */
  disconnected(member: MemberId): void {
    if (this.links.get(member)?.isRefusing !== true || this.service.hasStreamFrom(member)) return;
    this.receiver()?.connectionRefused?.(member);
    // The peer's host is up, so retries are cheap. They also matter: a peer that restarts without its data learns that
    // it has lost them only from an incoming call.
    this.redials.get(member)?.cancel();
    const redial = (): void => {
      this.redials.delete(member);
      const link = this.links.get(member);
      if (link?.isRefusing === true) link.reconnectSoon();
    };
    this.redials.set(member, this.clock.after(this.limits.reconnectMinMs, redial));
  }

  isRemoved(member: MemberId): boolean {
    return this.options.isRemoved?.(member) === true;
  }

  onInboundStream(member: MemberId): void {
    this.links.get(member)?.reconnectSoon();
  }

  /** Called when a peer has rejected this member's handshake. */
  refused(by: MemberId, rejection: RejectionReason, peerCluster?: string): void {
    const { self, cluster } = this.identity;
    logRejectedByPeer(this.logger, rejection, {
      self: formatId(self),
      cluster: formatId(cluster),
      peer: formatId(by),
      peerCluster,
    });
    if (rejection === "removed" && !this.isStopped) this.options.onRemoved?.(by);
  }
}
