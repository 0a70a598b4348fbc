import { type ClusterId, type MemberId, type PeerAddress, PeerError, type PeerStatus } from "@quorate/common";
import { formatId, withCode } from "@quorate/common/internal";
import type { PeerTls } from "../peers/peer-client.js";
import { defaultPeerLimits, type PeerLimits } from "../peers/peer-limits.js";
import { PeerMetrics } from "../peers/peer-metrics.js";
import type { PeerNetworkPorts } from "../peers/peer-network.js";
import { EtcdLink } from "./etcd-link.js";
import { lengthPrefix } from "./frames.js";
import type { RafthttpRequest, RafthttpResponse } from "./http-client.js";
import { type LinkHost, type PeerProgram, quorateHeader, type RafthttpOwner } from "./link-host.js";
import { RaftRoutes } from "./raft-routes.js";

/**
 * The most links (sets of connections to one peer) for peers that are not in the member list. A further one evicts the
 * oldest.
 */
const unlistedMax = 8;
const warnEveryMs = 5000;

/** The identity of a member, and the settings that it shares with its own peer network. */
export type RafthttpOptions = Readonly<{
  self: MemberId;
  cluster: ClusterId;
  /** This member's peer URLs, to which etcd posts its responses while it does not know this member yet. */
  peerUrls: readonly string[];
  tls?: PeerTls | undefined;
  limits?: Partial<PeerLimits> | undefined;
}>;

/** etcd's peer protocol. It carries messages and snapshots as bytes, and finds out which program each peer runs. */
export class Rafthttp {
  readonly routes: RaftRoutes;
  private readonly host: LinkHost;
  private readonly links = new Map<MemberId, EtcdLink>();
  private readonly unlisted = new Set<MemberId>();
  private isStopped = false;

  constructor(options: RafthttpOptions, owner: RafthttpOwner, { clock, logger, meter }: PeerNetworkPorts) {
    const { self, cluster, tls } = options;
    const metrics = new PeerMetrics(meter);
    const warnedMs = new Map<string, number>();
    // Makes a log function that writes each message at most once in `warnEveryMs`.
    const limited =
      (level: "warn" | "error"): LinkHost["warn"] =>
      (message, fields) => {
        const nowMs = clock.monotonicMs();
        if (nowMs - (warnedMs.get(message) ?? Number.NEGATIVE_INFINITY) < warnEveryMs) return;
        warnedMs.set(message, nowMs);
        logger[level](message, fields);
      };
    const warn = limited("warn");
    this.host = {
      self,
      cluster,
      tls,
      limits: { ...defaultPeerLimits, ...options.limits },
      owner,
      metrics,
      clock,
      logger,
      warn,
      error: limited("error"),
      headers: () => ({
        "x-server-from": formatId(self),
        "x-server-version": owner.version(),
        "x-min-cluster-version": "3.0.0",
        "x-etcd-cluster-id": formatId(cluster),
        "x-peerurls": options.peerUrls.join(","),
        [quorateHeader]: "true",
      }),
      deliver: (from, message, source) => {
        const problem = this.isStopped ? "the member stops" : owner.message(from, message, source);
        // A caller can state any ID, so only those in the member list become metric labels.
        const label = { From: this.links.has(from) && !this.unlisted.has(from) ? formatId(from) : "0" };
        metrics.received.add(message.length, label);
        if (problem === undefined) return undefined;
        metrics.receiveFailures.add(1, label);
        if (source === "stream")
          warn("dropped a Raft message of etcd", { "remote-peer-id": formatId(from), error: problem });
        return problem;
      },
    };
    this.routes = new RaftRoutes(this.host, { get: (id) => this.links.get(id), admit: (id) => this.admit(id) });
  }

  /** Replaces the list of the other members, whichever program they run. */
  setPeers(peers: readonly PeerAddress[]): void {
    if (this.isStopped) return;
    for (const { member, urls } of peers) {
      this.unlisted.delete(member);
      const link = this.links.get(member);
      if (link === undefined) this.links.set(member, new EtcdLink(member, urls, this.host));
      else link.setUrls(urls);
    }
    for (const member of [...this.links.keys()]) {
      const isUnlisted = this.unlisted.has(member) && !this.host.owner.isRemoved(member);
      if (!isUnlisted && !peers.some((peer) => peer.member === member)) this.drop(member);
    }
  }

  /** The program that the peer ran when it was last reached. */
  programOf(member: MemberId): PeerProgram | undefined {
    return this.links.get(member)?.program;
  }

  status(member: MemberId): PeerStatus | undefined {
    return this.links.get(member)?.status();
  }

  /**
   * Sends an encoded raftpb.Message, at most once.
   * @param options `needsLink` refuses it unless the peer is known to be there.
   * @returns false when it has certainly not been sent.
   */
  send(to: MemberId, message: Uint8Array, options: { needsLink: boolean }): boolean {
    return this.links.get(to)?.send(message, options) === true;
  }

  /** @throws PeerError when there is no response. */
  async request(to: MemberId, request: RafthttpRequest): Promise<RafthttpResponse> {
    const link = this.links.get(to);
    if (link === undefined) throw new PeerError({ code: "peer/unknown", member: to });
    return link.request(request);
  }

  /** Posts an encoded MsgSnap and a database file. @throws unless the peer has stored them. */
  async upload(to: MemberId, message: Uint8Array, file: AsyncIterable<Uint8Array>): Promise<void> {
    const { metrics, clock, limits } = this.host;
    async function* body(): AsyncGenerator<Uint8Array> {
      yield Buffer.concat([lengthPrefix(message.length), message]);
      yield* file;
    }
    const startMs = clock.monotonicMs();
    const ended = metrics.startSnapshot("send", to);
    let isSuccess = false;
    try {
      const response = await this.request(to, {
        method: "POST",
        path: "/raft/snapshot",
        headers: { "content-type": "application/octet-stream" },
        body: body(),
        timeoutMs: limits.snapshotStallMs,
      });
      isSuccess = response.status === 204;
      const text = Buffer.from(response.body.subarray(0, 200)).toString().trim();
      if (!isSuccess)
        throw withCode(
          "transport/unexpected-status",
          new Error(`the snapshot was refused with status ${response.status}: ${text}`),
        );
    } finally {
      ended({ isSuccess, tookMs: clock.monotonicMs() - startMs });
    }
  }

  stop(): void {
    this.isStopped = true;
    for (const member of [...this.links.keys()]) this.drop(member);
  }

  /** Returns the link to a member, and creates an unlisted one if the member is not in the member list. */
  private admit(member: MemberId): EtcdLink {
    const known = this.links.get(member);
    if (known !== undefined) return known;
    const [oldest] = this.unlisted;
    if (oldest !== undefined && this.unlisted.size >= unlistedMax) this.drop(oldest);
    const link = new EtcdLink(member, [], this.host);
    this.links.set(member, link);
    this.unlisted.add(member);
    return link;
  }

  private drop(member: MemberId): void {
    this.links.get(member)?.close();
    this.links.delete(member);
    this.unlisted.delete(member);
  }
}
