import type { MessageUrgency } from "@quorate/common";
import type { CallChannel } from "../calls/call-channel.js";
import type { CallStream } from "../calls/running-stream.js";
import { capabilitiesHeader, decodeDeclaration } from "./declaration.js";
import { clusterTrailer, type Refusal, refusalIn } from "./handshake.js";
import type { PeerLimits } from "./peer-limits.js";

/** An urgent message takes the urgent lane while the ordered one has a backlog. A separate one always does. */
export type LaneChoice = MessageUrgency | "separate";

/** The methods of peers. */
export const peerMethods = {
  messages: "/quorate.peer.v1.Peer/Messages",
  snapshot: "/quorate.peer.v1.Peer/Snapshot",
  ask: "/quorate.peer.v1.Peer/Ask",
  probe: "/quorate.peer.v1.Peer/Probe",
  reverse: "/quorate.peer.v1.Peer/Reverse",
} as const;

/** Says which lane a stream is. */
export const laneHeader = "quorate-lane";

/** Why a stream is over. */
export type StreamEnd = Readonly<{ refusal: Refusal | undefined; reason: string; peerCluster?: string | undefined }>;

/** What happens on a stream. After `ended`, and after `close`, nothing more does. */
export interface LaneEvents {
  /** The peer has taken us in. */
  up(): void;
  ended(end: StreamEnd): void;
  /** A batch came the other way. */
  batch(bytes: Buffer): void;
  /** The system has taken a batch: there is room for the next. */
  room(): void;
}

/** One stream of batches to a peer, with a connection of its own. */
export class LaneStream {
  readonly client: CallChannel;
  isUp = false;
  /** What the peer has declared in its response. */
  capabilities: readonly string[] | undefined;
  private readonly call: CallStream;
  private readonly limits: PeerLimits;
  private readonly events: LaneEvents;
  private unsentBytes = 0;
  private unsentBatches = 0;

  constructor(
    client: CallChannel,
    metadata: ReadonlyMap<string, string>,
    { limits, events }: { limits: PeerLimits; events: LaneEvents },
  ) {
    this.client = client;
    this.limits = limits;
    this.events = events;
    const path = peerMethods.messages;
    this.call = client.stream(
      { path, metadata },
      {
        begun: (headers) => {
          this.capabilities = decodeDeclaration(headers?.find(({ name }) => name === capabilitiesHeader)?.value);
          this.isUp = true;
          events.up();
        },
        message: (bytes) => events.batch(bytes),
        ended: (status, trailers) => {
          this.close();
          const peerCluster = trailers?.find(({ name }) => name === clusterTrailer)?.value;
          events.ended({ refusal: refusalIn(status), reason: status.message, peerCluster });
        },
      },
    );
  }

  /** Whether another batch may be handed over. */
  get hasRoom(): boolean {
    const { unsentBytesMax, unsentBatchesMax } = this.limits;
    return this.isUp && this.unsentBytes < unsentBytesMax && this.unsentBatches < unsentBatchesMax;
  }

  write(batch: Buffer): void {
    this.unsentBytes += batch.length;
    this.unsentBatches++;
    this.call.write(batch, () => {
      this.unsentBytes -= batch.length;
      this.unsentBatches--;
      this.events.room();
    });
  }

  close(): void {
    this.isUp = false;
    this.call.cancel();
    this.client.close();
  }
}
