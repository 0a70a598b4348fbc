import { ConnectionRoom } from "@quorate/transport";
import { defaultLimits } from "@quorate/transport/internal";

/** Files that a member keeps for its log, its database and copies of it, and for connections that it opens itself. */
const ownFiles = 150;
/** What Node keeps open for a thread, and what the thread opens of the database. */
const threadFiles = 16;
/** Connections to the peer ports, and to the metrics ports: at most this many each, and these parts of all files. */
const othersMax = 1000;
const peersShare = 1 / 8;
const metricsShare = 1 / 32;
/** Several ports of one kind divide this part of its connections equally, and share the rest. */
const reservedShare = 1 / 8;

type Kind = "clients" | "peers" | "metrics";

/** Each kind of port has its own limit: members must reach each other however many clients and monitors there are. */
export type ConnectionRooms = Readonly<Record<Kind, ConnectionRoom>>;

/**
 * Leaves a member the files that it needs: one that cannot begin a new segment of its log has to end.
 * @param filesMax how many files the process may have open; 0: nobody knows.
 * @param ports how many there are of each kind.
 * @param frontThreads threads that serve clients, each with its own listener for each port.
 */
export function connectionRooms(
  filesMax: number,
  ports: Readonly<Record<Kind, number>>,
  frontThreads = 0,
): ConnectionRooms {
  const { maxConnections } = defaultLimits;
  const origin = `this process may open ${filesMax} files: LimitNOFILE= of its unit, or ulimit -n, can allow more`;
  const roomFor = (portCount: number, files: number, most: number, threads = 1): ConnectionRoom => {
    const listeners = portCount * threads;
    const total = filesMax === 0 ? maxConnections : Math.min(files, most);
    const reserved = portCount > 1 ? Math.ceil((total * reservedShare) / listeners) : 0;
    const max = Math.max(0, total - listeners * reserved);
    return new ConnectionRoom({ max, reserved, origin: total < most ? origin : undefined });
  };
  const peers = Math.min(othersMax, Math.floor(filesMax * peersShare));
  const metrics = ports.metrics === 0 ? 0 : Math.min(othersMax, Math.floor(filesMax * metricsShare));
  const clients =
    Math.max(filesMax - ownFiles - frontThreads * threadFiles - peers, Math.floor(filesMax / 2)) - metrics;
  return {
    clients: roomFor(ports.clients, clients, maxConnections, Math.max(1, frontThreads)),
    peers: roomFor(ports.peers, peers, othersMax),
    metrics: roomFor(ports.metrics, metrics, othersMax),
  };
}
