import { finding } from "@quorate/core/condition";
import { isLinkFault, type LinkFault } from "@quorate/core/contract";
import { Finding_Severity as Severity } from "@quorate/proto";
import type { ClusterLink, Finding, MemberCondition } from "@quorate/proto/internal";
import { formatDuration } from "./explain-request.js";
import { nameOf } from "./find-absent.js";

export const linkFaultAdvice: Readonly<Record<LinkFault, string>> = {
  cut: "Check the network, the firewalls and the MTU between their peer URLs.",
  "drops-large-packets": "Check the MTU of every hop between their peer URLs, and that ICMP is not filtered.",
  lossy: "Check the interfaces and switches between them for errors and congestion.",
  slow: "Check the network. If this latency is expected, raise --heartbeat-interval and --election-timeout.",
};

/** One finding for each faulty link between running members. */
export function findLinkFaults(links: readonly ClusterLink[], members: readonly MemberCondition[]): Finding[] {
  return links.flatMap(({ oneId, otherId, state: fault, fromId, roundTripUs }) => {
    if (!isLinkFault(fault)) return [];
    const [one, other] = [nameOf(oneId, members), nameOf(otherId, members)];
    const [from, to] = fromId === oneId ? [one, other] : [other, one];
    // `fromId` is the sender of the faulty direction, or 0 if that direction is unknown.
    const isDirected = fromId !== 0n;
    const link = isDirected
      ? `The link from member ${from} to member ${to}`
      : `The link between members ${one} and ${other}`;
    const sentence = {
      cut: isDirected
        ? `${link} is cut, while the opposite direction works.`
        : `Members ${one} and ${other} cannot reach each other, although both are running.`,
      "drops-large-packets": `${link} seems to drop large packets: small probes have passed while entries did not.`,
      lossy: `${link} seems to lose packets: it stalls repeatedly between normal round trips.`,
      slow: `${link} is slow: the round-trip time is ${formatDuration(Number(roundTripUs) / 1000)}.`,
    }[fault];
    const advice = isDirected
      ? linkFaultAdvice[fault]
      : `${linkFaultAdvice[fault]} The members cannot tell which direction is faulty.`;
    const kind = fault === "slow" || fault === "lossy" ? "slow-link" : "cut-link";
    // What the first member of the link has measured about the second.
    const view = members.find(({ memberId }) => memberId === oneId)?.peers.find(({ memberId }) => memberId === otherId);
    const facts = { one, other, roundTripUs, clockDifferenceUs: view?.clockDifferenceUs ?? 0n, fault };
    const findingFields = { severity: Severity.WARNING, kind, sentence, advice, about: [oneId, otherId] } as const;
    return [finding(findingFields, isDirected ? { ...facts, from, to } : facts)];
  });
}
