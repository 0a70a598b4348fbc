import type { LogIndex, MemberId } from "@quorate/common";
import type { Progress } from "./progress.js";
import type { VoterHalves } from "./quorum.js";
import type { ReadQueue } from "./read-queue.js";

/** Follows `leader`, or waits to hear of one. */
export type Follower = Readonly<{ kind: "follower"; leader: MemberId | undefined }>;

/** Holds a pre-vote, without changing its term or vote. */
export type PreCandidate = Readonly<{ kind: "pre-candidate"; votes: Map<MemberId, boolean> }>;

/** Asks for the votes of its term. */
export type Candidate = Readonly<{ kind: "candidate"; votes: Map<MemberId, boolean> }>;

/** The state that only a leader has. */
export type Leader = {
  readonly kind: "leader";
  /** One for each member of the configuration, self included as long as it is one. */
  readonly progress: Map<MemberId, Progress>;
  /** Returns a voter's match index, or 0 if unknown. It is stored here so that quorum checks allocate no closure. */
  readonly matchOf: (voter: MemberId) => LogIndex;
  readonly reads: ReadQueue;
  /**
   * Set while an arbiter outside Raft permits the leader to be a quorum by itself (see `actAlone`). It contains only
   * the leader, and replaces the voters in every quorum check.
   */
  soloQuorum: VoterHalves | undefined;
  heartbeatElapsedTicks: number;
  /** The target of the leadership transfer in progress. */
  transferee: MemberId | undefined;
  /** An upper bound on the index of the newest conf change that may still be unapplied. */
  pendingConfIndex: LogIndex;
  /** The data bytes of the entries that this leader has appended and not yet applied. */
  uncommittedBytes: number;
};

export type Role = Follower | PreCandidate | Candidate | Leader;
