import type { Service } from "../contract/service-level.js";
import { abstains, decideLeader, givesUpLeader, isLeaderDeaf, type LeaderChange } from "./decide-leader.js";
import { decideService, isFit, isHealthy } from "./decide-service.js";
import type { Facts } from "./facts.js";

export type Decision = Readonly<{
  /** Whether this member should take requests. */
  service: Service;
  /** Present if this member leads and another one should. */
  leaderChange: LeaderChange | undefined;
  /** This member follows a leader that a quorum cannot use. */
  givesUpLeader: boolean;
  isLeaderDeaf: boolean;
  /** This member should not win an election now. */
  abstains: boolean;
  /** What the peers are told, for their own decisions. */
  isHealthy: boolean;
  isFit: boolean;
}>;

/**
 * Decides whether this member takes requests, and who should lead. A wrong decision costs time, never safety.
 * @see docs/decisions/0067-fault-masking.md
 */
export function decide(facts: Facts): Decision {
  return {
    service: decideService(facts),
    leaderChange: facts.office && decideLeader(facts, facts.office),
    givesUpLeader: givesUpLeader(facts),
    isLeaderDeaf: isLeaderDeaf(facts),
    abstains: abstains(facts),
    isHealthy: isHealthy(facts),
    isFit: isFit(facts),
  };
}
