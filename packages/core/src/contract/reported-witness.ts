// Derives the state of the witness from the status reports (`MemberCondition`) of all members.
import type { MemberCondition, WitnessCondition, WitnessRecord } from "@quorate/proto/internal";

type Members = readonly MemberCondition[];

/** The report of an etcd member, of one that did not respond and of one under repair has neither of these fields. */
function supportsWitness({ witness, resources }: MemberCondition): boolean {
  return witness !== undefined || resources !== undefined;
}

/** Reports can differ while a member lags, so this uses the one with the highest applied index. */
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
  // `problem` and `obstacle` are messages for operators, and are empty while nothing prevents a claim.
  const isNamed = newestRecord(members)?.memberIds.includes(memberId) === true;
  return isNamed && witness.record !== undefined && witness.problem === "" && witness.obstacle === "";
}

/**
 * The voter that serves alone. If no member reports doing so, one that sent no report may, unless the record excludes
 * it.
 */
export function reportedSoloVoter(members: Members): MemberCondition | undefined {
  if (reportedWitness(members) === undefined) return undefined;
  const recordMemberIds = newestRecord(members)?.memberIds;
  return (
    members.find(({ witness }) => witness?.alone === true) ??
    members.find(({ silent, learner, memberId }) => silent && !learner && recordMemberIds?.includes(memberId) !== false)
  );
}
