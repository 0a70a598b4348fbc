// What a running member finds out before it leaves for a repair.
import type { MemberId } from "@quorate/common";
import { type IntegrityCondition, MemberCondition } from "@quorate/proto";
import type { KernelView } from "../../core/kernel.js";
import { PeerQuestion } from "../../core/peers/peer-questions.js";
import { whyNot } from "./repair-protocol.js";

type Kernel = KernelView<"state" | "others" | "progress">;

const empty = new Uint8Array(0);

/** The members that offer a copy of their database, and why each of the others does not. */
export async function findSources({ others }: Kernel): Promise<{ sources: MemberId[]; refusals: string }> {
  const refusals: string[] = [];
  const failed = (member: MemberId, error: unknown): void => {
    refusals.push(`${others.nameOf(member)}: ${whyNot(error)}`);
  };
  const offers = await others.ask(PeerQuestion.repairOffer, empty, { decode: () => true }, { failed });
  return { sources: offers.map(({ member }) => member), refusals: refusals.sort().join("; ") || "there is none" };
}

export function isSoleVoter({ state }: Kernel): boolean {
  return state.membership.voters().every(({ id }) => id === state.member);
}

/** What a member may cost the cluster by leaving. */
export type Departure = "keeps-quorum" | "outage-accepted";

/**
 * True when the cluster cannot spare this member. A member that is about to leave for a repair counts as absent, so
 * of two that announce it and then ask, at least one sees the other.
 */
export async function isNeeded(kernel: Kernel, departure: Departure): Promise<boolean> {
  const { state, progress } = kernel;
  const voters = state.membership.voters().map(({ id }) => id);
  // Only a repair lets a full member store entries again, which a quorum that needs it is waiting for.
  if (!voters.includes(state.member) || progress.isHaltedAndFull) return false;
  const present = await presentVoters(kernel);
  if (present.length > voters.length / 2) return false;
  // Somebody must stay to provide the copy.
  if (departure === "outage-accepted") return present.length === 0 && voters.length > 1;
  // A quorum in which nobody applies entries serves nobody.
  return progress.halt === undefined || present.some(isApplying);
}

/** True when another voter runs and applies entries. */
export async function hasApplyingVoter(kernel: Kernel): Promise<boolean> {
  return (await presentVoters(kernel)).some(isApplying);
}

/** The conditions of the other voters that answer and are not leaving for a repair. Version 0.1.0 states none. */
async function presentVoters({ state, others }: Kernel): Promise<(IntegrityCondition | undefined)[]> {
  const members = state.membership.voters().flatMap(({ id }) => (id === state.member ? [] : [id]));
  const answers = await others.ask(PeerQuestion.condition, empty, MemberCondition, { members });
  return answers.map(({ answer }) => answer.integrity).filter((integrity) => !integrity?.repairState);
}

function isApplying(integrity: IntegrityCondition | undefined): boolean {
  return integrity?.halted !== true;
}
