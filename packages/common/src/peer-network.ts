import type { MemberId } from "./brand.js";
import { CodedError } from "./coded-error.js";

/** Where another member listens for its peers: base URLs (`http://10.0.0.2:2380`), tried in turn. */
export type PeerAddress = Readonly<{ member: MemberId; urls: readonly string[] }>;

/** Whether a message may overtake others. "ordered" where nothing is said. */
export type MessageUrgency = "ordered" | "urgent";

/**
 * Messages between members. May drop, delay, repeat and reorder them, and may deliver what was sent long ago; never throws and never waits.
 * Messages, questions and snapshots pass in both directions as long as one of two members can connect to the other.
 * Bytes that are handed over are not changed afterwards by either side.
 */
export interface PeerNetwork {
  /**
   * Replaces the list of members that may be spoken to (never this member itself; learners included). Links to members
   * that are no longer listed are closed; a link whose URLs are new goes there. A member that speaks to this one may be answered though it is not
   * listed: one that lags behind has to answer a leader that it has not heard of yet.
   */
  setPeers(peers: readonly PeerAddress[]): void;
  /**
   * Hands one message over, in parts that nobody changes afterwards (parts may be shared between peers: encoded once).
   * Messages to one peer keep their order while the link lives, but what is "urgent" may overtake others, so that it does not wait behind megabytes.
   * @returns false when it was dropped: no link, or the peer's queue is full. True promises nothing but that it was queued.
   */
  send(to: MemberId, parts: readonly Uint8Array[], urgency?: MessageUrgency): boolean;
  /** Like an urgent `send`, but never on the connection of the ordered messages, which may be blocked without a backlog. */
  sendSeparately?(to: MemberId, parts: readonly Uint8Array[]): boolean;
  /**
   * Sends a snapshot on a stream of its own, resuming after a broken connection. `done` runs exactly once, never during the call;
   * after it `snapshot.close()` has been called.
   */
  sendSnapshot(to: MemberId, snapshot: SnapshotSource, done: (isDelivered: boolean) => void): void;
  /**
   * A question with one answer (renew a lease at the leader, promote a learner). It may have been answered although this fails.
   * `token` is that of the client behind the question, for etcd members, which check it again.
   * @throws PeerError (a rejected promise) when there is no such peer, the link fails, the other side fails, or after `timeoutMs`.
   */
  ask(
    to: MemberId,
    question: Uint8Array,
    options: { timeoutMs: number; token?: string | undefined },
  ): Promise<Uint8Array>;
  /** Says who gets what arrives. The last caller counts. */
  receive(receiver: PeerReceiver): void;
  /** A peer has been silent for too long. While this is repeated, the link is replaced as soon as a new one works. */
  suspect?(member: MemberId): void;
  /** Whether a silent peer responds to a few bytes on a new connection. False if an error explains its silence. Never rejects. */
  passesSmallPackets?(member: MemberId, timeoutMs: number): Promise<boolean>;
  /** What is known of a member; undefined when it is not among the peers. */
  status(member: MemberId): PeerStatus | undefined;
}

/** What is known of a peer. `activeSinceMs` is monotonic, undefined while there is no link; the two probe results are of the last probe. */
export type PeerStatus = Readonly<{
  isConnected: boolean;
  /** Present while the peer responds, but refuses this member. */
  isTurnedAway?: boolean | undefined;
  activeSinceMs: number | undefined;
  /** Since when the peer's own connection to this member carries messages, questions and snapshots to it. They need no link then. */
  inboundSinceMs?: number | undefined;
  roundTripMs: number | undefined;
  /** Its wall clock minus ours, half a round trip taken into account. */
  clockDifferenceMs: number | undefined;
  /** During a migration: the release of a peer that ran etcd when it was last reached. */
  etcdVersion?: string | undefined;
  /** What the peer has declared on the connections that are open now: empty if nothing, undefined without a connection. */
  capabilities?: readonly string[] | undefined;
}>;

/** Decides from the origin of their data which members may exchange messages. */
export interface OriginJudge {
  /** What this member states about its data in each call to a peer: printable ASCII. */
  claim(): string;
  /** @param claim undefined: the caller's release states none. @returns why the caller is refused, or undefined to admit it. */
  refusal(from: MemberId, claim: string | undefined): string | undefined;
  /**
   * Learns of a call that is refused because it is for another cluster or member, or comes from a removed one.
   * @returns why its origin is refused, if the caller is to be told that instead.
   */
  mismatch?(
    call: Readonly<{ from: MemberId; to: MemberId; isSameCluster: boolean; claim: string | undefined }>,
  ): string | undefined;
}

/** Who gets what arrives from other members. */
export interface PeerReceiver {
  /** Absent: nothing is stated, and every origin is admitted. */
  readonly origins?: OriginJudge | undefined;
  /**
   * What this member declares to its peers when a connection opens, so set the receiver before the first one does.
   * At most 64 names, each of at most 32 lower-case letters, digits and hyphens. Others may be dropped.
   */
  readonly capabilities?: readonly string[] | undefined;
  /** `frame` is a view that is valid only during the call. Must not throw: whatever the bytes are, they are somebody's, not ours. */
  message(from: MemberId, frame: Uint8Array): void;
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
  /** Answers a question. A rejection becomes the asker's PeerError "peer/refused" with its message. */
  answer(from: MemberId, question: Uint8Array): Promise<Uint8Array>;
}

/** A snapshot to be sent. `chunks` may be called again after a broken connection; `close` is called once, at the end. */
export type SnapshotSource = Readonly<{
  /** Says which snapshot it is; the same header means the same bytes. */
  header: Uint8Array;
  sizeBytes: number;
  /** The file that holds the bytes, for a network that has to convert them. */
  path?: string | undefined;
  chunks(fromByte: number): AsyncIterable<Uint8Array>;
  close(): void;
}>;

/** Where the bytes of a snapshot go. Calls come one after the other; after `finish` or `abort` none comes. */
export interface SnapshotSink {
  /** Bytes of that very snapshot (same header) that are here already, from an attempt that broke. */
  readonly receivedBytes: number;
  /** `chunk` belongs to the sink from now on. */
  write(chunk: Uint8Array): Promise<void>;
  /** All bytes are there and their checksum is right. Resolves when the receiver has taken it over. */
  finish(): Promise<void>;
  /** The attempt broke; what was received may be kept for the next, unless the whole was found to be corrupt. */
  abort(options?: { readonly isCorrupt: boolean }): void;
}

/** Why a question to a peer has no answer. */
export type PeerFault =
  | { readonly code: "peer/unknown"; readonly member: MemberId }
  | { readonly code: "peer/unreachable"; readonly member: MemberId; readonly reason: string }
  | { readonly code: "peer/timeout"; readonly member: MemberId }
  | { readonly code: "peer/refused"; readonly member: MemberId; readonly reason: string };

/** How `PeerNetwork.ask` fails. */
export class PeerError extends CodedError<PeerFault> {}
