import {
  type Clock,
  type Logger,
  type MemberId,
  type MessageUrgency,
  PeerError,
  type PeerReceiver,
  type PeerStatus,
  type Random,
  type Timer,
} from "@quorate/common";
import { formatId, RejectionLog } from "@quorate/common/internal";
import type { CallChannel } from "../calls/call-channel.js";
import { backoffMs, withJitter } from "./backoff.js";
import { capabilitiesHeader, encodeCapabilities } from "./capability-header.js";
import { callHeaders, type PeerIdentity, type RejectionReason } from "./handshake.js";
import { type ChannelChoice, ChannelStream, channelHeader, peerMethods, type StreamEnd } from "./channel-stream.js";
import { logLinkLost, logLinkUp } from "./link-log.js";
import { MessageQueue } from "./message-queue.js";
import { PathCheck } from "./path-check.js";
import { sharedStreamClient, callPeer, type StreamClient } from "./peer-calls.js";
import { dialPeer, respondsToSmallProbe } from "./peer-client.js";
import type { PeerLimits } from "./peer-limits.js";
import type { PeerMetrics } from "./peer-metrics.js";
import { Prober } from "./prober.js";
import { ReverseCalls, type ReverseHost } from "./reverse-calls.js";

/** The settings and callbacks that the peer network provides to its links. */
export interface LinkHost {
  readonly identity: PeerIdentity;
  readonly limits: PeerLimits;
  readonly metrics: PeerMetrics;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Makes a client with connections of its own. @throws what `openPeerClient` throws. */
  open(url: string, onRejected?: () => void): CallChannel;
  /** Schedules a flush of the link for the end of this event loop iteration. */
  flushLater(link: PeerLink): void;
  /** Delivers a batch of messages that the peer has sent back on this link. */
  batch(from: MemberId, bytes: Buffer): void;
  /** The local member's handler of peer traffic. Undefined before it is set, and after the network has stopped. */
  receiver(): PeerReceiver | undefined;
  /** Serves a call that the peer makes back over this link. */
  readonly serve: ReverseHost["serve"];
  /** Reports that messages to that member may have been lost. */
  linkLost(member: MemberId): void;
  /** Reports that a peer has rejected this member's handshake. */
  refused(by: MemberId, rejection: RejectionReason, peerCluster: string | undefined): void;
  /** A connection to or from that member has ended or failed. */
  disconnected(member: MemberId): void;
}

/**
 * Pauses before the first attempts after a link was closed by the other end. They find out quickly
 * whether the peer is gone.
 */
const redialMs = [0, 5, 20];
/** The minimum time that an existing connection gets to respond to a probe after a new connection has succeeded. */
const probeTimeoutMsMin = 150;

type Channel = { readonly name: MessageUrgency; readonly queue: MessageQueue; stream: ChannelStream | undefined };

/**
 * The outgoing link to one peer. It has two channels, each a stream on its own connection, so that urgent messages
 * can bypass a backlog on the ordered channel. The link is up only while both are. If either fails, both are closed,
 * the queued messages are dropped, and the link reconnects with backoff, trying the peer's URLs round-robin.
 */
export class PeerLink {
  readonly member: MemberId;
  /** True while a flush is scheduled. */
  private isDirty = false;
  private urls: readonly string[];
  private readonly host: LinkHost;
  private readonly ordered: Channel;
  private readonly urgent: Channel;
  /**
   * Serves the calls that the peer makes over this link when it cannot connect itself. Present while the link is up.
   */
  private reverse: ReverseCalls | undefined;
  /** The number of requests that await a response. */
  private pendingRequests = 0;
  /** Periodically measures the round-trip time and the clock difference to the peer. */
  private readonly prober: Prober;
  /** Dials a silent peer, to notice sooner than TCP's retransmissions that the network has returned. */
  private readonly pathCheck: PathCheck;
  private readonly overflowLog: RejectionLog;
  /** True if the peer rejected the handshake of the last attempt. */
  private isTurnedAway = false;
  private readonly toLabel: Readonly<{ To: string }>;
  /** The URL in use, or tried last. */
  private urlIndex = 0;
  /** Attempts that failed since the link was last up for a while. */
  private failures = 0;
  /** Consecutive attempts whose connection the other end refused or closed. */
  private connectionRefusals = 0;
  /** True if the other end has refused or closed a connection of the current attempt or link. */
  private wasConnectionRefused = false;
  private attemptAtMs = 0;
  /** True if the last attempt failed with an error, such as a bad certificate, and not by timing out. */
  private hasFailedPromptly = false;
  /** Cancels the running `passesSmallPackets` test. */
  private smallProbe: AbortController | undefined;
  /** The short pauses of `redialMs` that remain before the usual backoff begins. */
  private redialDelaysMs: number[] = [];
  private timer: Timer | undefined;
  private isWaitingToReconnect = false;
  private activeSinceMs: number | undefined;
  private lastReason = "not connected yet";
  /** Why the last attempt or link has failed. Unlike `lastReason`, it ignores this member's own disconnections. */
  private connectError: string | undefined;
  private hasOverflowed = false;
  private isClosed = false;

  constructor(member: MemberId, urls: readonly string[], host: LinkHost) {
    this.member = member;
    this.urls = urls;
    this.host = host;
    this.toLabel = { To: formatId(member) };
    this.ordered = { name: "ordered", queue: new MessageQueue(host.limits), stream: undefined };
    this.urgent = { name: "urgent", queue: new MessageQueue(host.limits), stream: undefined };
    const { limits } = host;
    this.prober = new Prober(
      { member, limits, sendProbe: (timeoutMs) => this.unary(peerMethods.probe, noBytes, timeoutMs) },
      host,
    );
    this.overflowLog = new RejectionLog("dropped internal Raft message since sending buffer is full", host);
    this.pathCheck = new PathCheck(
      {
        dial: (signal) => dialPeer(this.url, signal),
        onRecovered: (tookMs) => void this.onPathRecovered(tookMs),
      },
      host,
    );
    this.connect();
  }

  /** The handshake headers that identify this member in each call. */
  get headers(): ReadonlyMap<string, string> {
    return new Map(callHeaders(this.host.identity, this.member, this.host.receiver()?.origins));
  }

  private get url(): string {
    return this.urls[this.urlIndex % this.urls.length] ?? "";
  }

  get isUp(): boolean {
    return this.activeSinceMs !== undefined;
  }

  /** The optional features that the peer has declared on this link. Undefined while there is no connection. */
  get capabilities(): readonly string[] | undefined {
    return this.ordered.stream?.capabilities;
  }

  /** True if the last connection attempt at each of the peer's URLs was refused or closed. */
  get isRefusing(): boolean {
    return this.connectionRefusals >= Math.max(1, this.urls.length);
  }

  /** Bytes that wait in its queues. */
  get queuedBytes(): number {
    return this.ordered.queue.bytes + this.urgent.queue.bytes;
  }

  /** @returns false when the message was dropped. */
  send(parts: readonly Uint8Array[], length: number, urgency: ChannelChoice): boolean {
    if (!this.isUp) return false;
    const channel =
      urgency === "separate" || (urgency === "urgent" && this.isOrderedBacklogged) ? this.urgent : this.ordered;
    const isQueued = channel.queue.push(parts, length);
    if (!isQueued) this.overflow();
    if (!this.isDirty) {
      this.isDirty = true;
      this.host.flushLater(this);
    }
    return isQueued;
  }

  /** Whether the ordered channel has a backlog. Without one, urgent messages share its batch, which saves a write. */
  private get isOrderedBacklogged(): boolean {
    const { queue, stream } = this.ordered;
    return queue.bytes > this.host.limits.batchBytesMax || stream?.canWrite !== true;
  }

  /** Sends queued messages as far as the streams allow. Reports the link as lost if a queue has overflowed. */
  flush(): void {
    this.isDirty = false;
    this.pump(this.urgent);
    this.pump(this.ordered);
    if (!this.hasOverflowed) return;
    this.hasOverflowed = false;
    this.host.linkLost(this.member);
  }

  async ask(request: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    if (this.pendingRequests >= this.host.limits.questionsMax) throw this.unreachable("too many questions");
    this.pendingRequests++;
    try {
      return await this.unary(peerMethods.ask, request, timeoutMs);
    } finally {
      this.pendingRequests--;
    }
  }

  /** Opens a separate client to the link's current URL. Throws any error from `LinkHost.open`. */
  openClient(onRejected?: () => void): CallChannel {
    return this.host.open(this.url, onRejected);
  }

  /** The ordered channel's connection, as a fallback if no new one can be made. Undefined while the link is down. */
  sharedClient(): StreamClient | undefined {
    const { stream } = this.ordered;
    return this.isUp && stream !== undefined ? sharedStreamClient(stream.client) : undefined;
  }

  status(): PeerStatus {
    const { last } = this.prober;
    return {
      isConnected: this.isUp,
      ...(this.isTurnedAway ? { isTurnedAway: true } : {}),
      ...(this.connectError === undefined ? {} : { connectError: this.connectError }),
      activeSinceMs: this.activeSinceMs,
      roundTripMs: last?.roundTripMs,
      clockDifferenceMs: last?.clockDifferenceMs,
    };
  }

  /** Reconnects to the new URLs, unless they are unchanged. */
  setUrls(urls: readonly string[]): void {
    if (urls.length === this.urls.length && urls.every((url, index) => url === this.urls[index])) return;
    this.urls = urls;
    this.urlIndex = 0;
    this.failures = 0;
    this.connectionRefusals = 0;
    this.host.logger.info("updated remote peer", {
      "local-member-id": formatId(this.host.identity.self),
      "updated-remote-peer-id": formatId(this.member),
      "updated-remote-peer-urls": urls,
    });
    this.disconnect("its URLs have changed");
    this.connect();
  }

  /** Cuts the backoff short, because the peer is known to be reachable. */
  reconnectSoon(): void {
    if (!this.isWaitingToReconnect || this.failures === 0) return;
    this.failures = 0;
    this.connectLater(this.host.limits.reconnectMinMs);
  }

  /**
   * Called when the peer has been silent for too long. Tests the network path with new connections, and reconnects if
   * one succeeds while the link stays silent.
   */
  suspect(): void {
    if (!this.isTurnedAway && !this.isRefusing) void this.pathCheck.run();
  }

  /**
   * Whether the peer responds on a new connection that carries only small packets. If it does while the link is silent,
   * the network may be dropping large ones.
   */
  async passesSmallPackets(timeoutMs: number): Promise<boolean> {
    if (!this.isUp && this.hasFailedPromptly) return false;
    this.smallProbe?.abort();
    const smallProbe = new AbortController();
    this.smallProbe = smallProbe;
    const timer = this.host.clock.after(timeoutMs, () => smallProbe.abort());
    const hasPassed = await respondsToSmallProbe(this.url, smallProbe.signal).catch(() => false);
    timer.cancel();
    return hasPassed;
  }

  private async respondsToProbe(client: CallChannel, timeoutMs: number): Promise<boolean> {
    const request = { path: peerMethods.probe, metadata: this.headers, message: noBytes, timeoutMs, signal: undefined };
    return (await client.call(request)).kind === "answer";
  }

  private async onPathRecovered(tookMs: number): Promise<void> {
    const { stream } = this.ordered;
    if (stream !== undefined && this.isUp) {
      const waitMs = Math.max(probeTimeoutMsMin, 2 * tookMs);
      const isWorking = await new Promise<boolean>((resolve) => {
        this.host.clock.after(waitMs, () => resolve(false));
        void this.respondsToProbe(stream.client, waitMs).then(resolve);
      });
      if (isWorking || this.ordered.stream !== stream) return;
    }
    this.disconnect("it is silent, and a new connection is not");
    this.failures = 0;
    if (!this.isClosed) this.connect();
  }

  close(): void {
    this.isClosed = true;
    this.pathCheck.cancel();
    this.smallProbe?.abort();
    this.prober.stop();
    this.timer?.cancel();
    this.disconnect("closed");
  }

  private connect(): void {
    this.timer?.cancel();
    this.isWaitingToReconnect = false;
    this.wasConnectionRefused = false;
    const { limits, clock } = this.host;
    this.attemptAtMs = clock.monotonicMs();
    try {
      this.open(this.urgent);
      this.open(this.ordered);
    } catch (error) {
      this.ended({ rejection: undefined, reason: (error as Error).message }); // The URL or the certificate is unusable.
      return;
    }
    const reason = `no answer within ${limits.connectMs} ms`;
    this.timer = clock.after(limits.connectMs, () => this.ended({ rejection: undefined, reason }));
  }

  private open(channel: Channel): void {
    const metadata = new Map([...this.headers, [channelHeader, channel.name]]);
    const declaration = encodeCapabilities(this.host.receiver()?.capabilities);
    if (declaration !== undefined) metadata.set(capabilitiesHeader, declaration);
    const events = {
      up: () => this.onChannelUp(),
      ended: (end: StreamEnd) => this.ended(end),
      batch: (bytes: Buffer) => this.host.batch(this.member, bytes),
      writable: () => this.pump(channel),
    };
    const client = this.openClient(() => {
      this.wasConnectionRefused = true;
    });
    channel.stream = new ChannelStream(client, metadata, { limits: this.host.limits, events });
  }

  private onChannelUp(): void {
    if (this.ordered.stream?.isUp !== true || this.urgent.stream?.isUp !== true) return;
    this.timer?.cancel();
    const { clock, identity, logger, metrics } = this.host;
    this.activeSinceMs = clock.monotonicMs();
    this.connectionRefusals = 0;
    this.redialDelaysMs = [];
    this.isTurnedAway = false;
    this.connectError = undefined;
    this.pathCheck.cancel();
    this.reverse = new ReverseCalls(this.urgent.stream.client, this.headers, {
      member: this.member,
      limits: this.host.limits,
      serve: this.host.serve,
      onBroken: (reason) => this.ended({ rejection: undefined, reason }),
    });
    metrics.recordLinkState(identity.self, this.member, true);
    logLinkUp(logger, { self: identity.self, peer: this.member });
    void this.prober.probe();
  }

  /** An attempt has failed, or the link has broken. */
  private ended({ rejection, reason, peerCluster }: StreamEnd): void {
    const { clock, limits, random } = this.host;
    const upMs = this.activeSinceMs === undefined ? 0 : clock.monotonicMs() - this.activeSinceMs;
    if (upMs > limits.reconnectMaxMs) this.failures = 0;
    // A link that breaks as soon as it is up gets the usual pauses, so that it cannot spin.
    if (this.wasConnectionRefused && upMs >= limits.reconnectMinMs) this.redialDelaysMs = [...redialMs];
    this.connectionRefusals = this.wasConnectionRefused && !this.isUp ? this.connectionRefusals + 1 : 0;
    this.isTurnedAway = rejection !== undefined;
    this.connectError = reason;
    this.hasFailedPromptly = clock.monotonicMs() - this.attemptAtMs < limits.connectMs / 2;
    this.disconnect(reason);
    if (rejection !== undefined) this.host.refused(this.member, rejection, peerCluster);
    this.host.disconnected(this.member);
    if (this.isClosed) return; // One of the callbacks above has closed the link.
    this.urlIndex = (this.urlIndex + 1) % Math.max(1, this.urls.length);
    const soonMs = this.wasConnectionRefused ? this.redialDelaysMs.shift() : undefined;
    if (soonMs !== undefined) return this.connectLater(soonMs);
    this.failures++;
    const rounds = Math.floor((this.failures - 1) / Math.max(1, this.urls.length));
    this.connectLater(
      rejection === undefined ? backoffMs(rounds, limits, random) : withJitter(limits.refusedMs, random),
    );
  }

  private connectLater(delayMs: number): void {
    this.timer?.cancel();
    this.isWaitingToReconnect = true;
    this.timer = this.host.clock.after(delayMs, () => this.connect());
  }

  /** Closes both channels and drops their queued messages. */
  private disconnect(reason: string): void {
    this.timer?.cancel();
    this.lastReason = reason;
    this.reverse?.close();
    this.reverse = undefined;
    for (const channel of [this.ordered, this.urgent]) {
      channel.stream?.close();
      channel.stream = undefined;
      channel.queue.clear();
    }
    if (!this.isUp) return;
    this.activeSinceMs = undefined;
    const { identity, logger, metrics } = this.host;
    metrics.recordLinkState(identity.self, this.member, false);
    if (this.isClosed) return logger.info("stopped remote peer", { "remote-peer-id": formatId(this.member) });
    metrics.sendFailures.add(1, this.toLabel);
    logLinkLost(logger, { self: identity.self, peer: this.member }, reason);
    this.host.linkLost(this.member);
  }

  /** Writes batches from a channel's queue while its stream accepts them. */
  private pump(channel: Channel): void {
    const { stream, queue } = channel;
    while (stream?.canWrite === true) {
      const batch = queue.takeBatch();
      if (batch === undefined) return;
      this.host.metrics.sent.add(batch.length, this.toLabel);
      stream.write(batch);
    }
  }

  /** Records that a message was dropped because its queue was full. */
  private overflow(): void {
    this.host.metrics.sendFailures.add(1, this.toLabel);
    this.hasOverflowed = true;
    this.overflowLog.add("the peer receives too slowly", {
      "local-member-id": formatId(this.host.identity.self),
      "remote-peer-id": formatId(this.member),
      "remote-peer-active": true,
      "queued-bytes": this.queuedBytes,
    });
  }

  /** Makes a unary call on the urgent channel's connection, so the call fails if the link goes down. */
  private async unary(path: string, message: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    const { stream } = this.urgent;
    if (!this.isUp || stream === undefined) throw this.unreachable(this.lastReason);
    const { member, headers: metadata } = this;
    return callPeer({ client: stream.client, member }, { path, metadata, message, timeoutMs });
  }

  private unreachable(reason: string): PeerError {
    return new PeerError({ code: "peer/unreachable", member: this.member, reason });
  }
}

const noBytes = new Uint8Array(0);
