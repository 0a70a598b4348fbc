import type { Counter, Gauge, Histogram, MemberId, Meter } from "@quorate/common";
import { formatId } from "@quorate/common/internal";

/** The metrics of the peer network. Their labels are member IDs in hexadecimal. */
export class PeerMetrics {
  readonly sent: Counter;
  readonly received: Counter;
  readonly sendFailures: Counter;
  readonly receiveFailures: Counter;
  readonly roundTrip: Histogram;
  private readonly active: Gauge;
  private readonly disconnected: Counter;
  private readonly snapshots: Readonly<Record<"send" | "receive", SnapshotMetrics>>;

  constructor(meter: Meter) {
    this.snapshots = { send: snapshotMetrics(meter, "send"), receive: snapshotMetrics(meter, "receive") };
    const to = { labels: ["To"] };
    const from = { labels: ["From"] };
    const pair = { labels: ["Local", "Remote"] };
    this.sent = meter.counter({ name: "transport.peer.sent", unit: "By", description: "Bytes to a peer.", ...to });
    this.received = meter.counter({
      name: "transport.peer.received",
      unit: "By",
      description: "Bytes from a peer.",
      ...from,
    });
    this.sendFailures = meter.counter({
      name: "transport.peer.send_failures",
      unit: "1",
      description: "Messages to a peer that were dropped, and links that broke.",
      ...to,
    });
    this.receiveFailures = meter.counter({
      name: "transport.peer.receive_failures",
      unit: "1",
      description: "Messages from a peer that could not be read.",
      ...from,
    });
    this.roundTrip = meter.histogram({
      name: "transport.peer.round_trip",
      unit: "s",
      description: "Probe round trip.",
      buckets: Array.from({ length: 16 }, (_, power) => 0.0001 * 2 ** power),
      ...to,
    });
    this.active = meter.gauge({
      name: "transport.peer.active",
      unit: "1",
      description: "Live peer connections per pair.",
      ...pair,
    });
    this.disconnected = meter.counter({
      name: "transport.peer.disconnected",
      unit: "1",
      description: "Peer disconnects.",
      ...pair,
    });
  }

  /** Records that the link (the outgoing connections) from `local` to `remote` went up or down. */
  recordLinkState(local: MemberId, remote: MemberId, isUp: boolean): void {
    const labels = { Local: formatId(local), Remote: formatId(remote) };
    this.active.set(isUp ? 1 : 0, labels);
    if (!isUp) this.disconnected.add(1, labels);
  }

  /** Records the start of a snapshot transfer. @returns a function that records its end. */
  startSnapshot(
    direction: "send" | "receive",
    peer: MemberId,
  ): (end: Readonly<{ isSuccess: boolean; tookMs: number }>) => void {
    const metrics = this.snapshots[direction];
    const labels = direction === "send" ? { To: formatId(peer) } : { From: formatId(peer) };
    metrics.running.set(1, labels); // There is at most one transfer per peer.
    return ({ isSuccess, tookMs }) => {
      metrics.running.set(0, labels);
      (isSuccess ? metrics.successes : metrics.failures).add(1, labels);
      if (isSuccess) metrics.duration.record(tookMs / 1000, labels);
    };
  }
}

type SnapshotMetrics = {
  readonly successes: Counter;
  readonly failures: Counter;
  readonly running: Gauge;
  readonly duration: Histogram;
};

function snapshotMetrics(meter: Meter, direction: "send" | "receive"): SnapshotMetrics {
  const labels = [direction === "send" ? "To" : "From"];
  const name = (what: string): string => `transport.snapshot.${direction}.${what}`;
  return {
    successes: meter.counter({ name: name("success"), unit: "1", description: "Snapshots that arrived.", labels }),
    failures: meter.counter({
      name: name("failures"),
      unit: "1",
      description: "Snapshots that did not arrive.",
      labels,
    }),
    running: meter.gauge({ name: name("running"), unit: "1", description: "Snapshots on their way.", labels }),
    duration: meter.histogram({
      name: name("duration"),
      unit: "s",
      description: "Time a snapshot takes.",
      labels,
      buckets: Array.from({ length: 10 }, (_, power) => 0.1 * 2 ** power),
    }),
  };
}
