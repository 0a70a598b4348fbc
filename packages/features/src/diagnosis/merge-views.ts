// Each member reports only its own view of the cluster. These functions merge the views into one state for each link
// and one list of leader changes.
import { type LinkState, linkFaults } from "@quorate/core/contract";
import { ClusterLink, type LeaderChange, type MemberCondition, type PeerCondition } from "@quorate/proto/internal";
import { isDown, peerConditionOf } from "./find-absent.js";
import { isRoundTripCpuBound, mayBeDueToLoad, mayBeGradedByLoad } from "./find-cpu-shortage.js";

type Members = readonly MemberCondition[];

/** The states of a link from worst to best. If the two ends disagree, the worse state counts. */
const precedence: readonly LinkState[] = [...linkFaults, "unsteady", "good"];

/** Replaces the members that have not responded with what the client has learned through other endpoints. */
export function mergeConditions(own: Members, relayed: Members): MemberCondition[] {
  return own.map((member) =>
    member.silent
      ? (relayed.find(({ memberId, silent }) => memberId === member.memberId && !silent) ?? member)
      : member,
  );
}

/** One link for each pair of members, from the views of both ends. */
export function mergeLinks(members: Members, heartbeatMs: number): ClusterLink[] {
  const sorted = members.toSorted((a, b) => (a.memberId < b.memberId ? -1 : 1));
  return sorted.flatMap((one, at) =>
    sorted.slice(at + 1).map((other) => {
      const ends = [peerConditionOf(one, other), peerConditionOf(other, one)].filter((end) => end !== undefined);
      const ids = { oneId: one.memberId, otherId: other.memberId };
      if (ends.length === 0) return ClusterLink.create({ ...ids, state: "unknown" });
      if (isDown(one, members) || isDown(other, members)) return ClusterLink.create({ ...ids, state: "down" });
      // Members grade a link against its usual round trip, so a constantly slow link counts as good. Compare with the
      // heartbeat interval too.
      const isDistant = ({ roundTripUs, link }: PeerCondition): boolean =>
        [roundTripUs, link?.roundTripUs || roundTripUs].every(
          (us) => Number(us) >= heartbeatMs * 1000 && !mayBeDueToLoad(us, one, other),
        ) && !isRoundTripCpuBound(roundTripUs, one, other);
      const stateOf = ({ link }: PeerCondition): string | undefined =>
        (link?.state === "slow" || link?.state === "lossy") && mayBeGradedByLoad(link.roundTripUs, one, other)
          ? "unsteady"
          : link?.state;
      const states = ends.flatMap((end) => [stateOf(end), !end.connected ? "cut" : isDistant(end) && "slow"]);
      const state = precedence.find((known) => states.includes(known)) ?? "unknown";
      if (state === "cut" || state === "drops-large-packets")
        return ClusterLink.create({ ...ids, state, fromId: findBlockedSender(ends) });
      const times = ends.flatMap((end) => [
        end.link?.roundTripUs || end.roundTripUs,
        isDistant(end) ? end.roundTripUs : 0n,
      ]);
      return ClusterLink.create({ ...ids, state, roundTripUs: BigInt(Math.max(...times.map(Number))) });
    }),
  );
}

/** The member whose outgoing direction of a link is blocked. It is 0 if the two ends' reports do not show that. */
function findBlockedSender([one, other]: readonly PeerCondition[]): bigint {
  if (one?.link === undefined || other?.link === undefined) return 0n;
  const isSilent = [one, other].map(({ link }) => link?.state === "cut" || link?.state === "drops-large-packets");
  if (isSilent.every(Boolean) && one.link.receiving !== other.link.receiving)
    return (one.link.receiving ? other : one).memberId;
  // Messages pass in both directions on the connection that only one end could open.
  if (one.link.state === "good" && other.link.state === "good" && one.connected !== other.connected)
    return (one.connected ? one : other).memberId;
  return 0n;
}

/** Newest first. The new leader knows the time and its predecessor best, and the predecessor knows the reason. */
export function mergeLeaderChanges(members: Members): LeaderChange[] {
  const records = members.flatMap(({ memberId, service }) =>
    (service?.leaderChanges ?? []).map((change) => ({ by: memberId, change })),
  );
  records.sort((a, b) => Number(b.change.term - a.change.term) || Number(a.change.timeUs - b.change.timeUs));
  return [...Map.groupBy(records, ({ change }) => change.term).values()].flatMap((all) => {
    // With a witness, one of two voters can claim the right to serve alone. A leader can make several such claims in
    // one term, and only it knows of them.
    const claims = all.map(({ change }) => change).filter(({ reason }) => reason === "witness-claim");
    const group = all.filter(({ change }) => !claims.some(({ previousId }) => previousId === change.previousId));
    const base = (group.find(({ by, change }) => by === change.leaderId) ?? group[0])?.change;
    // `base` is the best record of the change, and `own` is the old leader's record of it.
    const own = group.find(({ by, change }) => by === base?.previousId && by === change.previousId);
    return [
      ...claims.reverse(),
      ...(base === undefined ? [] : [{ ...base, reason: own?.change.reason || base.reason }]),
    ];
  });
}
