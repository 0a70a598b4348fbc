import type { IncomingMessage } from "node:http";
import { AssertionError, type MemberId, PeerError, type PeerStatus, type Timer } from "@quorate/common";
import { formatId, parseJsonText, withCode } from "@quorate/common/internal";
import { logRejectedByPeer } from "../peers/rejection-log.js";
import { logLinkLost, logLinkUp } from "../peers/link-log.js";
import { Prober, probeResponse } from "../peers/prober.js";
import { AppendFrameParser } from "./append-frames.js";
import { withStallTimeout } from "./bodies.js";
import { appendStreamHeartbeat, MessageParser, messageStreamHeartbeat } from "./frames.js";
import { HttpClient, type RafthttpRequest, type RafthttpResponse, RequestTimeout } from "./http-client.js";
import { type LinkHost, type PeerProgram, quorateHeader } from "./link-host.js";
import { OutboundStream } from "./outbound-stream.js";
import { Pipeline } from "./pipeline.js";

/** etcd's two streams. Its compact format for appends is optional, so this member sends only heartbeats on `msgapp`. */
export type StreamKind = "message" | "msgapp";

/** etcd sends a heartbeat every 5/3 s, so a shorter timeout would cut healthy streams. */
const silenceMsMin = 5000;

/**
 * The connections to one peer in etcd's rafthttp protocol. During a migration from etcd, each member's program is
 * replaced in place with Quorate, so while it is disconnected the link polls the peer's `/version`. It stays idle
 * while the peer runs Quorate.
 */
export class EtcdLink {
  readonly member: MemberId;
  /** The program that the peer ran when it was last reached. */
  program: PeerProgram | undefined;
  private readonly host: LinkHost;
  /** Sends messages in single POST requests while the peer has no stream open. */
  private readonly pipeline: Pipeline;
  private readonly streams = new Map<StreamKind, OutboundStream>();
  private readonly toLabel: Readonly<{ To: string }>;
  private urls: readonly string[] = [];
  private clients: readonly HttpClient[] = [];
  private urlIndex = 0;
  /** The program that was last reported to `programFound`. */
  private reported: PeerProgram | undefined;
  private prober: Prober | undefined;
  private timer: Timer | undefined;
  private activeSinceMs: number | undefined;
  /** The number of pending requests, which `questionsMax` limits. */
  private requests = 0;
  private isClosed = false;

  /** @param urls empty for a peer that is not in the member list. Messages reach it only on a stream that it opens. */
  constructor(member: MemberId, urls: readonly string[], host: LinkHost) {
    this.member = member;
    this.host = host;
    this.toLabel = { To: formatId(member) };
    this.pipeline = new Pipeline((message) => this.post(message), host.limits.queueBytesMax);
    this.setUrls(urls);
    this.dialAfter(0);
  }

  setUrls(urls: readonly string[]): void {
    if (urls.join() === this.urls.join()) return;
    for (const client of this.clients) client.close();
    this.urls = urls;
    this.clients = urls.map((url) => new HttpClient(url, this.host, this.host.clock));
  }

  /** Assumes that the peer runs etcd, because it made a request that only etcd makes, until its `/version` is known. */
  markAsEtcd(version: string): void {
    this.program ??= { kind: "etcd", version, clusterVersion: "" };
  }

  /** Creates the response body for the peer's stream request, and closes the previous stream of that kind. */
  attach(kind: StreamKind): ReadableStream<Uint8Array> {
    this.streams.get(kind)?.close();
    const ended = (): void => {
      this.streams.delete(kind);
      if (kind === "message" && !this.isClosed) this.host.owner.linkLost(this.member);
    };
    const heartbeat = kind === "message" ? messageStreamHeartbeat : appendStreamHeartbeat;
    const stream = new OutboundStream({ heartbeat, limits: this.host.limits, ended }, this.host.clock);
    this.streams.set(kind, stream);
    return stream.body;
  }

  /**
   * @param needsLink refuses the message unless the peer is known to be there, so that the caller
   *   can keep it for later instead of losing it.
   * @returns false when the message has certainly not been sent.
   */
  send(message: Uint8Array, { needsLink }: { needsLink: boolean }): boolean {
    const stream = this.streams.get("message");
    const mayPost = this.clients.length > 0 && (this.activeSinceMs !== undefined || !needsLink);
    const isQueued = stream === undefined ? mayPost && this.pipeline.send(message) : stream.send(message);
    if (isQueued) this.host.metrics.sent.add(message.length, this.toLabel);
    else this.host.metrics.sendFailures.add(1, this.toLabel);
    return isQueued;
  }

  /** @throws PeerError when there is no response. */
  async request(request: RafthttpRequest): Promise<RafthttpResponse> {
    const { member } = this;
    try {
      if (++this.requests > this.host.limits.questionsMax)
        throw withCode("transport/refused", new Error("too many requests"));
      return await this.client.request({ ...request, headers: { ...this.host.headers(), ...request.headers } });
    } catch (error) {
      if (error instanceof RequestTimeout) throw new PeerError({ code: "peer/timeout", member });
      throw new PeerError({ code: "peer/unreachable", member, reason: (error as Error).message });
    } finally {
      this.requests--;
    }
  }

  status(): PeerStatus {
    return {
      isConnected: this.activeSinceMs !== undefined,
      activeSinceMs: this.activeSinceMs,
      roundTripMs: this.prober?.last?.roundTripMs,
      clockDifferenceMs: this.prober?.last?.clockDifferenceMs,
      etcdVersion: this.program?.kind === "etcd" ? this.program.version : undefined,
    };
  }

  close(): void {
    this.isClosed = true;
    this.timer?.cancel();
    this.disconnect("closed");
    this.dropOutbound();
    for (const client of this.clients) client.close();
  }

  private get client(): HttpClient {
    const client = this.clients[this.urlIndex % this.clients.length];
    if (client === undefined) throw withCode("transport/unreachable", new Error("the peer has no URL"));
    return client;
  }

  private dialAfter(delayMs: number): void {
    if (this.isClosed) return;
    this.timer = this.host.clock.after(delayMs, async () => {
      try {
        // A peer that is connected in Quorate's own ("native") protocol needs no polling.
        if (this.clients.length > 0 && !this.host.owner.hasNativeLink(this.member)) await this.dial();
      } catch (error) {
        if (error instanceof AssertionError) throw error;
        this.urlIndex++;
        this.failed((error as Error).message);
      }
      this.dialAfter(this.host.limits.reconnectMinMs);
    });
  }

  private failed(reason: string): void {
    if (this.activeSinceMs !== undefined) return this.disconnect(reason);
    // Quorate's own protocol reports on its peers.
    if (this.isClosed || this.program?.kind === "quorate") return;
    this.host.warn("failed to dial remote peer", { "remote-peer-id": formatId(this.member), error: reason });
  }

  /** Detects the peer's program. For etcd, it then reads the peer's streams until they fail, and always throws. */
  private async dial(): Promise<void> {
    const { limits, owner } = this.host;
    const program = programOf(
      await this.client.request({ method: "GET", path: "/version", timeoutMs: limits.connectMs }),
    );
    if (this.isClosed) return;
    this.onProgramDetected(program);
    if (program.kind === "quorate") return;
    const responses: IncomingMessage[] = [];
    try {
      // Both streams must be opened. After Quorate has replaced etcd on this member, the peer still holds the streams
      // that the old process opened, and would keep losing appends in any that is not replaced.
      const messages = await this.openStream("message", responses);
      const appends = await this.openStream("msgapp", responses);
      if (this.isClosed) return;
      this.onConnected();
      await Promise.race([
        this.read(messages, new MessageParser(limits.messageBytesMax), (message) => message),
        this.read(appends, new AppendFrameParser(limits.messageBytesMax), owner.appendExpander(this.member)),
      ]);
      throw withCode("transport/closed", new Error("the stream has ended"));
    } finally {
      for (const response of responses) response.destroy();
    }
  }

  /** @param opened collects the response even if it is a rejection, so that the caller can destroy it. */
  private async openStream(kind: StreamKind, opened: IncomingMessage[]): Promise<IncomingMessage> {
    const response = await this.client.open({
      method: "GET",
      path: `/raft/stream/${kind}/${formatId(this.host.self)}`,
      headers: { ...this.host.headers(), "x-raft-to": formatId(this.member) },
      timeoutMs: this.host.limits.connectMs,
    });
    opened.push(response);
    const { statusCode, headers } = response;
    const cluster = headers["x-etcd-cluster-id"];
    const isOwnCluster = cluster === formatId(this.host.cluster);
    if (statusCode === 200 && isOwnCluster) return response;
    if (statusCode === 410 && isOwnCluster && !this.isClosed) this.host.owner.wasRemoved(this.member);
    const isMismatch = cluster !== undefined && !isOwnCluster;
    const isIncompatible = statusCode === 412 && (await this.reasonIn(response)) === "incompatible version";
    if ((isMismatch || isIncompatible) && !this.isClosed) {
      const own = { self: formatId(this.host.self), cluster: formatId(this.host.cluster) };
      const parties = { ...own, peer: formatId(this.member), peerCluster: cluster?.toString() };
      logRejectedByPeer(this.host, isIncompatible ? "version" : "cluster", parties);
    }
    throw withCode(
      "transport/unexpected-status",
      new Error(isMismatch ? "cluster ID mismatch" : `the stream was refused with status ${statusCode}`),
    );
  }

  /** etcd sends the reason for a refusal as one short line. */
  private async reasonIn(response: IncomingMessage): Promise<string> {
    for await (const chunk of withStallTimeout(response, this.host.limits.connectMs, this.host.clock)) {
      return Buffer.from(chunk).toString().trim();
    }
    return "";
  }

  private async read<Frame>(
    response: IncomingMessage,
    frames: { push(chunk: Uint8Array): void; next(): Frame | undefined },
    messageOf: (frame: Frame) => Uint8Array,
  ): Promise<void> {
    const { limits, clock } = this.host;
    for await (const chunk of withStallTimeout(response, Math.max(limits.keepAliveTimeoutMs, silenceMsMin), clock)) {
      frames.push(chunk);
      for (let frame = frames.next(); frame !== undefined && !this.isClosed; frame = frames.next()) {
        this.host.deliver(this.member, messageOf(frame), "stream");
      }
    }
  }

  private onProgramDetected(program: PeerProgram): void {
    const hasChanged = program.kind !== this.reported?.kind || program.version !== this.reported.version;
    this.program = program;
    if (!hasChanged) return;
    this.reported = program;
    if (program.kind === "quorate") this.dropOutbound();
    this.host.logger.info("detected the program of a remote peer", {
      "remote-peer-id": formatId(this.member),
      program: program.kind,
      version: program.version,
    });
    this.host.owner.programFound(this.member, program);
  }

  private onConnected(): void {
    const { clock, self, metrics, logger, limits } = this.host;
    this.activeSinceMs = clock.monotonicMs();
    metrics.recordLinkState(self, this.member, true);
    logLinkUp(logger, { self, peer: this.member });
    this.prober = new Prober(
      { member: this.member, limits, sendProbe: (timeoutMs) => this.probe(timeoutMs) },
      this.host,
    );
    void this.prober.probe();
  }

  private disconnect(reason: string): void {
    if (this.activeSinceMs === undefined) return;
    const { self, metrics, logger, owner } = this.host;
    this.activeSinceMs = undefined;
    this.prober?.stop();
    this.prober = undefined;
    metrics.recordLinkState(self, this.member, false);
    if (this.isClosed) return;
    // After a partition the other direction is dead too, and TCP would take minutes to notice.
    this.dropOutbound();
    metrics.sendFailures.add(1, this.toLabel);
    logLinkLost(logger, { self, peer: this.member }, reason);
    owner.linkLost(this.member);
  }

  private dropOutbound(): void {
    this.pipeline.clear();
    for (const stream of [...this.streams.values()]) stream.close();
  }

  private async probe(timeoutMs: number): Promise<Uint8Array> {
    const { body } = await this.request({ method: "GET", path: "/raft/probing", timeoutMs });
    const wallMs = Date.parse((parseJsonText(Buffer.from(body).toString()) as { Now: string }).Now);
    if (Number.isNaN(wallMs)) throw withCode("transport/malformed", new Error("malformed response to a probe"));
    return probeResponse({ wallMs: () => wallMs });
  }

  /**
   * Posts one message. A 403 does not mean that this member was removed: it refers to the message's original sender,
   * which may be another member.
   */
  private async post(body: Uint8Array): Promise<void> {
    const headers = { "content-type": "application/protobuf" };
    const timeoutMs = this.host.limits.keepAliveTimeoutMs;
    const status = await this.request({ method: "POST", path: "/raft", headers, body, timeoutMs }).then(
      (response) => response.status,
      () => undefined,
    );
    if (status === 204 || this.isClosed) return;
    this.host.metrics.sendFailures.add(1, this.toLabel);
    this.host.owner.linkLost(this.member);
  }
}

function programOf(response: RafthttpResponse): PeerProgram {
  if (response.status !== 200)
    throw withCode("transport/unexpected-status", new Error(`/version has status ${response.status}`));
  const { etcdserver, etcdcluster } = parseJsonText(Buffer.from(response.body).toString()) as Record<string, unknown>;
  if (typeof etcdserver !== "string") throw withCode("transport/malformed", new Error("/version names no version"));
  const quorate = response.header(quorateHeader);
  return {
    kind: quorate === undefined ? "etcd" : "quorate",
    version: (quorate ?? etcdserver).slice(0, 64),
    clusterVersion: typeof etcdcluster === "string" ? etcdcluster : "",
  };
}
