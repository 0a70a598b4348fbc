import { encodePeerRequest, PeerRequestKind } from "@quorate/core/peers";
import { requestFromEtcd } from "./request-from-etcd.js";
import type { EtcdPeers } from "./etcd-peers.js";
import { handleEtcdRequest, type LocalMember } from "./request-routes.js";
import { etcdRequestPaths } from "./request-constants.js";

/** Connects lease renewal, TTL, promotion and HashKV with etcd members, in both directions. */
export function serveRequests(peers: EtcdPeers): void {
  const { member } = peers;
  const local: LocalMember = {
    cluster: member.cluster,
    respond: (request) => peers.receiver.answer(member.id, request),
    revision: () => member.state.mvcc.revision,
    // An etcd leader raises the CORRUPT alarm for a different hash, so it gets only one that is known to match.
    mayRevealHash: (revision) => peers.member.core.migration.mayRevealHash(revision),
  };
  for (const served of Object.values(etcdRequestPaths)) {
    peers.route(served, ({ method, path, headers, body }) =>
      handleEtcdRequest({ method, path, body, clusterId: headers.get("x-etcd-cluster-id") ?? undefined }, local),
    );
  }
  const { leaseRenew, leaseTimeToLive, memberPromote, hashKv } = PeerRequestKind;
  for (const kind of [leaseRenew, leaseTimeToLive, memberPromote, hashKv]) {
    peers.translateRequest(kind, (to, body, options) =>
      requestFromEtcd(to, encodePeerRequest(kind, body), options, (request) => peers.call(to, request)),
    );
  }
}
