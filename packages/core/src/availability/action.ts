// The outputs of fault masking, which moves clients and the leadership away from a faulty member or network link.
import type { MemberId } from "@quorate/common";
import type { ServiceStatus } from "../contract/service-level.js";
import type { StallCause } from "../contract/stall.js";
import type { BypassReport, LinkReport } from "./link-report.js";

export type LeaderChangeReason = "disk-stalled" | "slow-disk" | "cpu-starved" | "cut-link" | "slow-link" | "no-quorum";
export type TimerName = "first-election" | "campaign";

/** An effect that `AvailabilityMachine` requests. `Availability` performs them in the order of their emission. */
export type Action = Readonly<
  // Leadership. Without a successor, the leader steps down and the others hold an election.
  | { kind: "hand-over"; to: MemberId | undefined; reason: LeaderChangeReason }
  | { kind: "forget-leader"; leader: MemberId; reason: "refuses-connections" | "silent" | "given-up" }
  /**
   * `isUrgent`: the campaign has a time slot of its own, so it does not wait for the end of the event loop iteration.
   */
  | { kind: "campaign"; isUrgent: boolean }
  /** Gives Raft this many ticks at once, which shortens the wait for an election. */
  | { kind: "skip-ticks"; ticks: number }
  /** Replaces the timer of that name. The result goes to `timerFired`. */
  | { kind: "set-timer"; name: TimerName; delayMs: number }
  // Clients. `diverting` marks the start and the end of a period in which they are sent to other members.
  | { kind: "diverting"; service: ServiceStatus }
  | { kind: "stall-changed"; cause: StallCause | undefined; previous: StallCause | undefined; waitMs: number }
  | { kind: "fail-waiting-reads" }
  // Measurements of the link to a peer. The bypass is a second connection, used while the one for entries is blocked.
  | { kind: "send-report"; to: MemberId; report: LinkReport }
  | { kind: "send-bypass-report"; to: MemberId; report: BypassReport }
  /** The transport should try new connections to a silent peer. */
  | { kind: "suspect"; peer: MemberId }
  /** Exchanges a small message on another connection. The result goes to `Links.smallProbeEnded`. */
  | { kind: "probe-small"; peer: MemberId; timeoutMs: number }
  /** Asks all members for their status report. The result goes to `conditionsPolled`. */
  | { kind: "poll-conditions"; term: number }
>;

export type Emit = (action: Action) => void;
