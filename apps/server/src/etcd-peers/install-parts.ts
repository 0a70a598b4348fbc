import type { EtcdPeers } from "./etcd-peers.js";
import { serveMemberFacts } from "./member-facts.js";
import { serveQuestions } from "./serve-questions.js";
import { serveSnapshots } from "./serve-snapshots.js";

/** Each of these registers its routes and translators. */
const parts: readonly ((peers: EtcdPeers) => void)[] = [serveMemberFacts, serveQuestions, serveSnapshots];

/** Registers everything in etcd's peer protocol other than Raft messages. */
export function installParts(peers: EtcdPeers): void {
  for (const install of parts) install(peers);
}
