// The checks that a running member makes before it restarts for a repair: whether a peer can provide a copy of the
// database, and whether the cluster can do without the member meanwhile.
import type { MemberId } from "@quorate/common";
import type { CoreView } from "@quorate/core";
import { isLeaving, isQuorum, listedVoters } from "@quorate/core/contract";
import { PeerRequestKind } from "@quorate/core/peers";
import { type IntegrityCondition, MemberCondition } from "@quorate/proto/internal";
import { describeObstacle } from "./repair-protocol.js";

type Core = CoreView<"state" | "otherMembers" | "progress">;

const emptyPayload = new Uint8Array(0);

/** The members that offer a copy of their database, and why each of the others does not. */
export async function findSources({ otherMembers }: Core): Promise<{ sources: MemberId[]; rejectionReasons: string }> {
  const rejectionReasons: string[] = [];
  const onFailure = (member: MemberId, error: unknown): void => {
    rejectionReasons.push(`${otherMembers.nameOf(member)}: ${describeObstacle(error)}`);
  };
  const offers = await otherMembers.requestAll(
    PeerRequestKind.repairOffer,
    emptyPayload,
    { decode: () => true },
    { onFailure },
  );
  return {
    sources: offers.map(({ member }) => member),
    rejectionReasons: rejectionReasons.sort().join("; ") || "there is none",
  };
}

export function isSoleVoter({ state }: Core): boolean {
  return state.membership.voters().every(({ id }) => id === state.member);
}

/** Whether the member's restart must preserve the quorum, or may cause an outage. */
export type OutagePolicy = "keeps-quorum" | "outage-accepted";

/**
 * True if the cluster cannot spare this member. A peer that reports a stop or a repair counts as absent. Each member
 * reports its own before it queries the others, so of two that try at once, at least one sees the other.
 */
export async function isNeededByCluster(
  core: Core & CoreView<"witness">,
  outagePolicy: OutagePolicy,
): Promise<boolean> {
  const { state, progress } = core;
  const voters = listedVoters(state.membership.list());
  // A halted member has stopped applying entries. Once its log is full it stores none either, until it is repaired, so
  // staying cannot help the quorum.
  if (!voters.ids.includes(state.member) || progress.isHaltedAndFull) return false;
  // If the witness's last record names only this member, the peer may lack committed entries, and so could neither
  // continue alone nor provide a recent enough copy.
  if (voters.ids.length > 1 && core.witness.policyFacts?.namesOnlySelf === true) return true;
  const present = await availableVoters(core);
  if (isQuorum(voters, [...present.keys()])) return false;
  // At least one other voter must be available to provide the copy.
  if (outagePolicy === "outage-accepted") return present.size === 0 && voters.ids.length > 1;
  // If no available voter applies entries, this one included, the quorum serves no client and need not be kept.
  return progress.halt === undefined || [...present.values()].some(isApplying);
}

/** True when another voter runs and applies entries. */
export async function hasApplyingVoter(core: Core): Promise<boolean> {
  return [...(await availableVoters(core)).values()].some(isApplying);
}

/** The integrity status of each other voter that responds and is neither stopping nor leaving for a repair. */
async function availableVoters({ state, otherMembers }: Core): Promise<Map<MemberId, IntegrityCondition | undefined>> {
  const members = state.membership.voters().flatMap(({ id }) => (id === state.member ? [] : [id]));
  const responses = await otherMembers.requestAll(PeerRequestKind.condition, emptyPayload, MemberCondition, {
    members,
  });
  const staying = responses.filter(({ response }) => !isLeaving(response));
  return new Map(staying.map(({ member, response }) => [member, response.integrity]));
}

function isApplying(integrity: IntegrityCondition | undefined): boolean {
  return integrity?.halted !== true;
}
