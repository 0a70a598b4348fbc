// A link is the network path to one peer. Members measure it with small link reports, which also carry their health.
import type { MemberId } from "@quorate/common";

/** Queues a report behind the entries for that peer, or sends it at once on the other connection. */
export type SendReport = (to: MemberId, report: Uint8Array, route: "behind-entries" | "separately") => void;

/** Measures the links to the peers, from the message batches and link reports that `PeerMessenger` carries. */
export interface LinkObserver {
  /** Gives the observer the function with which it sends its reports. */
  attach(send: SendReport): void;
  /** Whether urgent messages are to avoid the connection that carries entries to that peer. */
  needsBypass(peer: MemberId): boolean;
  /** A batch has arrived from another run of the peer's process than the previous batch. */
  restarted(peer: MemberId): void;
  /**
   * A link report has arrived. @param isForThisProcess false if the peer has received nothing from this process yet.
   */
  reported(peer: MemberId, report: Uint8Array, isForThisProcess: boolean): void;
  entriesSent(peer: MemberId, bytes: number): void;
  entriesReceived(peer: MemberId, bytes: number): void;
  entriesAcknowledged(peer: MemberId, index: number): void;
  connectionRefused(peer: MemberId): void;
}
