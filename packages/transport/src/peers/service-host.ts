import type { Clock, Logger, MemberId, PeerReceiver } from "@quorate/common";
import type { PeerIdentity } from "./handshake.js";
import type { PeerLimits } from "./peer-limits.js";
import type { PeerMetrics } from "./peer-metrics.js";

/** The settings and callbacks that the peer network provides to `PeerService`. */
export interface ServiceHost {
  readonly identity: PeerIdentity;
  readonly limits: PeerLimits;
  readonly metrics: PeerMetrics;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The local member's handler of peer traffic. Undefined before it is set, and after the network has stopped. */
  receiver(): PeerReceiver | undefined;
  isRemoved(member: MemberId): boolean;
  /** Called when a member has opened its message stream to this one. */
  onInboundStream(member: MemberId): void;
  /** A connection to or from that member has ended or failed. */
  disconnected(member: MemberId): void;
}
