import type { ListenerScheduler, PeerInfo } from "@quorate/transport";
import type { Flow, Flows } from "../core/schedule/flows.js";
import type { Scheduler } from "../core/schedule/scheduler.js";
import { connectionOf } from "../front/caller.js";
import type { Turn } from "../ports/turn.js";

export type Scheduling = Readonly<{ scheduler: Scheduler; flows: Flows }>;

/** So little input is parsed at once, so that lease renewals, probes and pings do not queue. */
const urgentBytesMax = 1024;
/** One read can hold 2,000 requests. With so many tasks queued, connections add theirs a few at a time. */
const longQueueTasks = 4096;

/**
 * Puts the work on client connections under the core's scheduler: TLS handshakes, parsing, JSON and pages.
 * An API thread has no scheduler, and does that work as it comes.
 */
export class ConnectionWork implements ListenerScheduler {
  scheduling: Scheduling | undefined;
  readonly #turn: Turn;

  constructor(ports: { turn: Turn }) {
    this.#turn = ports.turn;
  }

  get stepBytes(): number {
    return (this.scheduling?.scheduler.backlog ?? 0) < longQueueTasks ? Number.POSITIVE_INFINITY : urgentBytesMax;
  }

  mayRead(peer: PeerInfo, bytes: number): boolean {
    const { scheduling } = this;
    if (scheduling === undefined) return true;
    if (scheduling.scheduler.isFree && scheduling.scheduler.backlog < longQueueTasks) return true;
    return bytes <= urgentBytesMax && !scheduling.scheduler.isFlooding(flowOf(scheduling, peer));
  }

  run(peer: PeerInfo, run: () => void): void {
    const { scheduling } = this;
    if (scheduling === undefined) run();
    else scheduling.scheduler.runNow({ flow: flowOf(scheduling, peer), request: undefined, costMsMin: undefined, run });
  }

  defer(peer: PeerInfo, run: () => void, costMsMin?: number): void {
    const { scheduling } = this;
    if (scheduling === undefined) this.#turn(run);
    else scheduling.scheduler.enqueueInput({ flow: flowOf(scheduling, peer), request: undefined, costMsMin, run });
  }
}

function flowOf({ flows }: Scheduling, peer: PeerInfo): Flow {
  return flows.latestOf(connectionOf(peer));
}
