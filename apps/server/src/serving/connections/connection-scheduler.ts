import { connectionOf } from "@quorate/api/grpc";
import type { Turn } from "@quorate/core/contract";
import type { Flow, Flows, Scheduler } from "@quorate/core/schedule";
import type { PeerInfo } from "@quorate/transport";
import type { ListenerScheduler } from "@quorate/transport/internal";

/** A thread's fair scheduler, and its table of flows. A flow has the requests of one user on one connection. */
export type Scheduling = Readonly<{ scheduler: Scheduler; flows: Flows }>;

/** Input up to this size is parsed immediately, so that lease renewals, probes and pings do not queue. */
const immediateInputBytesMax = 1024;

/**
 * Submits the work on client connections (TLS handshakes, parsing, JSON and HTTP pages) to the thread's fair scheduler.
 * The work is charged to the connection's flow, which is the unit of fair queueing. Until the member is attached there
 * is no scheduler, and work runs as it arrives.
 */
export class ConnectionScheduler implements ListenerScheduler {
  scheduling: Scheduling | undefined;
  readonly #nextIteration: Turn;

  constructor(ports: { turn: Turn }) {
    this.#nextIteration = ports.turn;
  }

  /** The most bytes of a connection's deferred input that are parsed before other connections get a turn. */
  get stepBytes(): number {
    return this.scheduling?.scheduler.isQueueLong === true ? immediateInputBytesMax : Number.POSITIVE_INFINITY;
  }

  accepted(): void {
    this.scheduling?.scheduler.connectionAccepted();
  }

  mayRead(peer: PeerInfo, bytes: number): boolean {
    const { scheduling } = this;
    if (scheduling === undefined) return true;
    if (scheduling.scheduler.canRunNow && !scheduling.scheduler.isQueueLong) return true;
    return bytes <= immediateInputBytesMax && !scheduling.scheduler.isFlooding(flowOf(scheduling, peer));
  }

  run(peer: PeerInfo, run: () => void): void {
    const { scheduling } = this;
    if (scheduling === undefined) run();
    else scheduling.scheduler.runNow({ flow: flowOf(scheduling, peer), request: undefined, costMsMin: undefined, run });
  }

  defer(peer: PeerInfo, run: () => void, costMsMin?: number): void {
    const { scheduling } = this;
    if (scheduling === undefined) this.#nextIteration(run);
    else scheduling.scheduler.enqueueInput({ flow: flowOf(scheduling, peer), request: undefined, costMsMin, run });
  }
}

/**
 * A flow has the requests of one user on one connection. Unparsed input has no user yet, so it counts for the
 * connection's latest one.
 */
function flowOf({ flows }: Scheduling, peer: PeerInfo): Flow {
  return flows.latestOf(connectionOf(peer));
}
