import type { CallInfo, PeerInfo } from "@quorate/transport";
import { clientText } from "../core/contract/client-text.js";
import { anybody, type Caller } from "../core/contract/core-link.js";
import type { Front } from "./front.js";

/**
 * Who makes a call. Nobody looks for that while authorization is off: most clusters never turn it
 * on. A front that may not know yet that it is on looks always.
 */
export function callerOf(front: Front, call: CallInfo): Caller {
  return front.state.needsCallers || front.isRemote ? readCaller(front, call) : anybody;
}

/**
 * The same, also while authorization is off: for a stream, which may still be open when it is
 * turned on.
 */
export function readCaller(front: Front, { metadata, peer }: CallInfo): Caller {
  const token = metadata.get("token") ?? metadata.get("authorization");
  if (token !== undefined) return { token: withoutScheme(token), certifiedName: undefined };
  // A gateway shows its own certificate, whoever has sent the call.
  const isNamed = front.takesCertificateNames && metadata.get("grpcgateway-accept") === undefined;
  return { token: undefined, certifiedName: isNamed ? peer.commonName : undefined };
}

/** Programs call themselves the same on all calls of a connection, so it is read once. */
const clients = new WeakMap<PeerInfo, string>();

/** The client's address and program, for the history of keys. */
export function clientOf({ metadata, peer }: CallInfo): string {
  let client = clients.get(peer);
  if (client === undefined) {
    const program = metadata.get("grpcgateway-user-agent") ?? metadata.get("user-agent") ?? "";
    client = clientText(peer.remoteAddress, program);
    clients.set(peer, client);
  }
  return client;
}

function withoutScheme(token: string): string {
  return token.startsWith("Bearer ") ? token.slice(7) : token;
}
