import { ConnectionRoom } from "@quorate/transport";
import { defaultLimits } from "@quorate/transport/internal";

/** File descriptors reserved for the WAL, the database and its copies, and outgoing connections. */
const reservedDescriptors = 150;
/** File descriptors for each API thread: Node's own, and those of its database connection. */
const descriptorsPerThread = 16;
/** Peer and metrics connections are each limited to this number, and to the following fractions of the descriptors. */
const nonClientConnectionsMax = 1000;
const peersShare = 1 / 8;
const metricsShare = 1 / 32;
/** With several ports of one kind, this fraction of its connections is reserved for them in equal parts. */
const reservedShare = 1 / 8;

type Kind = "clients" | "peers" | "metrics";

/**
 * Each kind of port has its own limit (`ConnectionRoom`): members must reach each other however many clients and
 * monitors there are.
 */
export type ConnectionLimits = Readonly<Record<Kind, ConnectionRoom>>;

/**
 * Divides the process's file descriptors so that connections cannot exhaust them: a member that cannot create a WAL
 * segment has to exit.
 * @param descriptorsMax the limit on open files, or 0 if unknown.
 * @param ports the number of listening ports of each kind.
 * @param apiThreads threads that serve clients, each with its own listener for each port.
 */
export function connectionLimits(
  descriptorsMax: number,
  ports: Readonly<Record<Kind, number>>,
  apiThreads = 0,
): ConnectionLimits {
  const { maxConnections } = defaultLimits;
  // Explains the limit to the operator, if it results from the number of file descriptors.
  const origin = `this process may open ${descriptorsMax} files: LimitNOFILE= of its unit, or ulimit -n, can allow more`;
  const limitFor = (portCount: number, files: number, connectionsMax: number, threads = 1): ConnectionRoom => {
    const listeners = portCount * threads;
    const total = descriptorsMax === 0 ? maxConnections : Math.min(files, connectionsMax);
    const reserved = portCount > 1 ? Math.ceil((total * reservedShare) / listeners) : 0;
    const max = Math.max(0, total - listeners * reserved);
    return new ConnectionRoom({ max, reserved, origin: total < connectionsMax ? origin : undefined });
  };
  const peers = Math.min(nonClientConnectionsMax, Math.floor(descriptorsMax * peersShare));
  const metrics =
    ports.metrics === 0 ? 0 : Math.min(nonClientConnectionsMax, Math.floor(descriptorsMax * metricsShare));
  const clients =
    Math.max(
      descriptorsMax - reservedDescriptors - apiThreads * descriptorsPerThread - peers,
      Math.floor(descriptorsMax / 2),
    ) - metrics;
  return {
    clients: limitFor(ports.clients, clients, maxConnections, Math.max(1, apiThreads)),
    peers: limitFor(ports.peers, peers, nonClientConnectionsMax),
    metrics: limitFor(ports.metrics, metrics, nonClientConnectionsMax),
  };
}
