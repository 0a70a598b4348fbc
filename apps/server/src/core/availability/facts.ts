import type { MemberId } from "@quorate/common";
import type { MemberCondition } from "@quorate/proto";
import type { StallCause } from "../lead/disk-stall.js";
import type { LinkGrade, Standing } from "./link-report.js";
import type { Timing } from "./timing.js";

/** A peer and the link to it, as this member sees them. */
export type LinkFacts = Readonly<{
  id: MemberId;
  grade: LinkGrade;
  isPrompt: boolean;
  isSlightlySlow: boolean;
  isTooSlow: boolean;
  isDeaf: boolean;
  /** The last round trip, and the usual one. */
  roundTripMs: number | undefined;
  baselineMs: number;
  /** It refuses connections, so its process has probably ended. */
  isRefusing: boolean;
  /** Its last report, and how long ago that arrived. */
  standing: Standing | undefined;
  ageMs: number;
}>;

/** What only a leader knows. */
export type Office = Readonly<{
  /** The peers that have the entries on which the leader's disk began to wait, or else the committed ones. */
  current: readonly MemberId[];
  /** The conditions of all members, if they have been polled because of a disk. */
  conditions: readonly MemberCondition[] | undefined;
  /** The targets of transfers that have failed, most recent last. */
  tried: readonly MemberId[];
  /** It was given the leadership although its links were slow already, as by `move-leader`. */
  isAppointed: boolean;
  isStopping: boolean;
  /** `--move-leader-from-slow-disk` is set, and this member has led long enough. */
  mayLeaveSlowDisk: boolean;
}>;

/** All that `decide` looks at. Durations count ticks, so a pause of the process adds nothing to them. */
export type Facts = Readonly<{
  timing: Timing;
  /** The feature gate `FaultMasking`. */
  isMasking: boolean;
  self: MemberId;
  voters: readonly MemberId[];
  /** The links to the other voters. */
  links: readonly LinkFacts[];
  leader: MemberId | undefined;
  leaderlessMs: number;
  /** How long the previous decisions have been `unavailable` or worse. */
  unavailableMs: number;
  /** How long ago a peer had applied what this member still has not. */
  lagMs: number;
  disk: Readonly<{ stall: StallCause | undefined; waitMs: number; isFull: boolean }>;
  isResting: boolean;
  /** It has stepped down in the current term, by its own decision. */
  hasResigned: boolean;
  office: Office | undefined;
}>;

export const isConnected = (grade: LinkGrade): boolean => grade !== "cut";
export const isUsable = (grade: LinkGrade): boolean => grade !== "cut" && grade !== "slow";

export function isQuorum({ voters }: Facts, count: number): boolean {
  return count > voters.length / 2;
}

/** The voters that this member reaches over links that pass the test, including itself. */
export function ownReach(
  { links, voters, self }: Facts,
  passes: (grade: LinkGrade, link: LinkFacts) => boolean,
): number {
  let count = voters.includes(self) ? 1 : 0;
  for (const link of links) if (passes(link.grade, link)) count++;
  return count;
}

/** The same for a peer, by its own report. */
export function reachOf({ voters }: Facts, { id, standing }: LinkFacts, passes: (grade: LinkGrade) => boolean): number {
  let count = 0;
  for (const voter of voters) if (voter === id || passes(standing?.links.get(voter) ?? "unknown")) count++;
  return count;
}
