import type { Logger, MemberId } from "@quorate/common";
import { formatId } from "@quorate/common/internal";

// Logs changes of a link, this member's outgoing connections to one peer. The messages are etcd's, because the entry
// point scripts of container images wait for them, and monitors count them.

type Link = Readonly<{ self: MemberId; peer: MemberId }>;

const fieldsOf = ({ self, peer }: Link) => ({ "local-member-id": formatId(self), "remote-peer-id": formatId(peer) });

/**
 * Call this only once the peer has accepted the handshake, because scripts conclude from these lines that this member
 * still belongs to the cluster.
 */
export function logLinkUp(logger: Logger, link: Link): void {
  logger.info("peer became active", { "peer-id": formatId(link.peer) });
  logger.info("established TCP streaming connection with remote peer", fieldsOf(link));
}

export function logLinkLost(logger: Logger, link: Link, error: string): void {
  logger.warn("lost TCP streaming connection with remote peer", { ...fieldsOf(link), error });
  logger.warn("peer became inactive (message send to peer failed)", { "peer-id": formatId(link.peer), error });
}
