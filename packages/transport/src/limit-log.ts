import type { Clock, Counter, Logger, Meter } from "@quorate/common";
import { joinHostPort, RejectionLog, unmappedAddress } from "@quorate/common/internal";
import type { Limits } from "./limits.js";

/**
 * A limit by its name in `Limits`, the largest message of a WebSocket, or "memory" if the embedding program (its
 * `ConnectionGate`) has none left.
 */
export type LimitName = keyof Limits | "webSocketBytesMax" | "memory";

/** The other end of a connection. */
export type RemoteEnd = Readonly<{ remoteAddress?: string | undefined; remotePort?: number | undefined }>;

/**
 * Counts the connections and streams that a listener closes because of a limit, and logs a warning at most every ten
 * seconds per limit.
 */
export class LimitLog {
  readonly #ports: Readonly<{ clock: Clock; logger: Logger }>;
  readonly #logs = new Map<string, RejectionLog>();
  readonly #connections: Counter;
  readonly #streams: Counter;

  constructor(ports: { clock: Clock; logger: Logger; meter: Meter }) {
    this.#ports = ports;
    const common = { unit: "1", labels: ["limit"] } as const;
    this.#connections = ports.meter.counter({
      name: "transport.connections_closed_by_limit",
      description: "Connections that the server closed or refused because of a limit.",
      ...common,
    });
    this.#streams = ports.meter.counter({
      name: "transport.streams_closed_by_limit",
      description: "HTTP/2 streams that the server ended or refused because of a limit.",
      ...common,
    });
  }

  connectionClosed(limit: LimitName, remote: RemoteEnd, reason: string): void {
    this.#connections.add(1, { limit });
    this.#warn("closed a connection that exceeded a limit", limit, remote, reason);
  }

  connectionRefused(remote: RemoteEnd, reason: string, limit: LimitName = "maxConnections"): void {
    this.#connections.add(1, { limit });
    this.#warn("refused connections", limit, remote, reason);
  }

  streamClosed(limit: LimitName, remote: RemoteEnd, reason: string): void {
    this.#streams.add(1, { limit });
    this.#warn("ended a request that exceeded a limit", limit, remote, reason);
  }

  #warn(message: string, limit: LimitName, remote: RemoteEnd, reason: string): void {
    const key = `${message} ${limit}`;
    const log = this.#logs.getOrInsertComputed(key, () => new RejectionLog(message, this.#ports));
    log.add(reason, { limit, "remote-addr": addressOf(remote) });
  }
}

function addressOf({ remoteAddress = "", remotePort = 0 }: RemoteEnd): string {
  return remoteAddress === "" ? "" : joinHostPort(unmappedAddress(remoteAddress), remotePort); // empty for a unix socket
}
