import type { MemberId } from "@quorate/common";

/** Measures the links to the peers from the frames that `PeerMail` carries. */
export interface LinkObserver {
  /** @param send queues a report behind the entries for that peer. */
  attach(send: (to: MemberId, report: Uint8Array) => void): void;
  /** A frame has come from another process of the peer than the one before. */
  restarted(peer: MemberId): void;
  /** @param isForThisProcess false if the peer has not heard from this process yet. */
  reported(peer: MemberId, report: Uint8Array, isForThisProcess: boolean): void;
  entriesSent(peer: MemberId, bytes: number): void;
  entriesReceived(peer: MemberId, bytes: number): void;
  entriesAcknowledged(peer: MemberId, index: number): void;
  connectionRefused(peer: MemberId): void;
}
