import { AssertionError, type MemberId } from "@quorate/common";
import { formatId, messageOf } from "@quorate/common/internal";
import type { StreamCall } from "../grpc/call.js";
import type { GrpcServices } from "../grpc/registry.js";
import { toMetadata } from "../grpc/metadata.js";
import { Code } from "../grpc/status.js";
import { batchHeaderBytes, framedBytes, readFrames, sealBatch, writeFrame } from "./batch.js";
import { capabilitiesHeader, decodeCapabilities, encodeCapabilities } from "./capability-header.js";
import { checkHandshake, clusterTrailer } from "./handshake.js";
import { type ChannelChoice, channelHeader, peerMethods } from "./channel-stream.js";
import type { IncomingCall, IncomingStream, IncomingUnary } from "./peer-calls.js";
import { probeResponse } from "./prober.js";
import { rejecterLogMessages } from "./rejection-log.js";
import { ReverseChannel } from "./reverse-channel.js";
import type { ServiceHost } from "./service-host.js";
import { SnapshotReceivers } from "./snapshot-receiver.js";

const logEveryMs = 5000;
/** The maximum size of the map that rate-limits the log of rejected callers. */
const loggedRejectionsMax = 64;

/**
 * The server side of the peer protocol: message streams, requests, probes, snapshots and reverse streams. Each peer
 * opens two message streams (channels), "ordered" and "urgent", and one reverse stream, on which this member can call
 * the peer even if it cannot connect to it.
 */
export class PeerService {
  private readonly host: ServiceHost;
  /** The latest inbound stream of each channel of each member, keyed by "<member ID> <channel>". */
  private readonly inbound = new Map<string, StreamCall>();
  private readonly capabilitiesByCall = new WeakMap<StreamCall, readonly string[]>();
  private readonly reverse = new Map<MemberId, Readonly<{ call: StreamCall; channel: ReverseChannel }>>();
  private readonly pendingRequests = new Map<MemberId, number>();
  private readonly rejectionLoggedMs = new Map<string, number>();
  private readonly snapshots: SnapshotReceivers;

  constructor(host: ServiceHost) {
    this.host = host;
    this.snapshots = new SnapshotReceivers(host);
  }

  register(services: GrpcServices): void {
    services.bidi(peerMethods.messages, (call) => this.acceptMessageStream(call));
    services.bidi(peerMethods.reverse, (call) => this.acceptReverse(call));
    services.bidi(peerMethods.snapshot, (call) => this.acceptSnapshot(call));
    services.unary(peerMethods.ask, (call, request) => this.handleRequest(call, request));
    services.unary(peerMethods.probe, (call) => {
      if (this.verifyCaller(call) !== undefined) call.reply(probeResponse(this.host.clock));
    });
  }

  /** Serves a call from a reverse stream. Message streams and probes need a real connection and are not accepted. */
  serveReverse(path: string, call: IncomingStream & IncomingUnary): void {
    if (path === peerMethods.snapshot) this.acceptSnapshot(call);
    else if (path === peerMethods.ask) call.onMessage((request) => this.handleRequest(call, request));
    else call.fail({ code: Code.Unimplemented, message: "unknown method" });
  }

  /**
   * The client for calls over a member's inbound connection. Undefined if it has none.
   */
  reverseChannel(member: MemberId): ReverseChannel | undefined {
    return this.reverse.get(member)?.channel;
  }

  /**
   * Sends a message on the member's inbound stream, for when this member's own connections to it are down.
   * @returns false if it was dropped.
   */
  sendOnInbound(to: MemberId, parts: readonly Uint8Array[], length: number, urgency: ChannelChoice): boolean {
    const ordered = this.inbound.get(`${to} ordered`);
    const isBehind = (ordered?.queuedBytes ?? 0) > this.host.limits.batchBytesMax;
    const usesUrgentChannel = urgency === "separate" || (urgency === "urgent" && isBehind);
    const call = (usesUrgentChannel ? this.inbound.get(`${to} urgent`) : undefined) ?? ordered;
    if (call === undefined || call.isOver) return false;
    // A message of any size is accepted while the backlog is small. The listener would close a connection with a much
    // larger one.
    if (
      call.queuedBytes > this.host.limits.unsentBytesMax &&
      call.queuedBytes + length > this.host.limits.queueBytesMax / 2
    )
      return false;
    const batch = Buffer.allocUnsafe(batchHeaderBytes + framedBytes(length));
    writeFrame(batch, batchHeaderBytes, parts, length);
    call.send(sealBatch(batch));
    return true;
  }

  hasStreamFrom(member: MemberId): boolean {
    return this.inbound.has(`${member} ordered`) || this.inbound.has(`${member} urgent`);
  }

  /** The optional features that a member has declared on its inbound stream. Undefined while it has none open. */
  capabilitiesOf(member: MemberId): readonly string[] | undefined {
    const call = this.inbound.get(`${member} ordered`);
    return call && this.capabilitiesByCall.get(call);
  }

  /** Ends the inbound streams of removed members. */
  dropRemoved(): void {
    for (const [key, call] of this.inbound) {
      const from = BigInt(key.slice(0, key.indexOf(" "))) as MemberId;
      if (this.host.isRemoved(from)) this.drop(key, call, "removed member");
    }
    for (const from of this.reverse.keys()) if (this.host.isRemoved(from)) this.dropReverse(from, "removed member");
  }

  stop(): void {
    for (const [key, call] of this.inbound) this.drop(key, call, "the member stops");
    for (const from of this.reverse.keys()) this.dropReverse(from, "the member stops");
    this.snapshots.stop();
  }

  /** Checks the call's handshake headers. Returns the caller's ID, or fails the call and returns undefined. */
  verifyCaller(call: IncomingCall): MemberId | undefined {
    const { identity, logger, clock } = this.host;
    // `origins` rejects a caller whose data has a different origin than this member's.
    const handshake = checkHandshake(
      call,
      identity,
      (member) => this.host.isRemoved(member),
      this.host.receiver()?.origins,
    );
    if (handshake.kind === "admitted") return handshake.from;
    const key = `${handshake.from} ${handshake.rejection}`;
    const nowMs = clock.monotonicMs();
    if (nowMs - (this.rejectionLoggedMs.get(key) ?? Number.NEGATIVE_INFINITY) >= logEveryMs) {
      if (this.rejectionLoggedMs.size >= loggedRejectionsMax) this.rejectionLoggedMs.clear();
      this.rejectionLoggedMs.set(key, nowMs);
      for (const line of rejecterLogMessages[handshake.rejection]) logger.warn(line, handshake.fields);
    }
    call.fail(handshake.status, toMetadata({ [clusterTrailer]: formatId(identity.cluster) }));
    return undefined;
  }

  private acceptMessageStream(call: StreamCall): void {
    const from = this.verifyCaller(call);
    if (from === undefined) return;
    // The name of the channel, which the header and the log call "lane".
    const lane = call.metadata.get(channelHeader) === "urgent" ? "urgent" : "ordered";
    const key = `${from} ${lane}`;
    const previous = this.inbound.get(key);
    if (previous !== undefined) this.drop(key, previous, "another stream of the same member has come");
    this.inbound.set(key, call);
    this.capabilitiesByCall.set(call, decodeCapabilities(call.metadata.get(capabilitiesHeader)));
    const label = { From: formatId(from) };
    const fields = { "local-member-id": formatId(this.host.identity.self), "remote-peer-id": formatId(from), lane };
    call.onMessage((batch) => {
      this.host.metrics.received.add(batch.length, label);
      if (readFrames(batch, (message) => this.host.receiver()?.message(from, message))) return;
      this.host.metrics.receiveFailures.add(1, label);
      this.host.logger.warn("failed to read a batch of messages from remote peer", fields);
      this.drop(key, call, "malformed batch", Code.InvalidArgument);
    });
    call.onHalfClose(() => this.drop(key, call, "the stream has ended"));
    call.onCancel(() => {
      if (this.inbound.get(key) === call) this.inbound.delete(key);
      this.host.disconnected(from);
    });
    const declaration = encodeCapabilities(this.host.receiver()?.capabilities);
    if (declaration !== undefined) call.setHead(toMetadata({ [capabilitiesHeader]: declaration }));
    call.sendHead();
    if (lane === "ordered") this.host.onInboundStream(from);
  }

  private drop(key: string, call: StreamCall, message: string, code: number = Code.Unavailable): void {
    if (this.inbound.get(key) === call) this.inbound.delete(key);
    call.fail({ code, message });
  }

  private acceptReverse(call: StreamCall): void {
    const from = this.verifyCaller(call);
    if (from === undefined) return;
    this.dropReverse(from, "another stream of the same member has come");
    const channel = new ReverseChannel(call, this.host);
    this.reverse.set(from, { call, channel });
    const end = (reason: string): void => {
      if (this.reverseChannel(from) === channel) this.dropReverse(from, reason);
    };
    call.onMessage((frame) => {
      if (!channel.receive(frame)) end("malformed frame");
    });
    call.onHalfClose(() => end("the stream has ended"));
    call.onCancel(() => end("the member's connection has ended"));
    call.sendHead();
  }

  private dropReverse(from: MemberId, message: string): void {
    const reverse = this.reverse.get(from);
    this.reverse.delete(from);
    reverse?.call.fail({ code: Code.Unavailable, message });
    reverse?.channel.failAll(message);
  }

  private acceptSnapshot(call: IncomingStream): void {
    const from = this.verifyCaller(call);
    if (from !== undefined) this.snapshots.accept(from, call);
  }

  private handleRequest(call: IncomingUnary, request: Uint8Array): void {
    const from = this.verifyCaller(call);
    if (from === undefined) return;
    const receiver = this.host.receiver();
    // `open` counts the caller's unanswered requests, which `questionsMax` limits.
    const open = this.pendingRequests.get(from) ?? 0;
    if (receiver === undefined) return call.fail({ code: Code.Unavailable, message: "the member is starting" });
    if (open >= this.host.limits.questionsMax)
      return call.fail({ code: Code.ResourceExhausted, message: "too many questions" });
    this.pendingRequests.set(from, open + 1);
    const done = (): void => {
      const left = (this.pendingRequests.get(from) ?? 1) - 1;
      if (left === 0) this.pendingRequests.delete(from);
      else this.pendingRequests.set(from, left);
    };
    call.onCancel(() => {}); // The request runs to completion anyway, and counts in `pendingRequests` until then.
    // Copy the request, because the view is valid only during this callback.
    receiver.answer(from, Uint8Array.prototype.slice.call(request)).then(
      (response) => {
        done();
        call.reply(response);
      },
      (error: unknown) => {
        done();
        if (error instanceof AssertionError) throw error;
        call.fail({ code: Code.Aborted, message: messageOf(error) });
      },
    );
  }
}
