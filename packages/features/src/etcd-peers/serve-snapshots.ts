import type { EtcdPeers } from "./etcd-peers.js";
import { receiveSnapshot } from "./receive-snapshot.js";
import { sendSnapshot } from "./send-snapshot.js";

/** Exchanges snapshots with etcd members. */
export function serveSnapshots(peers: EtcdPeers): void {
  // One is sent at a time, so memory and disk use do not grow with the receivers. The core bounds how many wait.
  let last: Promise<void> = Promise.resolve();
  peers.translateSnapshots({
    send(to, source) {
      const sending = last.then(() => sendSnapshot(peers, to, source));
      last = sending.catch(() => {}); // The caller gets the error through `sending`.
      return sending;
    },
    receive: (from, message, file) => receiveSnapshot(peers, { from, message, file }),
  });
}
