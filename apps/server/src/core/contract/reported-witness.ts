// What the members' conditions say about their witness.
import type { MemberCondition, WitnessCondition, WitnessRecord } from "@quorate/proto";

type Members = readonly MemberCondition[];

/** Releases up to 0.5 report neither field. */
export function supportsWitness({ witness, resources }: MemberCondition): boolean {
  return witness !== undefined || resources !== undefined;
}

/** Members can differ while one lags. The one that has applied the most is right. */
export function reportedWitness(members: Members): WitnessCondition | undefined {
  return members.filter(supportsWitness).sort((a, b) => Number(b.appliedIndex - a.appliedIndex))[0]?.witness;
}

/** The newest record that any member has read. */
export function newestRecord(members: Members): WitnessRecord | undefined {
  const id = reportedWitness(members)?.id;
  const records = members.flatMap(({ witness }) => (witness?.id === id ? (witness?.record ?? []) : []));
  return records.sort((a, b) => Number(b.number - a.number))[0];
}

/** Whether this voter could continue alone if its peer failed now. */
export function canClaim({ memberId, witness, integrity }: MemberCondition, members: Members): boolean {
  if (integrity?.halted === true) return false;
  if (witness === undefined || witness.id !== reportedWitness(members)?.id) return false;
  const isNamed = newestRecord(members)?.memberIds.includes(memberId) === true;
  return isNamed && witness.record !== undefined && witness.problem === "" && witness.obstacle === "";
}

/** The voter that serves alone. If none says so, a silent one may, unless the witness excludes it. */
export function reportedAlone(members: Members): MemberCondition | undefined {
  if (reportedWitness(members) === undefined) return undefined;
  const named = newestRecord(members)?.memberIds;
  return (
    members.find(({ witness }) => witness?.alone === true) ??
    members.find(({ silent, learner, memberId }) => silent && !learner && named?.includes(memberId) !== false)
  );
}
