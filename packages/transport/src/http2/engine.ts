import type { Clock, Logger, Random } from "@quorate/common";
import type { LimitLog } from "../limit-log.js";
import type { Limits } from "../limits.js";
import type { TimingWheel } from "../timing-wheel.js";
import type { Admission } from "./admission.js";
import type { BufferPool } from "./output.js";
import type { QueuedMemory } from "./queued-memory.js";

/** Identifies the remote end of a connection. */
export interface PeerInfo {
  /** IP address without port; the empty string for a unix socket. */
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly isTls: boolean;
  /** Common name of the verified client certificate, or undefined. */
  readonly commonName: string | undefined;
}

/** The counters and gauges of a listener. They are plain numbers, which metrics read on demand. */
export class ListenerCounters {
  connections = 0;
  connectionsTotal = 0;
  streams = 0;
  streamsTotal = 0;
  bytesIn = 0;
  bytesOut = 0;
  /** Request bytes held for unfinished or unread messages. */
  heldBytes = 0;
  /** Bytes of requests that handlers are working on, small ones excepted. */
  handledBytes = 0;
  /** Response bytes that wait for the peer's window or for the socket. */
  queuedBytes = 0;
  /** Cancelled calls whose handlers are still running. */
  cancelledWork = 0;
  resetsByPeer = 0;
  resetsByUs = 0;
  goawaysForAbuse = 0;
  /** Connections that were closed to free the memory of their unsent responses. */
  droppedForMemory = 0;
}

/** The limits, ports, timers and memory accounting that all HTTP/2 connections of one listener share. */
export interface Engine {
  readonly limits: Limits;
  /** If false, TLS connections send no keep-alive pings and accept any from the client. */
  readonly keepAliveOverTls?: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly pool: BufferPool;
  readonly counts: ListenerCounters;
  /** Decides when a large request message gets the memory and the flow-control window to arrive. */
  readonly admission: Admission;
  /** The memory that unsent responses occupy. */
  readonly queued: QueuedMemory;
  readonly limitLog: LimitLog;
  /** May refuse a new stream for lack of memory, given the stream counts of its connection and of the listener. */
  readonly gate?: { admitsStream(own: number, total: number): boolean } | undefined;
  /** Deadlines of calls. */
  readonly deadlines: TimingWheel;
  /** Coarse timers for the keep-alive and timeouts of connections. */
  readonly timers: TimingWheel;
  /** Schedules a flush at the end of this event loop iteration, for output that was produced outside a read. */
  flushLater(connection: { flush(): void }): void;
  /** Called when unsent responses exceed the listener's limit. Drops the connections that have been stalled longest. */
  dropLongestStalled(): void;
}
