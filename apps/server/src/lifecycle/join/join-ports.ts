import type { Clock, ClusterId, Logger, MemberId, Random } from "@quorate/common";
import type { MemberFiles, MemberRecord } from "@quorate/datadir";

/** The members of a cluster, as one of them reports them. */
export type ClusterView = Readonly<{ cluster: ClusterId; members: readonly MemberRecord[] }>;

/**
 * The client API of one running member. A call that fails may still have had its effect.
 * Calls reject with `JoinRefused` if repeating them cannot help.
 */
export interface JoinEndpoint {
  /** A linearizable read, so it succeeds only with a quorum. */
  list(): Promise<ClusterView>;
  /** Whether the member responds to this one, or is connected to any member that does. */
  isInContact(member: MemberId): Promise<boolean>;
  /** The running voters whose own connections to the member's peer URL are down, by name. */
  votersNotConnectedTo(member: MemberId): Promise<readonly string[]>;
  /** @throws JoinRefused if a running member has a release before 0.7.0. */
  checkReleases(): Promise<void>;
  addLearner(peerUrls: readonly string[]): Promise<ClusterView & Readonly<{ member: MemberId }>>;
  remove(member: MemberId): Promise<void>;
  promote(member: MemberId): Promise<void>;
  close(): void;
}

/** The process that accepts connections at a peer URL. */
export type PeerUrlOwner = "this-process" | "another-process" | "nobody";

/** How a joining member reaches the cluster. */
export type JoinAccess = Readonly<{
  /** @throws JoinRefused for credentials that cannot be read. */
  connect(url: string): JoinEndpoint;
  ownerOf(peerUrl: string): Promise<PeerUrlOwner>;
  /** Checks that this member could replicate with the other members. @throws TransientJoinError, JoinRefused. */
  checkPeers(others: readonly MemberRecord[]): Promise<void>;
}>;

/** The dependencies of both phases of a join: adding the learner, and promoting it. */
export type JoinPorts = JoinAccess &
  Readonly<{ clock: Clock; random: Random; logger: Logger; files: Pick<MemberFiles, "setMemberAside" | "write"> }>;

/** Why a join does not proceed, and what an operator can do. */
class JoinError extends Error {
  readonly advice: string;

  constructor(reason: string, advice: string) {
    super(reason);
    this.advice = advice;
  }
}

/** A failure that may go away without a change to this member's settings, so the join is retried. */
export class TransientJoinError extends JoinError {}

/** A failure that only different settings can fix. */
export class JoinRefused extends JoinError {}
