import type { Clock, ClusterId, Logger, MemberId, Random } from "@quorate/common";
import type { MemberRecord } from "@quorate/datadir";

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
  addLearner(peerUrls: readonly string[]): Promise<ClusterView & Readonly<{ member: MemberId }>>;
  remove(member: MemberId): Promise<void>;
  promote(member: MemberId): Promise<void>;
  close(): void;
}

/** What both phases of a join need. */
export type JoinPorts = Readonly<{
  clock: Clock;
  random: Random;
  logger: Logger;
  /** @throws JoinRefused for credentials that cannot be read. */
  connect(url: string): JoinEndpoint;
}>;

/** Why a join does not proceed, and what an operator can do. */
class JoinObstacle extends Error {
  readonly advice: string;

  constructor(reason: string, advice: string) {
    super(reason);
    this.advice = advice;
  }
}

/** An obstacle that can pass without a change to this member's settings. */
export class JoinDelayed extends JoinObstacle {}

/** An obstacle that needs other settings. */
export class JoinRefused extends JoinObstacle {}
