import type { PeerInfo } from "@quorate/transport";
import type { ListenerScheduler } from "@quorate/transport/internal";
import type { Flow, Flows } from "../../core/schedule/flows.js";
import type { Scheduler } from "../../core/schedule/scheduler.js";
import { connectionOf } from "../grpc/caller.js";
import type { Turn } from "../../ports/turn.js";

export type Scheduling = Readonly<{ scheduler: Scheduler; flows: Flows }>;

/** So little input is parsed at once, so that lease renewals, probes and pings do not queue. */
const urgentBytesMax = 1024;

/**
 * Puts the work on client connections under the scheduler of its thread: TLS handshakes, parsing, JSON and pages.
 * Until a member has been joined there is none, and that work is done as it comes.
 */
export class ConnectionWork implements ListenerScheduler {
  scheduling: Scheduling | undefined;
  readonly #turn: Turn;

  constructor(ports: { turn: Turn }) {
    this.#turn = ports.turn;
  }

  get stepBytes(): number {
    return this.scheduling?.scheduler.isQueueLong === true ? urgentBytesMax : Number.POSITIVE_INFINITY;
  }

  accepted(): void {
    this.scheduling?.scheduler.accepted();
  }

  mayRead(peer: PeerInfo, bytes: number): boolean {
    const { scheduling } = this;
    if (scheduling === undefined) return true;
    if (scheduling.scheduler.isFree && !scheduling.scheduler.isQueueLong) return true;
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
