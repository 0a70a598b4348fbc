import { type Caller, encodeClientLabel, encodeConnection } from "@quorate/core/contract";
import type { PeerInfo } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";
import type { ApiLayer } from "./api-layer.js";

/**
 * The credentials of a call. They are read even while authentication is disabled, which can change before the call is
 * served.
 */
export function callerOf(api: ApiLayer, call: CallInfo): Caller {
  const { metadata, peer } = call;
  const { connection, anonymous } = connectionInfoOf(call);
  const token = metadata.get("token") ?? metadata.get("authorization");
  if (token !== undefined) return { token: withoutScheme(token), certificateName: undefined, connection };
  // An external gRPC gateway presents its own certificate, which does not identify the original caller.
  const usesCertificateName = api.authenticatesByCertificate && metadata.get("grpcgateway-accept") === undefined;
  return usesCertificateName ? { token: undefined, certificateName: peer.commonName, connection } : anonymous;
}

/**
 * Whether the client is etcd's Go client, which logs in before it opens a stream, and resumes its watches after
 * `Unavailable`. Other clients would lose all watches of a stream that is ended.
 */
export function reauthenticatesPerStream({ metadata }: CallInfo): boolean {
  return metadata.get("client-api-version") !== undefined && metadata.get("user-agent")?.includes("grpc-go/") === true;
}

/** `label` is a certificate name that identifies the client in reports, and does not authenticate it. */
export type LabeledPeer = PeerInfo & Readonly<{ label?: string | undefined }>;

type ConnectionInfo = Readonly<{ client: string; connection: string; anonymous: Caller }>;

/** A client sends the same user agent on all calls of a connection, so it is read once. */
const connectionInfos = new WeakMap<PeerInfo, ConnectionInfo>();
/** Unix sockets have no port, and get negative numbers instead. */
let lastUnixId = 0;

/** The client's address and user agent, which are recorded in the metadata of the revisions that it writes. */
export function clientDescriptionOf(call: CallInfo): string {
  return connectionInfoOf(call).client;
}

/** The encoded `ClientConnection` of a peer. Its user agent is unknown before its first call. */
export function connectionOf(peer: PeerInfo): string {
  return connectionInfos.get(peer)?.connection ?? encodePeer(peer, "");
}

// `client` labels the client in revision metadata, `connection` identifies its connection for fair scheduling, and
// `anonymous` is the caller of its requests without credentials.
function connectionInfoOf({ metadata, peer }: CallInfo): ConnectionInfo {
  let info = connectionInfos.get(peer);
  if (info === undefined) {
    const userAgent = metadata.get("grpcgateway-user-agent") ?? metadata.get("user-agent") ?? "";
    const connection = encodePeer(peer, userAgent);
    const anonymous = { token: undefined, certificateName: undefined, connection };
    info = { client: encodeClientLabel(peer.remoteAddress, userAgent), connection, anonymous };
    connectionInfos.set(peer, info);
  }
  return info;
}

function encodePeer(
  { remoteAddress, remotePort, label = "", commonName = label }: LabeledPeer,
  userAgent: string,
): string {
  const id = remotePort === 0 ? --lastUnixId : remotePort;
  return encodeConnection({ id, address: remoteAddress, certificateName: commonName, userAgent });
}

function withoutScheme(token: string): string {
  return token.startsWith("Bearer ") ? token.slice(7) : token;
}
