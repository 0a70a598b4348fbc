import type { MessageUrgency } from "@quorate/common";
import type { CallChannel } from "../calls/call-channel.js";
import type { CallStream } from "../calls/streaming-client-call.js";
import { capabilitiesHeader, decodeCapabilities } from "./capability-header.js";
import { clusterTrailer, type RejectionReason, parseRejection } from "./handshake.js";
import type { PeerLimits } from "./peer-limits.js";

/**
 * Selects one of the two channels (connections) to a peer. "urgent" uses the urgent channel only while the ordered one
 * has a backlog. "separate" always uses it.
 */
export type ChannelChoice = MessageUrgency | "separate";

/**
 * The gRPC methods of the peer protocol. `ask` carries a request and its response. `reverse` opens a stream on which
 * the peer can call back, in case it cannot connect to this member.
 */
export const peerMethods = {
  messages: "/quorate.peer.v1.Peer/Messages",
  snapshot: "/quorate.peer.v1.Peer/Snapshot",
  ask: "/quorate.peer.v1.Peer/Ask",
  probe: "/quorate.peer.v1.Peer/Probe",
  reverse: "/quorate.peer.v1.Peer/Reverse",
} as const;

/** The header that names a stream's channel: "ordered" or "urgent". */
export const channelHeader = "quorate-lane";

/** The reason why a stream has ended. `rejection` is set if the peer rejected the handshake. */
export type StreamEnd = Readonly<{
  rejection: RejectionReason | undefined;
  reason: string;
  peerCluster?: string | undefined;
}>;

/** The callbacks of a channel's stream. None runs after `ended` or `close`. */
export interface ChannelEvents {
  /** The peer has accepted the handshake. */
  up(): void;
  ended(end: StreamEnd): void;
  /** The peer has sent a batch back on this stream. */
  batch(bytes: Buffer): void;
  /** A batch has been written to the socket, so another may be sent. */
  writable(): void;
}

/** One of the two channels to a peer: a gRPC stream of message batches on a connection of its own. */
export class ChannelStream {
  readonly client: CallChannel;
  /** True from the peer's acceptance of the handshake until the stream ends. */
  isUp = false;
  /** The optional features that the peer has declared in its response headers. */
  capabilities: readonly string[] | undefined;
  private readonly call: CallStream;
  private readonly limits: PeerLimits;
  private readonly events: ChannelEvents;
  private unsentBytes = 0;
  private unsentBatches = 0;

  constructor(
    client: CallChannel,
    metadata: ReadonlyMap<string, string>,
    { limits, events }: { limits: PeerLimits; events: ChannelEvents },
  ) {
    this.client = client;
    this.limits = limits;
    this.events = events;
    const path = peerMethods.messages;
    this.call = client.stream(
      { path, metadata },
      {
        begun: (headers) => {
          this.capabilities = decodeCapabilities(headers?.find(({ name }) => name === capabilitiesHeader)?.value);
          this.isUp = true;
          events.up();
        },
        message: (bytes) => events.batch(bytes),
        ended: (status, trailers) => {
          this.close();
          const peerCluster = trailers?.find(({ name }) => name === clusterTrailer)?.value;
          events.ended({ rejection: parseRejection(status), reason: status.message, peerCluster });
        },
      },
    );
  }

  /** Whether the stream is up and below its limits on unsent data. */
  get canWrite(): boolean {
    const { unsentBytesMax, unsentBatchesMax } = this.limits;
    return this.isUp && this.unsentBytes < unsentBytesMax && this.unsentBatches < unsentBatchesMax;
  }

  write(batch: Buffer): void {
    this.unsentBytes += batch.length;
    this.unsentBatches++;
    this.call.write(batch, () => {
      this.unsentBytes -= batch.length;
      this.unsentBatches--;
      this.events.writable();
    });
  }

  close(): void {
    this.isUp = false;
    this.call.cancel();
    this.client.close();
  }
}
