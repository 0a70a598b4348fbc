import type { Clock, ClusterId, Logger, MemberId } from "@quorate/common";
import type { PeerTls } from "../peers/peer-client.js";
import type { PeerLimits } from "../peers/peer-limits.js";
import type { PeerMetrics } from "../peers/peer-metrics.js";
import type { AppendFrame } from "./append-frames.js";

/** What a peer's `/version` says. */
export type PeerProgram = Readonly<{ kind: "etcd" | "quorate"; version: string; clusterVersion: string }>;

/** How a message has come: on a stream that this member dialed, or in a POST that anybody may have sent. */
export type MessageWay = "stream" | "pipeline";

/** The member whose messages are carried. */
export interface RafthttpOwner {
  /** The version that it claims towards etcd, with three parts. */
  version(): string;
  isRemoved(member: MemberId): boolean;
  /** A peer says that this member was removed. */
  wasRemoved(by: MemberId): void;
  /** Whether Quorate's own protocol is connected to that peer, which then need not be asked what it runs. */
  hasOwnLink(member: MemberId): boolean;
  /** A listed peer runs another program or release than before, or is reached for the first time. */
  programFound(member: MemberId, program: PeerProgram): void;
  /** @param message an encoded raftpb.Message, which the owner may keep. @returns why it is refused, if it is. */
  message(from: MemberId, message: Uint8Array, way: MessageWay): string | undefined;
  /** @returns what turns the frames of a new `msgapp` stream into encoded messages. That throws for a malformed one. */
  appendExpander(from: MemberId): (frame: AppendFrame) => Uint8Array;
  /** @returns what stores the snapshot's file. @throws when the message is refused. */
  snapshot(from: MemberId, message: Uint8Array): (file: AsyncIterable<Uint8Array>) => Promise<void>;
  /** Messages to that peer may have been lost. */
  linkLost(member: MemberId): void;
}

/** What the links and routes of a member share. */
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
  deliver(from: MemberId, message: Uint8Array, way: MessageWay): string | undefined;
}>;

/** Quorate members send this header in their requests to etcd's routes and with `/version`. */
export const quorateHeader = "x-quorate-server";
