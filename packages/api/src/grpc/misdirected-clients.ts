import type { Clock, Logger } from "@quorate/common";
import { RejectionLog } from "@quorate/common/internal";
import { Code, type GrpcServices } from "@quorate/transport";
import { rejectUnregistered } from "./unimplemented-methods.js";

/**
 * Rejects the client API on the peer port with a message that names the mistake, and logs the client's address. etcd
 * 3.4 and 3.5 serve clients there too, so the endpoints of some clients have that port.
 */
export function rejectClientsAtPeerPort(peerServices: GrpcServices, ports: { clock: Clock; logger: Logger }): void {
  const log = new RejectionLog("rejected a client request at the peer port", ports);
  const message = "this is the member's peer port, which does not serve clients; use one of its client URLs";
  rejectUnregistered(peerServices, ({ peer, metadata }) => {
    log.add(message, { "remote-addr": peer.remoteAddress, "user-agent": metadata.get("user-agent")?.slice(0, 100) });
    return { code: Code.Unimplemented, message };
  });
}
