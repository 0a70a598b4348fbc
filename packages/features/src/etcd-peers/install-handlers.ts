import type { EtcdPeers } from "./etcd-peers.js";
import { serveMemberStatus } from "./serve-member-status.js";
import { serveRequests } from "./serve-requests.js";
import { serveSnapshots } from "./serve-snapshots.js";

/** Each of these registers HTTP routes for etcd's requests, and translators for this member's requests to etcd. */
const installers: readonly ((peers: EtcdPeers) => void)[] = [serveMemberStatus, serveRequests, serveSnapshots];

/** Registers everything in etcd's peer protocol other than Raft messages. */
export function installHandlers(peers: EtcdPeers): void {
  for (const install of installers) install(peers);
}
