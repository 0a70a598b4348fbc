import { type Cause, type FindingKind, factOf, finding } from "@quorate/core/condition";
import { type LinkFault, linkFaults } from "@quorate/core/contract";
import { Finding_Severity as Severity } from "@quorate/proto";
import type { Finding, MemberCondition } from "@quorate/proto/internal";
import { isDown, formatMemberList } from "./find-absent.js";
import { linkFaultAdvice } from "./find-link-faults.js";

type Members = readonly MemberCondition[];

const linkFaultMessages: Readonly<Record<LinkFault, string>> = {
  cut: "are cut",
  "drops-large-packets": "seem to drop large packets",
  lossy: "seem to lose packets",
  slow: "are slow",
};

const sharedShortageMessages: readonly (readonly [kind: FindingKind, sentence: string, advice: string])[] = [
  [
    "cpu-saturated",
    "All members are short of CPU time.",
    "Give them more CPUs, or reduce the other load on their hosts.",
  ],
  ["cpu-throttled", "All members are throttled by their CPU limits.", "Raise or remove those limits."],
  [
    "slow-disk",
    "The disks of all members are slow.",
    "Move their WALs to dedicated or faster disks (--wal-dir), or check for competing I/O.",
  ],
];

/**
 * Groups findings about links and clock differences, which concern pairs of members. If all pairs that include one
 * member have the same fault, that member is reported as their cause.
 */
export function findCommonMembers(findings: readonly Finding[], members: Members): Cause[] {
  const running = members.filter((member) => !isDown(member, members));
  let links = findings.filter(({ kind }) => kind === "cut-link" || kind === "slow-link");
  const causes: Cause[] = [];
  // A lossy link can look cut for a while, so the second pass ignores the kind of fault.
  for (const keyOf of [(link: Finding) => factOf(link, "fault"), () => ""]) {
    for (const group of Map.groupBy(links, keyOf).values()) {
      const suspects = findSuspects(group, running);
      if (suspects.length === 0) continue;
      const symptoms = findingsAbout(suspects, group);
      causes.push({ finding: describeLinks(suspects, symptoms, running), symptoms, reactions: [] });
      links = links.filter((link) => !symptoms.includes(link));
    }
  }
  const clocks = findings.filter(({ kind }) => kind === "clocks-apart");
  const [outlier, ...otherSuspects] = findSuspects(clocks, running);
  if (outlier === undefined || otherSuspects.length > 0) return causes;
  const sentence = `The clock of member ${outlier.memberName} differs from those of all other members.`;
  const findingFields = {
    severity: Severity.WARNING,
    kind: "clocks-apart",
    sentence,
    advice: "Synchronize it with NTP.",
  } as const;
  const cause = finding({ ...findingFields, about: [outlier.memberId] }, { member: outlier.memberName });
  return [...causes, { finding: cause, symptoms: findingsAbout([outlier], clocks), reactions: [] }];
}

/** Members that all lack CPU time or have slow disks probably share a host or a storage system. */
export function findSharedShortages(findings: readonly Finding[], members: Members): Cause[] {
  const responded = members.filter(({ silent }) => !silent);
  return sharedShortageMessages.flatMap(([kind, sentence, advice]) => {
    const symptoms = findings.filter((one) => one.kind === kind && one.severity === Severity.WARNING);
    if (responded.length < 3 || !responded.every((one) => findingsAbout([one], symptoms).length > 0)) return [];
    const about = responded.map(({ memberId }) => memberId);
    const cause = finding({ severity: Severity.WARNING, kind, sentence, advice, about });
    return [{ finding: cause, symptoms, reactions: [] }];
  });
}

/** The members that have one of these pairwise findings with every other running member. */
function findSuspects(pairs: readonly Finding[], running: Members): Members {
  if (running.length < 3) return [];
  return running.filter((member) => findingsAbout([member], pairs).length === running.length - 1);
}

function findingsAbout(members: Members, pairs: readonly Finding[]): Finding[] {
  return pairs.filter(({ memberIds }) => members.some(({ memberId }) => memberIds.includes(memberId)));
}

function describeLinks(suspects: Members, links: readonly Finding[], running: Members): Finding {
  const fault = linkFaults.find((known) => links.some((link) => factOf(link, "fault") === known)) ?? "cut";
  const kind: FindingKind = fault === "slow" || fault === "lossy" ? "slow-link" : "cut-link";
  const isEverywhere = suspects.length === running.length;
  const isPartlyCut = fault === "cut" && links.some((link) => factOf(link, "fault") === "slow");
  const state = isPartlyCut ? "are cut or slow" : linkFaultMessages[fault];
  const sentence = isEverywhere
    ? `All links between the members ${state}. The evidence does not decide whether the network or several hosts are at fault.`
    : `All links of ${formatMemberList(suspects)} to the other members ${state}.`;
  const advice = isEverywhere
    ? linkFaultAdvice[fault]
    : `${linkFaultAdvice[fault]} Start at the host of ${formatMemberList(suspects)}.`;
  const about = suspects.map(({ memberId }) => memberId);
  const member = suspects.map(({ memberName }) => memberName).join();
  return finding({ severity: Severity.WARNING, kind, sentence, advice, about }, { member, fault });
}
