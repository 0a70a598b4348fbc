import type { Clock, Logger, MemberId, PeerReceiver, Random, SnapshotSource } from "@quorate/common";
import type { RaftpbMessage } from "@quorate/proto";
import type { MigratingMember, MigrationConfig } from "./migrating-member.js";

/** The program that a peer runs. */
export type PeerKind = "etcd" | "quorate";

/** A request to the peer port, with its whole body, which a GET may have too. */
export type RouteRequest = Readonly<{
  method: string;
  path: string;
  headers: Headers;
  body: Uint8Array;
  /** Aborts when the caller has gone. */
  signal: AbortSignal;
}>;

export type Route = (request: RouteRequest) => Promise<Response> | Response;

/** An HTTP request to a peer. It is sent at most once. */
export type PeerRequest = Readonly<{
  method: "GET" | "POST";
  path: string;
  headers?: Readonly<Record<string, string>>;
  body?: Uint8Array;
  timeoutMs: number;
}>;

export type PeerResponse = Readonly<{ status: number; header(name: string): string | undefined; body: Uint8Array }>;

/**
 * Sends a request of Quorate's peer protocol to an etcd member.
 * @param body the request without its first byte, which is its kind.
 * @returns the response that a Quorate member would send. A rejection reaches the core as a PeerError.
 */
export type RequestTranslator = (to: MemberId, body: Uint8Array, options: { timeoutMs: number }) => Promise<Uint8Array>;

/** Converts snapshots between the two formats. */
export type SnapshotTranslator = Readonly<{
  /** Resolves when etcd has stored the snapshot. The caller closes the source. */
  send(to: MemberId, source: SnapshotSource): Promise<void>;
  /** `message` is a MsgSnap for this member. etcd gets 204 when this resolves, and 500 when it rejects. */
  receive(from: MemberId, message: RaftpbMessage, file: AsyncIterable<Uint8Array>): Promise<void>;
}>;

/**
 * The connections to etcd peers of a member whose cluster migrates from etcd, and so has members of both kinds. HTTP
 * routes and request translators are registered with it.
 */
export interface EtcdPeers {
  readonly member: MigratingMember;
  readonly config: MigrationConfig;
  readonly ports: Readonly<{ clock: Clock; random: Random; logger: Logger }>;
  /** The core's end of the peer network, which handles requests and snapshots in Quorate's formats. */
  readonly receiver: PeerReceiver;
  /** Aborts when the migration is finished or the member stops. */
  readonly signal: AbortSignal;
  /** What the peer ran when it was last reached; undefined if it has not been reached since the start. */
  kindOf(member: MemberId): PeerKind | undefined;
  /** The release of an etcd peer, such as `3.4.23`. */
  versionOf(member: MemberId): string | undefined;
  /** Serves a path of the peer port, or all paths below one that ends with a slash. */
  route(path: string, route: Route): void;
  /** Resolves with any status. @throws PeerError when there is no response. */
  call(to: MemberId, request: PeerRequest): Promise<PeerResponse>;
  /** @param kind a value of `PeerRequestKind`. Without a translator, a request of that kind to etcd fails at once. */
  translateRequest(kind: number, translator: RequestTranslator): void;
  translateSnapshots(translator: SnapshotTranslator): void;
  /** Posts a MsgSnap and a finished bbolt file. @throws unless etcd answers 204. */
  uploadSnapshot(to: MemberId, message: Partial<RaftpbMessage>, file: AsyncIterable<Uint8Array>): Promise<void>;
}
