import type { MemberId } from "./brand.js";
import { CodedError } from "./coded-error.js";

/** Where another member listens for its peers: base URLs (`http://10.0.0.2:2380`), tried in turn. */
export type PeerAddress = Readonly<{ member: MemberId; urls: readonly string[] }>;

/** Whether a message may overtake others. The default is "ordered". */
export type MessageUrgency = "ordered" | "urgent";

/**
 * The network between members. A link is the set of connections to one peer.
 * The network may drop, delay, duplicate and reorder messages, and sending never throws or blocks.
 * Messages, requests and snapshots pass in both directions as long as one of two members can connect to the other.
 * Neither side may modify bytes after passing them.
 */
export interface PeerNetwork {
  /**
   * Replaces the list of peers, which includes learners but not this member. Links to members that are no longer listed
   * are closed, and a link whose URLs have changed reconnects. Messages can also be sent to an unlisted member that
   * contacts this one, because a lagging member must respond to a leader that is not in its configuration yet.
   */
  setPeers(peers: readonly PeerAddress[]): void;
  /**
   * Queues one message. Its parts may be shared between peers, so that they are encoded only once. Messages to a peer
   * keep their order while the link is up, but "urgent" ones may overtake a large backlog.
   * @returns false if the message was dropped because there is no link or the queue is full. True only means queued.
   */
  send(to: MemberId, parts: readonly Uint8Array[], urgency?: MessageUrgency): boolean;
  /** Like an urgent `send`, but never on the connection of the ordered messages, which may be blocked without a backlog. */
  sendSeparately(to: MemberId, parts: readonly Uint8Array[]): boolean;
  /**
   * Sends a snapshot on a stream of its own, resuming after a broken connection. `done` runs exactly once, never during the call;
   * after it `snapshot.close()` has been called.
   */
  sendSnapshot(to: MemberId, snapshot: SnapshotSource, done: (isDelivered: boolean) => void): void;
  /**
   * Sends a request and returns its response, for example to renew a lease at the leader or to promote a learner. The
   * peer may have executed the request even if this fails.
   * `token` is the auth token of the originating client, which etcd members check again.
   * @throws PeerError (a rejected promise) if the peer is unknown, the link or the peer fails, or after `timeoutMs`.
   */
  ask(
    to: MemberId,
    request: Uint8Array,
    options: { timeoutMs: number; token?: string | undefined },
  ): Promise<Uint8Array>;
  /** Sets the receiver of all incoming traffic, and replaces the previous one. */
  receive(receiver: PeerReceiver): void;
  /**
   * Reports that a peer has been silent for too long. While the calls continue, its link is replaced as soon as a new
   * one works.
   */
  suspect(member: MemberId): void;
  /** Whether a silent peer responds to a few bytes on a new connection. False if an error explains its silence. Never rejects. */
  passesSmallPackets(member: MemberId, timeoutMs: number): Promise<boolean>;
  /** What is known of a member; undefined when it is not among the peers. */
  status(member: MemberId): PeerStatus | undefined;
}

/**
 * What is known of a peer. `activeSinceMs` is on the monotonic clock, and undefined while there is no link.
 * `roundTripMs` and `clockDifferenceMs` come from the last probe.
 */
export type PeerStatus = Readonly<{
  isConnected: boolean;
  /** Present while the peer responds, but refuses this member. */
  isTurnedAway?: boolean | undefined;
  /** Why the link has broken or the last attempt to connect has failed. Absent while it is connected. */
  connectError?: string | undefined;
  activeSinceMs: number | undefined;
  /** Since when the connection that the peer opened also carries traffic to it. No outbound link is needed then. */
  inboundSinceMs?: number | undefined;
  roundTripMs: number | undefined;
  /** The peer's wall clock minus this member's, corrected by half a round trip. */
  clockDifferenceMs: number | undefined;
  /** During a migration from etcd: the release of a peer that ran etcd when it was last reached. */
  etcdVersion?: string | undefined;
  /**
   * The optional features that the peer has declared on the connections that are open now: empty if none, undefined
   * without a connection.
   */
  capabilities?: readonly string[] | undefined;
}>;

/**
 * Admits or rejects peers by their origin: the record of where a member's data came from, such as a bootstrap or a
 * restore.
 */
export interface OriginChecker {
  /** Returns this member's origin as printable ASCII. This *origin statement* is sent with each call to a peer. */
  claim(): string;
  /**
   * @param originStatement the caller's origin statement, or undefined if its release sends none.
   * @returns why the caller is rejected, or undefined to admit it.
   */
  refusal(from: MemberId, originStatement: string | undefined): string | undefined;
  /**
   * Reports a call that is rejected because it is for another cluster or member, or comes from a removed member.
   * @param call its `claim` is the caller's origin statement.
   * @returns a rejection of the caller's origin, if that should be sent as the reason instead.
   */
  mismatch?(
    call: Readonly<{ from: MemberId; to: MemberId; isSameCluster: boolean; claim: string | undefined }>,
  ): string | undefined;
}

/** Handles the incoming traffic from other members. */
export interface PeerReceiver {
  /** If absent, no origin statement is sent and every origin is admitted. */
  readonly origins?: OriginChecker | undefined;
  /**
   * The optional features that this member declares to its peers when a connection opens, so set the receiver before
   * the first one does.
   * At most 64 names, each of at most 32 lower-case letters, digits and hyphens. Others may be dropped.
   */
  readonly capabilities?: readonly string[] | undefined;
  /** Handles a message. `payload` is valid only during the call. Must not throw, since the bytes are untrusted input. */
  message(from: MemberId, payload: Uint8Array): void;
  /** Messages on their way to that member may be lost. */
  linkLost(member: MemberId): void;
  /**
   * All connections to and from that member are closed, and it refuses new ones. Its process has
   * probably ended, but a firewall or a proxy in front of a running member looks the same. Never
   * reported for a timeout, and repeated while it lasts.
   */
  connectionRefused?(member: MemberId): void;
  /** A snapshot begins, or is continued; undefined refuses it. */
  snapshot(from: MemberId, header: Uint8Array, sizeBytes: number): SnapshotSink | undefined;
  /** Handles a request. If the promise rejects, the sender gets the PeerError "peer/refused" with its message. */
  answer(from: MemberId, request: Uint8Array): Promise<Uint8Array>;
}

/** A snapshot to be sent. `chunks` may be called again after a broken connection; `close` is called once, at the end. */
export type SnapshotSource = Readonly<{
  /** Identifies the snapshot. Equal headers imply equal content. */
  header: Uint8Array;
  sizeBytes: number;
  /** The file that holds the bytes, for a network that has to convert them. */
  path?: string | undefined;
  chunks(fromByte: number): AsyncIterable<Uint8Array>;
  close(): void;
}>;

/** Receives the bytes of a snapshot. Calls never overlap, and none follows `finish` or `abort`. */
export interface SnapshotSink {
  /** How many bytes of this snapshot an earlier, interrupted transfer has already delivered. */
  readonly receivedBytes: number;
  /** `chunk` belongs to the sink from now on. */
  write(chunk: Uint8Array): Promise<void>;
  /** Instead of all writes, takes over a complete and synced file from the receiver's own directory. */
  moveFrom?(path: string): Promise<void>;
  /** Called when all bytes have arrived with the right checksum. Resolves when the receiver has accepted them. */
  finish(): Promise<void>;
  /** Called when the transfer fails. The received bytes may be kept for the next attempt, unless they are corrupt. */
  abort(options?: { readonly isCorrupt: boolean }): void;
}

/** Why a request to a peer has failed. */
export type PeerFault =
  | { readonly code: "peer/unknown"; readonly member: MemberId }
  | { readonly code: "peer/unreachable"; readonly member: MemberId; readonly reason: string }
  | { readonly code: "peer/timeout"; readonly member: MemberId }
  | { readonly code: "peer/refused"; readonly member: MemberId; readonly reason: string };

/** How `PeerNetwork.ask` fails. */
export class PeerError extends CodedError<PeerFault> {
  constructor(fault: PeerFault, options?: ErrorOptions) {
    super(fault, options, `member ${fault.member.toString(16)} ${describe(fault)}`);
  }
}

function describe(fault: PeerFault): string {
  switch (fault.code) {
    case "peer/unknown":
      return "is not a known peer";
    case "peer/unreachable":
      return `is unreachable: ${fault.reason}`;
    case "peer/timeout":
      return "has not responded in time";
    case "peer/refused":
      return `has refused the request: ${fault.reason}`;
  }
}
