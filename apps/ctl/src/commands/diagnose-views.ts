// Each endpoint reports the cluster as its member sees it, and these views differ during a network partition. Endpoints
// can even serve different stores, which are independent copies of the data with separate histories. This file groups
// the views by store and ranks them.
import { type DiagnoseResponse, Finding_Severity as Severity } from "@quorate/proto";
import { Finding, type MemberCondition } from "@quorate/proto/internal";

/** The diagnosis from one endpoint. The first entry of `response.members` is the member that responded. */
export type View = Readonly<{ endpoint: string; response: DiagnoseResponse }>;

/** Groups views by the store that they describe. The most complete view comes first, regardless of the input order. */
export function groupByStore(views: readonly View[]): View[][] {
  const groups: View[][] = [];
  for (const view of views.toSorted(compare)) {
    const group = groups.find((known) => known.every((other) => !isOtherStore(view, other)));
    if (group === undefined) groups.push([view]);
    else group.push(view);
  }
  return groups;
}

/**
 * The member states to send to the first view's member, so that it can diagnose members that it cannot reach. Empty if
 * it lacks none. Otherwise all known states are included, because its next attempt may miss other members.
 */
export function conditionsToRelay(views: readonly View[]): MemberCondition[] {
  const known = new Map(views.flatMap(respondingMembersOf).map((member) => [member.memberId, member]));
  // A `silent` member is one that did not respond to the member that made the diagnosis.
  const isLacking = views[0]?.response.members.some(({ silent, memberId }) => silent && known.has(memberId));
  return isLacking === true ? [...known.values()] : [];
}

export function findDifferentStores(groups: readonly (readonly View[])[]): Finding[] {
  if (groups.length < 2) return [];
  const lists = groups.map((group) =>
    group
      .map(({ endpoint }) => endpoint)
      .sort()
      .join(", "),
  );
  return [
    Finding.create({
      severity: Severity.CRITICAL,
      kind: "different-stores",
      sentence: `The endpoints serve ${groups.length} different stores: ${lists.join("; ")}.`,
      advice: `Give clients the endpoints of one store only, and save a snapshot of each before you change any member. The rest of this diagnosis describes ${lists[0]}.`,
    }),
  ];
}

/** Orders views from the most complete: with a quorum, then with more responding members, then with a later term. */
function compare(a: View, b: View): number {
  const termOf = ({ response }: View): number => Number(response.members[0]?.raftTerm ?? 0);
  return (
    Number(hasQuorum(b)) - Number(hasQuorum(a)) ||
    respondingMembersOf(b).length - respondingMembersOf(a).length ||
    termOf(b) - termOf(a) ||
    a.endpoint.localeCompare(b.endpoint)
  );
}

function isOtherStore(one: View, other: View): boolean {
  if (one.response.header?.clusterId !== other.response.header?.clusterId) return true;
  // Clusters that were bootstrapped with the same flags have the same IDs, so also compare their generations, the IDs
  // that tell independently created stores apart.
  const [ours = [], theirs = []] = [one, other].map((view) =>
    respondingMembersOf(view).flatMap(({ store }) => store?.generation || []),
  );
  if (ours.length > 0 && theirs.length > 0 && !ours.some((generation) => theirs.includes(generation))) return true;
  // Two quorums of one cluster overlap. After --force-new-cluster beside running members, they do not.
  const overlaps = respondingMembersOf(one).some((a) =>
    respondingMembersOf(other).some((b) => a.memberId === b.memberId),
  );
  return hasQuorum(one) && hasQuorum(other) && !overlaps;
}

function respondingMembersOf({ response }: View): MemberCondition[] {
  return response.members.filter(({ silent }) => !silent);
}

export function hasQuorum({ response }: View): boolean {
  const voters = response.members.filter(({ learner }) => !learner);
  // The witness can let one of two voters be a quorum alone.
  if (voters.some(({ witness }) => witness?.alone === true)) return true;
  return 2 * voters.filter(({ silent }) => !silent).length > voters.length;
}
