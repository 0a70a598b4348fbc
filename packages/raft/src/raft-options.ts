import type { LogIndex, MemberId, Random } from "@quorate/common";
import type { ConfState } from "./conf-change.js";
import type { HardState } from "./entry.js";
import type { RaftLogSource } from "./log-source.js";
import { RaftError } from "./raft-error.js";

/** How a member starts. */
export type RaftStart =
  /**
   * From persisted state. Without `hardState` and with an empty `confState`, the member waits to be contacted by a
   * cluster. `confState` is the configuration as of `applied`, which defaults to the index before the first stored
   * entry.
   */
  | Readonly<{
      kind: "restart";
      hardState: HardState | undefined;
      confState: ConfState;
      applied?: LogIndex | undefined;
    }>
  /**
   * As an initial member, with empty storage. All initial members must be given the same list in the same order. The
   * log starts with one committed "add-voter" entry per peer, which the application applies like any other.
   */
  | Readonly<{ kind: "bootstrap"; peers: readonly Readonly<{ member: MemberId; context: Uint8Array }>[] }>;

/** The options of a `RaftNode`, whose caller is called its driver. Use `Infinity` to disable a byte limit. */
export type RaftOptions = Readonly<{
  id: MemberId;
  start: RaftStart;
  /** A follower that hears nothing for a random time between this and twice this campaigns. Default 10. */
  electionTicks?: number;
  /** Default 1. */
  heartbeatTicks?: number;
  /** Hold a pre-vote before incrementing the term. Default true. @see thesis, section 9.6. */
  isPreVoteOn?: boolean;
  /** A leader that does not hear from a quorum steps down, and one that does is not challenged. Default true. @see section 6.2. */
  isCheckQuorumOn?: boolean;
  /**
   * How a leader serves ReadIndex requests. "safe" confirms each with a quorum. "lease-based" trusts clocks to run at
   * nearly the same speed, and needs check-quorum. Default "safe". @see section 6.4.
   */
  reads?: "safe" | "lease-based";
  /**
   * Which followers a leader asks to confirm a ReadIndex request. "few" makes quorum-only reads, which go only to the
   * followers that completed the last quorum. The driver must then step "confirm-reads" frequently while
   * `hasHopefulReads` is true, so that the leader falls back to all followers. Default "all".
   */
  readConfirmations?: "all" | "few";
  /**
   * Enables early commit. A leader tells a follower that forwarded a proposal which index will be committed once that
   * follower has persisted it, which saves a round trip. Until then the follower's commit index may be ahead of the
   * true one, so all members must apply only persisted entries (see `mayApplyUnstable`). Default false.
   */
  isCommitForetold?: boolean;
  /**
   * Until a member has answered a probe, further probes carry no entries. Otherwise each heartbeat response sends them again, which
   * fills a slow link if heartbeats can overtake entries. Default false, as in etcd.
   */
  sendsProbeEntriesOnce?: boolean;
  /** Entries in one append, by `entryBytes`; 0 means one entry per message. Default 1 MiB. */
  messageBytesMax?: number;
  /** Appends with entries on their way to one member. Default 512. */
  inflightMessagesMax?: number;
  /** Payload on its way to one member; no less than `messageBytesMax`. Default 64 MiB. */
  inflightBytesMax?: number;
  /** Payload of a leader's entries that are not applied; above it proposals are refused. Default 256 MiB. */
  uncommittedBytesMax?: number;
  /** Committed entries handed out and not applied, by `entryBytes`. Default 64 MiB. */
  applyingBytesMax?: number;
  /** Reads that wait for a quorum or for the first commit of a term; above it they are refused. Default 100_000. */
  readsMax?: number;
  /** Followers pass proposals on to the leader. Default true. */
  isForwardingOn?: boolean;
  /** The leader replaces an invalid or overlapping conf change with an empty entry. Default true. */
  isConfChangeValidationOn?: boolean;
  /**
   * A leader that is removed or demoted steps down as soon as it has applied that. Default false: it goes on, without counting
   * itself, until the application has handed leadership over, so that the others learn that the change is committed.
   */
  isStepDownOnRemovalOn?: boolean;
  /**
   * Hand entries out for application in the same Ready that asks to store them. Only for a driver that stores each Ready before it
   * applies it. Default false.
   */
  mayApplyUnstable?: boolean;
  /** `step` copies the bytes that it keeps. A driver that never modifies them afterwards can turn this off. Default true. */
  copiesInput?: boolean;
  /** Proposals and reads are traced under the active OpenTelemetry span. Turn this off if the driver uses `RaftSpans`. Default true. */
  isTracingOn?: boolean;
}>;

/** `RaftOptions` with every default filled in. */
export type RaftSettings = Required<
  Omit<RaftOptions, "start" | "copiesInput" | "isTracingOn" | "sendsProbeEntriesOnce">
> &
  Pick<RaftOptions, "sendsProbeEntriesOnce">;

/** The injected dependencies of a `RaftNode`. */
export type RaftPorts = Readonly<{ random: Pick<Random, "integer">; log: RaftLogSource }>;

const mebibyte = 1_048_576;

/** Fills in the defaults. @throws RaftError "raft/invalid-options" with every problem. */
export function resolveSettings(options: RaftOptions): RaftSettings {
  const { start: _, ...given } = options;
  const settings: RaftSettings = {
    electionTicks: 10,
    heartbeatTicks: 1,
    isPreVoteOn: true,
    isCheckQuorumOn: true,
    reads: "safe",
    readConfirmations: "all",
    isCommitForetold: false,
    messageBytesMax: mebibyte,
    inflightMessagesMax: 512,
    inflightBytesMax: 64 * mebibyte,
    uncommittedBytesMax: 256 * mebibyte,
    applyingBytesMax: 64 * mebibyte,
    readsMax: 100_000,
    isForwardingOn: true,
    isConfChangeValidationOn: true,
    isStepDownOnRemovalOn: false,
    mayApplyUnstable: false,
    ...given,
  };
  const problems = validateSettings(settings);
  if (problems.length > 0) throw new RaftError({ code: "raft/invalid-options", problem: problems.join("; ") });
  return Object.freeze(settings);
}

function validateSettings(settings: RaftSettings): readonly string[] {
  const problems: string[] = [];
  const require = (isMet: boolean, problem: string): void => {
    if (!isMet) problems.push(problem);
  };
  require(settings.id > 0n && settings.id < 1n << 64n, "the id is 64 bits and not zero");
  require(Number.isSafeInteger(settings.heartbeatTicks) &&
    settings.heartbeatTicks >= 1, "heartbeatTicks is at least 1");
  require(Number.isSafeInteger(settings.electionTicks) &&
    settings.electionTicks > settings.heartbeatTicks, "electionTicks is above heartbeatTicks");
  require(settings.inflightMessagesMax >= 1, "inflightMessagesMax is at least 1");
  require(settings.messageBytesMax >= 0, "messageBytesMax is not negative");
  require(settings.inflightBytesMax >= settings.messageBytesMax, "inflightBytesMax is at least messageBytesMax");
  require(settings.uncommittedBytesMax > 0, "uncommittedBytesMax is above zero");
  require(settings.applyingBytesMax > 0, "applyingBytesMax is above zero");
  require(settings.readsMax >= 1, "readsMax is at least 1");
  require(settings.reads === "safe" || settings.isCheckQuorumOn, "lease-based reads need check-quorum");
  const isAppliedAsStored = !settings.isCommitForetold || !settings.mayApplyUnstable;
  require(isAppliedAsStored, "a foretold commit needs entries that are stored before they are applied");
  return problems;
}
