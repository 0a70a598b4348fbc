import type { PeerLoad } from "@quorate/core/condition";
import { linkFaults, serviceCauses } from "@quorate/core/contract";
import { databaseBytesOf } from "@quorate/state-machine";
import type { Metrics } from "@quorate/telemetry";
import type { Family, FamilySpec, GaugeCell } from "@quorate/telemetry/internal";
import type { Member } from "../member/member.js";

/** `To` is the peer's hexadecimal ID, as in etcd's peer metrics, so that queries can join the two. */
const peerLabels = ["To", "name"];

const peerGauges: Readonly<Record<string, readonly [help: string, read: (peer: PeerLoad) => number | undefined]>> = {
  quorate_peer_connected: [
    "Whether the peer is connected (1) or not (0).",
    ({ status }) => Number(status?.isConnected === true),
  ],
  quorate_peer_round_trip_seconds: [
    "Round-trip time of the last probe to the peer.",
    ({ status }) => (status?.isConnected === true ? seconds(status.roundTripMs) : undefined),
  ],
  quorate_peer_clock_difference_seconds: [
    "Clock offset at the last probe: the peer's clock minus the local clock.",
    ({ status }) => (status?.isConnected === true ? seconds(status.clockDifferenceMs) : undefined),
  ],
  quorate_peer_lag_entries: [
    "Replication lag: log entries that the peer has not acknowledged. Reported by the leader only.",
    ({ replication }) => replication?.lagEntries,
  ],
  quorate_peer_inflight_messages: [
    "Append messages in flight to the peer. Reported by the leader only.",
    ({ replication }) => replication?.inflight,
  ],
};

/**
 * Metrics that etcd lacks, which `metrics.own` registers: the lengths of the member's queues, and the state of its
 * peers.
 * All are read at each scrape.
 */
export function collectLoad(metrics: Metrics, member: Member): void {
  const gauge = (name: string, help: string, labels: readonly string[] = []): Family<GaugeCell> => {
    const spec: FamilySpec = { type: "gauge", help, labels };
    return metrics.own(name, spec) as Family<GaugeCell>;
  };
  const uncommitted = gauge("quorate_uncommitted_entries", "Log entries waiting for a disk sync or a quorum.");
  const unapplied = gauge("quorate_unapplied_entries", "Committed log entries that have not been applied yet.");
  const queuedTasks = gauge(
    "quorate_queued_tasks",
    "Reads and other client work waiting for a share of the main thread.",
  );
  const queuedWrites = gauge("quorate_queued_writes", "Client writes waiting to be proposed.");
  const writeBufferBytes = gauge(
    "quorate_mvcc_head_bytes",
    "Size of the write buffer: bytes of changes not yet flushed to the database.",
  );
  const format = gauge("quorate_mvcc_data_format", "Data format of the database: 1 or 2.");
  const converted = gauge("quorate_mvcc_converted", "Whether every record has format 2 (1) or not yet (0).");
  const uncompressed = gauge(
    "quorate_mvcc_uncompressed_bytes",
    "Bytes of the database that would be in use without compression: about the size of a snapshot for etcd.",
  );
  const quotaUsed = gauge("quorate_mvcc_quota_used_bytes", "Bytes that count against the quota.");
  const watchLag = gauge("quorate_watch_lag_revisions", "Lag of the slowest watcher, in revisions.");
  const level = gauge(
    "quorate_service_level",
    "How far the member sends clients elsewhere for this cause: 0 not at all, 1 degraded, 2 to 5 unavailable.",
    ["cause"],
  );
  const linkFault = gauge(
    "quorate_peer_link_fault",
    "Whether the link to the peer has this fault (1) or not (0): cut, lossy, slow or drops-large-packets.",
    [...peerLabels, "fault"],
  );
  const peers = Object.entries(peerGauges).map(([name, [help, read]]) => ({
    family: gauge(name, help, peerLabels),
    read,
  }));
  metrics.onCollect(() => {
    const load = member.core.load();
    uncommitted.with().set(load.uncommitted);
    unapplied.with().set(load.unapplied);
    queuedTasks.with().set(load.queuedTasks);
    queuedWrites.with().set(load.queuedWrites);
    writeBufferBytes.with().set(member.state.mvcc.writeBufferBytes());
    format.with().set(member.state.mvcc.format);
    converted.with().set(Number(member.state.mvcc.isConverted));
    uncompressed.with().set(member.state.mvcc.uncompressedBytes());
    quotaUsed.with().set(databaseBytesOf(member.state.mvcc));
    watchLag.with().set(member.watchHub.lag());
    const { service } = member.core.availability;
    for (const cause of serviceCauses)
      if (cause !== "none") level.with(cause).set(cause === service.cause ? service.level : 0);
    linkFault.reset();
    for (const { id, name } of load.peers)
      for (const fault of linkFaults)
        linkFault.with(id.toString(16), name, fault).set(Number(member.core.linkState(id) === fault));
    for (const { family, read } of peers) {
      family.reset(); // Drop the series whose values are no longer known.
      for (const peer of load.peers) {
        const value = read(peer);
        if (value !== undefined) family.with(peer.id.toString(16), peer.name).set(value);
      }
    }
  });
}

function seconds(ms: number | undefined): number | undefined {
  return ms === undefined ? undefined : ms / 1000;
}
