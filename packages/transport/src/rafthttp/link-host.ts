import type { Clock, ClusterId, Logger, MemberId } from "@quorate/common";
import type { PeerTls } from "../peers/peer-client.js";
import type { PeerLimits } from "../peers/peer-limits.js";
import type { PeerMetrics } from "../peers/peer-metrics.js";
import type { AppendFrame } from "./append-frames.js";

/** The program and versions that a peer's `/version` reports. */
export type PeerProgram = Readonly<{ kind: "etcd" | "quorate"; version: string; clusterVersion: string }>;

/** How a message arrived: on a stream that this member dialed, or in a POST ("pipeline") that anybody may have sent. */
export type MessageSource = "stream" | "pipeline";

/** The callbacks through which the rafthttp transport reaches the local member. */
export interface RafthttpOwner {
  /** The etcd version that this member reports to etcd peers, as major.minor.patch. */
  version(): string;
  isRemoved(member: MemberId): boolean;
  /** A peer says that this member was removed. */
  wasRemoved(by: MemberId): void;
  /** Whether Quorate's own protocol is connected to the peer, which makes polling its `/version` unnecessary. */
  hasNativeLink(member: MemberId): boolean;
  /** A listed peer runs another program or release than before, or is reached for the first time. */
  programFound(member: MemberId, program: PeerProgram): void;
  /** @param message an encoded raftpb.Message, which the owner may keep. @returns why it is refused, if it is. */
  message(from: MemberId, message: Uint8Array, source: MessageSource): string | undefined;
  /**
   * @returns a function that expands the frames of a new `msgapp` stream to encoded messages, and throws for a
   * malformed frame.
   */
  appendExpander(from: MemberId): (frame: AppendFrame) => Uint8Array;
  /** @returns a function that stores the snapshot's database file. @throws if the message is rejected. */
  snapshot(from: MemberId, message: Uint8Array): (file: AsyncIterable<Uint8Array>) => Promise<void>;
  /** Messages to that peer may have been lost. */
  linkLost(member: MemberId): void;
}

/**
 * The settings and callbacks that are shared by a member's links (its connections to each etcd peer) and its HTTP
 * routes.
 */
export type LinkHost = Readonly<{
  self: MemberId;
  cluster: ClusterId;
  tls: PeerTls | undefined;
  limits: PeerLimits;
  owner: RafthttpOwner;
  metrics: PeerMetrics;
  clock: Clock;
  logger: Logger;
  /** Headers that identify this member in a request. */
  headers(): Readonly<Record<string, string>>;
  /** Logs a warning, but each message only every few seconds. */
  warn(message: string, fields: Readonly<Record<string, string>>): void;
  /** The same for an error. */
  error(message: string, fields: Readonly<Record<string, string>>): void;
  /** Hands a message to the owner, and counts it. @returns why it was refused, if it was. */
  deliver(from: MemberId, message: Uint8Array, source: MessageSource): string | undefined;
}>;

/** Quorate members send this header in their requests to etcd's routes and with `/version`. */
export const quorateHeader = "x-quorate-server";
