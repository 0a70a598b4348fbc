import type { Clock, Logger } from "@quorate/common";

const logEveryMs = 30_000;

/** The error for an etcd peer that contacts a member which is not migrating. */
export const etcdPeerRejectionMessage =
  "this Quorate member does not speak etcd's peer protocol; only a member that joins an etcd cluster, or takes over " +
  "etcd's data directory, with --migrate-from-etcd does, and only until the migration is finished";

/** @returns a function that logs a rejected etcd peer. It is rate-limited, because etcd retries ten times a second. */
export function etcdPeerRejectionLogger(ports: { clock: Clock; logger: Logger }): (peer: string) => void {
  let loggedMs = Number.NEGATIVE_INFINITY;
  return (peer) => {
    const nowMs = ports.clock.monotonicMs();
    if (nowMs - loggedMs < logEveryMs) return;
    loggedMs = nowMs;
    ports.logger.warn("refused a peer that runs etcd", {
      "remote-peer-id": peer.slice(0, 16),
      error: etcdPeerRejectionMessage,
    });
  };
}
