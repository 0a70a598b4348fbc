import type { MemberId } from "@quorate/common";
import type { RaftNode } from "@quorate/raft";
import type { ThreadUsage } from "../contract/process-ports.js";
import type { Voters } from "../contract/quorum.js";
import type { Timing } from "./timing.js";

/** The fixed configuration of `AvailabilityMachine`. */
export type Settings = Readonly<{
  self: MemberId;
  timing: Timing;
  /** The feature gate `FaultMasking`: whether clients and the leadership are moved away from a faulty member. */
  isMasking: boolean;
  isPreVoteOn: boolean;
  /** `--initial-election-tick-advance`. */
  advancesFirstElection: boolean;
  /** `--move-leader-from-slow-disk`. */
  transfersFromSlowDisk: boolean;
}>;

/** What a leader knows about its followers' logs. */
export type Replication = Readonly<{
  commit: number;
  transferee: MemberId | undefined;
  progress: readonly Readonly<{ member: MemberId; match: number; state: string }>[];
}>;

/** A member's observations at one moment. They are the only state of the member that `AvailabilityMachine` reads. */
export type Facts = Readonly<
  Pick<RaftNode, "term" | "leader" | "confState"> & {
    /** On the monotonic clock. */
    nowMs: number;
    voters: Voters;
    lastEntry: Readonly<{ index: number; term: number }>;
    /** Present on a leader that has peers. */
    replication: Replication | undefined;
    /** The other members, and those of them with which a connection is open. */
    peers: readonly MemberId[];
    connected: readonly MemberId[];
    /** Present if the cluster has a witness. `namesOnlySelf`: its last record lets only this member continue alone. */
    witness?: Readonly<{ namesOnlySelf: boolean }> | undefined;
    /** How long `VoteDelay` still withholds this member's vote. */
    voteDelayMs: number;
    /** `steps` counts the progress within large entries, and `backlog` the committed entries that wait. */
    apply: Readonly<{ index: number; steps: number; backlog: number; isHalted: boolean }>;
    isDiskFull: boolean;
    cpu: Readonly<{
      hasLimit: boolean;
      /**
       * Whether the CPU limit has paused the process: in the last half second, in the last minute, and often in that
       * minute.
       */
      isThrottled: boolean;
      wasThrottled: boolean;
      isOftenThrottled: boolean;
      /** As of the last tick. */
      usage: ThreadUsage;
    }>;
  }
>;
