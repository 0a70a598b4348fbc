// The checks that a running member makes before it restarts for a repair: whether a peer can provide a copy of the
// database, and whether the cluster can do without the member meanwhile.
import type { MemberId } from "@quorate/common";
import { type IntegrityCondition, MemberCondition } from "@quorate/proto";
import { isQuorum, listedVoters } from "../../core/contract/quorum.js";
import type { KernelView } from "../../core/kernel.js";
import { PeerRequestKind } from "../../core/peers/peer-requests.js";
import { whyNot } from "./repair-protocol.js";

type Kernel = KernelView<"state" | "otherMembers" | "progress">;

const empty = new Uint8Array(0);

/** The members that offer a copy of their database, and why each of the others does not. */
export async function findSources({
  otherMembers: others,
}: Kernel): Promise<{ sources: MemberId[]; refusals: string }> {
  const refusals: string[] = [];
  const failed = (member: MemberId, error: unknown): void => {
    refusals.push(`${others.nameOf(member)}: ${whyNot(error)}`);
  };
  const offers = await others.requestAll(
    PeerRequestKind.repairOffer,
    empty,
    { decode: () => true },
    { onFailure: failed },
  );
  return { sources: offers.map(({ member }) => member), refusals: refusals.sort().join("; ") || "there is none" };
}

export function isSoleVoter({ state }: Kernel): boolean {
  return state.membership.voters().every(({ id }) => id === state.member);
}

/** Whether the member's restart must preserve the quorum, or may cause an outage. */
export type Departure = "keeps-quorum" | "outage-accepted";

/**
 * True if the cluster cannot spare this member. A peer that reports an upcoming repair counts as absent. Each member
 * reports its own before it queries the others, so of two that try at once, at least one sees the other.
 */
export async function isNeeded(kernel: Kernel & KernelView<"witness">, departure: Departure): Promise<boolean> {
  const { state, progress } = kernel;
  const voters = listedVoters(state.membership.list());
  // A halted member whose log is full stores no entries until it is repaired, so staying cannot help the quorum.
  if (!voters.ids.includes(state.member) || progress.isHaltedAndFull) return false;
  // The witness names only this member. Its peer may lack committed entries, and so could neither continue alone nor
  // provide a recent enough copy.
  if (voters.ids.length > 1 && kernel.witness.policyFacts?.namesOnlySelf === true) return true;
  const present = await presentVoters(kernel);
  if (isQuorum(voters, [...present.keys()])) return false;
  // At least one other voter must be available to provide the copy.
  if (departure === "outage-accepted") return present.size === 0 && voters.ids.length > 1;
  // If no available voter applies entries, this one included, the quorum serves no client and need not be kept.
  return progress.halt === undefined || [...present.values()].some(isApplying);
}

/** True when another voter runs and applies entries. */
export async function hasApplyingVoter(kernel: Kernel): Promise<boolean> {
  return [...(await presentVoters(kernel)).values()].some(isApplying);
}

/** The conditions of the other voters that answer and are not leaving for a repair. */
async function presentVoters({
  state,
  otherMembers: others,
}: Kernel): Promise<Map<MemberId, IntegrityCondition | undefined>> {
  const members = state.membership.voters().flatMap(({ id }) => (id === state.member ? [] : [id]));
  const answers = await others.requestAll(PeerRequestKind.condition, empty, MemberCondition, { members });
  const staying = answers.filter(({ response: answer }) => !answer.integrity?.repairState);
  return new Map(staying.map(({ member, response: answer }) => [member, answer.integrity]));
}

function isApplying(integrity: IntegrityCondition | undefined): boolean {
  return integrity?.halted !== true;
}
