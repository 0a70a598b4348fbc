import { CodedError, type LogIndex, type MemberId, type Term } from "@quorate/common";

/**
 * Why a proposal was dropped. A retry may succeed later for "uncommitted-limit", and otherwise once there is a leader.
 */
export type ProposalDropReason =
  "no-leader" | "electing" | "forwarding-disabled" | "transferring" | "not-a-member" | "uncommitted-limit";

/** Why a conf change became an empty entry. */
export type ConfChangeRefusal =
  "another change may be unapplied" | "must leave the joint configuration first" | "not joint" | InvalidConfChange;

/** Why a change cannot be applied to a configuration. The messages are etcd's. */
export type InvalidConfChange =
  | "can't apply simple config change in joint config"
  | "more than one voter changed without entering joint config"
  | "config is already joint"
  | "can't make a zero-voter config joint"
  | "can't leave a non-joint config"
  | "removed all voters";

/** The details of every rejection and error of this package. */
export type RaftFault =
  /** Nothing was appended. `from` is the member that forwarded the proposal, and is absent for a local one. */
  | {
      code: "raft/proposal-dropped";
      reason: ProposalDropReason;
      proposalId: number | undefined;
      from: MemberId | undefined;
    }
  /** The leader has appended an empty entry instead of the conf change. */
  | {
      code: "raft/conf-change-refused";
      reason: ConfChangeRefusal;
      proposalId: number | undefined;
      from: MemberId | undefined;
    }
  /** A ReadIndex request was dropped. The application may retry. */
  | { code: "raft/read-dropped"; reason: "no-leader" | "electing" | "too-many-reads"; context: Uint8Array }
  /** A leadership transfer was requested of a member that knows no leader. */
  | { code: "raft/not-leader"; leader: MemberId | undefined }
  /** An answer from a member that is not in the configuration. */
  | { code: "raft/step-unknown-peer"; from: MemberId; message: string }
  /** A message that claims to come from this member itself. */
  | { code: "raft/step-local"; message: string }
  | { code: "raft/invalid-conf-change"; reason: InvalidConfChange }
  | { code: "raft/invalid-options"; problem: string }
  /** The input of a decoder is invalid at `offset`. */
  | { code: "raft/malformed"; subject: string; offset: number; problem: string }
  /**
   * The log has lost an entry that this member had acknowledged to the leader. The member must not continue under its
   * ID.
   */
  | { code: "raft/log-lost"; acknowledged: LogIndex; lastIndex: LogIndex }
  /** The log source was asked for an entry that is compacted, or that it never had. */
  | { code: "raft/compacted"; index: LogIndex; firstIndex: LogIndex }
  | { code: "raft/unavailable"; index: LogIndex; lastIndex: LogIndex }
  | { code: "raft/snapshot-out-of-date"; index: LogIndex; existing: LogIndex; term: Term };

/** The one error class of this package. */
export class RaftError extends CodedError<RaftFault> {
  constructor(fault: RaftFault, options?: ErrorOptions) {
    super(fault, options, describe(fault));
  }
}

function describe(fault: RaftFault): string {
  switch (fault.code) {
    case "raft/proposal-dropped":
      return `the proposal was dropped: ${fault.reason}`;
    case "raft/conf-change-refused":
      return `the configuration change was refused: ${fault.reason}`;
    case "raft/read-dropped":
      return `the read was dropped: ${fault.reason}`;
    case "raft/not-leader":
      return "this member is not the leader";
    case "raft/step-unknown-peer":
      return `the message ${fault.message} comes from member ${fault.from}, which is not in the configuration`;
    case "raft/step-local":
      return `the message ${fault.message} claims to come from this member itself`;
    case "raft/invalid-conf-change":
      return `the configuration change is invalid: ${fault.reason}`;
    case "raft/invalid-options":
      return `the options are invalid: ${fault.problem}`;
    case "raft/malformed":
      return `the ${fault.subject} is malformed at offset ${fault.offset}: ${fault.problem}`;
    case "raft/log-lost":
      return `this member has acknowledged entry ${fault.acknowledged}, but its log ends at ${fault.lastIndex}`;
    case "raft/compacted":
      return `entry ${fault.index} is compacted, and the log begins at ${fault.firstIndex}`;
    case "raft/unavailable":
      return `entry ${fault.index} is beyond the log, which ends at ${fault.lastIndex}`;
    case "raft/snapshot-out-of-date":
      return `the snapshot at index ${fault.index} is not newer than the one at ${fault.existing}`;
  }
}
