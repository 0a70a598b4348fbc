import type { ClusterLink, Finding, MemberCondition } from "@quorate/proto";
import { isLinkFault } from "../../core/contract/link-state.js";
import type { ServiceCause } from "../../core/contract/service-level.js";
import { isAway, nameOf } from "./find-absent.js";
import { mergeLeaderChanges } from "./merge-views.js";

type Members = readonly MemberCondition[];

const causes = new Map<string, string>([
  ["no-quorum", "it reaches no quorum"],
  ["no-leader", "it reaches no leader"],
  ["slow-link", "its link to the leader is poor"],
  ["disk-stalled", "its disk is stalled"],
  ["disk-full", "its disk is full"],
  ["catching-up", "it is catching up"],
  ["cpu-starved", "it is short of CPU time"],
] satisfies [ServiceCause, string][]);

/** The reasons that a faulty member or link can explain. */
const reasons = new Map([
  ["cut-link", "had a cut link"],
  ["slow-link", "had slow or lossy links"],
  ["cpu-starved", "was short of CPU time"],
  ["no-quorum", "reached no quorum"],
  ["timeout", "did not respond"],
  ["stopped", "stopped"],
]);

/** Adds to the last of these findings what the cluster has done about them, and what one more failure would cost. */
export function explainImpact(faults: readonly Finding[], links: readonly ClusterLink[], members: Members): Finding[] {
  const last = faults.at(-1);
  if (last === undefined) return [];
  const impact = [
    ...describeLeaderChange(faults, members),
    ...describeRefusals(members),
    ...describeRisk(links, members),
  ];
  return faults.with(-1, { ...last, advice: [last.advice, ...impact].join(" ") });
}

function describeLeaderChange(faults: readonly Finding[], members: Members): string[] {
  const [change] = mergeLeaderChanges(members);
  if (change === undefined || change.previousId === change.leaderId || !reasons.has(change.reason)) return [];
  if (!faults.some(({ memberIds }) => memberIds.includes(change.previousId))) return [];
  const time = new Date(Number(change.timeUs / 1000n)).toUTCString();
  const [from, to] = [nameOf(change.previousId, members), nameOf(change.leaderId, members)];
  return [`Member ${to} became the leader because member ${from} ${reasons.get(change.reason)} (${time}).`];
}

function describeRefusals(members: Members): string[] {
  return members.flatMap(({ memberName, service }) => {
    const cause = causes.get(service?.cause ?? "");
    return cause === undefined ? [] : [`Member ${memberName} sends its clients to other members because ${cause}.`];
  });
}

function describeRisk(links: readonly ClusterLink[], members: Members): string[] {
  const voters = members.filter(({ learner }) => !learner);
  const running = voters.filter((member) => !isAway(member, members)).map(({ memberId }) => memberId);
  const passable = links.filter(({ state }) => state !== "cut" && state !== "drops-large-packets");
  /** A leader needs its own link to each member of a quorum. */
  const hasQuorum = (over: readonly ClusterLink[], without?: bigint): boolean => {
    const left = running.filter((id) => id !== without);
    const pairs = over
      .map(({ oneId, otherId }) => [oneId, otherId])
      .filter((ids) => ids.every((id) => left.includes(id)));
    return left.some((leader) => 1 + pairs.filter((ids) => ids.includes(leader)).length > voters.length / 2);
  };
  const essential = (over: readonly ClusterLink[]): string =>
    running
      .filter((id) => !hasQuorum(over, id))
      .map((id) => nameOf(id, members))
      .sort()
      .join(" or ");
  if (!hasQuorum(passable)) return [];
  const fatal = essential(passable);
  if (fatal !== "") return [`If member ${fatal} fails too, the cluster loses its quorum.`];
  const sound = links.filter(({ state }) => !isLinkFault(state));
  if (!hasQuorum(sound)) return ["Every write waits for a faulty link."];
  const slowing = essential(sound);
  if (slowing !== "") return [`If member ${slowing} fails too, every write waits for a faulty link.`];
  return ["The cluster tolerates the failure of one more member."];
}
