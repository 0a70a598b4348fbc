import type { Clock, Logger } from "@quorate/common";

const logEveryMs = 30_000;

/** Why a member that is not migrating has nothing to do with etcd members. */
export const etcdRefusal =
  "this Quorate member does not speak etcd's peer protocol; only a member that joins an etcd cluster, or takes over " +
  "etcd's data directory, with --migrate-from-etcd does, and only until the migration is finished";

/** @returns what logs a contact with etcd. That retries ten times a second, so most contacts are not logged. */
export function etcdRefusalLog(ports: { clock: Clock; logger: Logger }): (peer: string) => void {
  let loggedMs = Number.NEGATIVE_INFINITY;
  return (peer) => {
    const nowMs = ports.clock.monotonicMs();
    if (nowMs - loggedMs < logEveryMs) return;
    loggedMs = nowMs;
    ports.logger.warn("refused a peer that runs etcd", { "remote-peer-id": peer.slice(0, 16), error: etcdRefusal });
  };
}
