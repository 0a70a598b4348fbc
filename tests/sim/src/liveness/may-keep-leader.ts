import type { MemberId } from "@quorate/common";
import type { Faults, FaultyLink, Roles } from "./draw-faults.js";

type Fault = FaultyLink["fault"];

/**
 * Whether a leader with faulty links may stay, because both a transfer and an election could cut off a member that
 * reaches it. The healthy members then fare as on etcd.
 */
export function mayKeepLeader({ leader, voters, learners }: Roles, { healthy, links, members }: Faults): boolean {
  if (healthy.includes(leader) || members.has(leader)) return false;
  const has = (one: MemberId, other: MemberId, isOfKind: (fault: Fault) => boolean): boolean =>
    links.some(
      ({ from, to, fault }) => isOfKind(fault) && ((from === one && to === other) || (from === other && to === one)),
    );
  const isRunning = (id: MemberId): boolean => [undefined, "stalled", "full"].includes(members.get(id));
  const reaching = [...voters, ...learners].filter((id) => id !== leader && isRunning(id) && !has(id, leader, isCut));
  const successors = voters.filter((id) => reaching.includes(id));
  // Raft replaces a leader that reaches no quorum.
  if (1 + successors.length <= voters.length / 2) return false;
  const cutsOff = (voter: MemberId): boolean => reaching.some((member) => has(member, voter, mayBeGradedCut));
  const takesTransfer = (voter: MemberId): boolean =>
    !has(voter, leader, mayBeGradedCut) && !has(voter, leader, isTooSlowForTransfer);
  if (healthy.some((voter) => takesTransfer(voter) && !cutsOff(voter))) return false;
  if (successors.some(cutsOff)) return true;
  // An election could cut off the leader itself, and a transfer may not get through.
  const hasLostVoter = voters.some((id) => isRunning(id) && has(id, leader, isCut));
  return hasLostVoter && successors.every((voter) => has(voter, leader, isTooSlowForTransfer));
}

function isCut(fault: Fault): boolean {
  return fault === "reset" || (fault.isCut === true && fault.flap === undefined);
}

/** Whether reports may stop for long. A delay, occasional losses and a moderate bandwidth let them pass. */
function mayBeGradedCut(fault: Fault): boolean {
  if (fault === "reset") return true;
  const { isCut, frameBytesMax, lossChance = 0, bytesPerSecond = Number.POSITIVE_INFINITY } = fault;
  return isCut === true || frameBytesMax !== undefined || lossChance > 0.1 || bytesPerSecond < 10_000;
}

function isTooSlowForTransfer(fault: Fault): boolean {
  return fault !== "reset" && ((fault.delayMs ?? 0) >= 500 || fault.bytesPerSecond !== undefined);
}
