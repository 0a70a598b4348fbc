import type { Clock, Logger, MemberId } from "@quorate/common";
import { formatGoDuration } from "@quorate/common/internal";
import type { Envelope } from "@quorate/raft";
import type { CpuLimit } from "../contract/process-ports.js";
import type { CoreObserver } from "../contract/core-options.js";

/** Warns when this member leads and sends its heartbeats late. It is then overloaded, and may cause an election. */
export class HeartbeatMonitor {
  readonly #intervalMs: number;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #observe: CoreObserver;
  readonly #cpuLimit: CpuLimit | undefined;
  readonly #sentAtMs = new Map<MemberId, number>();
  #isLeading = false;

  constructor(
    options: { heartbeatMs: number },
    ports: { clock: Clock; logger: Logger; observe: CoreObserver; cpuLimit?: CpuLimit | undefined },
  ) {
    this.#cpuLimit = ports.cpuLimit;
    this.#intervalMs = options.heartbeatMs;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#observe = ports.observe;
  }

  leaderChanged({ isLeader }: { isLeader: boolean }): void {
    this.#sentAtMs.clear();
    this.#isLeading = isLeader;
  }

  /** These Raft messages are about to be sent. Only the heartbeats among them matter. */
  sending(envelopes: readonly Envelope[]): void {
    if (!this.#isLeading) return;
    for (const { to, message } of envelopes) if (message.kind === "heartbeat") this.#sending(to);
  }

  #sending(to: MemberId): void {
    const nowMs = this.#clock.monotonicMs();
    const sentAtMs = this.#sentAtMs.get(to);
    this.#sentAtMs.set(to, nowMs);
    const lateMs = sentAtMs === undefined ? 0 : nowMs - sentAtMs - 2 * this.#intervalMs;
    if (lateMs <= 0) return;
    this.#observe.heartbeatLate();
    const cause = (this.#cpuLimit?.throttledShare() ?? 0) > 0 ? "its CPU limit" : "slow disk";
    this.#logger.warn(
      `leader failed to send out heartbeat on time; took too long, leader is overloaded likely from ${cause}`,
      {
        to: to.toString(16),
        "heartbeat-interval": formatGoDuration(this.#intervalMs),
        "expected-duration": formatGoDuration(2 * this.#intervalMs),
        "exceeded-duration": formatGoDuration(lateMs),
      },
    );
  }
}
