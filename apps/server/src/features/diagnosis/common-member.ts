import { type Finding, Finding_Severity as Severity, type MemberCondition } from "@quorate/proto";
import { type Cause, type FindingKind, factOf, finding } from "../../core/condition/finding.js";
import { type LinkFault, linkFaults } from "../../core/contract/link-state.js";
import { isAway, listed } from "./find-absent.js";
import { remedies } from "./find-link-faults.js";

type Members = readonly MemberCondition[];

const linkWords: Readonly<Record<LinkFault, string>> = {
  cut: "are cut",
  "drops-large-packets": "seem to drop large packets",
  lossy: "seem to lose packets",
  slow: "are slow",
};

const shortageWords: readonly (readonly [kind: FindingKind, sentence: string, advice: string])[] = [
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
  const running = members.filter((member) => !isAway(member, members));
  let links = findings.filter(({ kind }) => kind === "cut-link" || kind === "slow-link");
  const causes: Cause[] = [];
  // A lossy link can look cut for a while, so the second pass ignores the kind of fault.
  for (const keyOf of [(link: Finding) => factOf(link, "fault"), () => ""]) {
    for (const group of Map.groupBy(links, keyOf).values()) {
      const suspects = findSuspects(group, running);
      if (suspects.length === 0) continue;
      const symptoms = pairsOf(suspects, group);
      causes.push({ finding: describeLinks(suspects, symptoms, running), symptoms, reactions: [] });
      links = links.filter((link) => !symptoms.includes(link));
    }
  }
  const clocks = findings.filter(({ kind }) => kind === "clocks-apart");
  const [odd, ...others] = findSuspects(clocks, running);
  if (odd === undefined || others.length > 0) return causes;
  const sentence = `The clock of member ${odd.memberName} differs from those of all other members.`;
  const words = {
    severity: Severity.WARNING,
    kind: "clocks-apart",
    sentence,
    advice: "Synchronize it with NTP.",
  } as const;
  const cause = finding({ ...words, about: [odd.memberId] }, { member: odd.memberName });
  return [...causes, { finding: cause, symptoms: pairsOf([odd], clocks), reactions: [] }];
}

/** Members that all lack CPU time or have slow disks probably share a host or a storage system. */
export function findSharedShortages(findings: readonly Finding[], members: Members): Cause[] {
  const heard = members.filter(({ silent }) => !silent);
  return shortageWords.flatMap(([kind, sentence, advice]) => {
    const symptoms = findings.filter((one) => one.kind === kind && one.severity === Severity.WARNING);
    if (heard.length < 3 || !heard.every((one) => pairsOf([one], symptoms).length > 0)) return [];
    const about = heard.map(({ memberId }) => memberId);
    const cause = finding({ severity: Severity.WARNING, kind, sentence, advice, about });
    return [{ finding: cause, symptoms, reactions: [] }];
  });
}

function findSuspects(pairs: readonly Finding[], running: Members): Members {
  if (running.length < 3) return [];
  return running.filter((member) => pairsOf([member], pairs).length === running.length - 1);
}

function pairsOf(members: Members, pairs: readonly Finding[]): Finding[] {
  return pairs.filter(({ memberIds }) => members.some(({ memberId }) => memberIds.includes(memberId)));
}

function describeLinks(suspects: Members, links: readonly Finding[], running: Members): Finding {
  const fault = linkFaults.find((known) => links.some((link) => factOf(link, "fault") === known)) ?? "cut";
  const kind: FindingKind = fault === "slow" || fault === "lossy" ? "slow-link" : "cut-link";
  const isEverywhere = suspects.length === running.length;
  const isPartlyCut = fault === "cut" && links.some((link) => factOf(link, "fault") === "slow");
  const state = isPartlyCut ? "are cut or slow" : linkWords[fault];
  const sentence = isEverywhere
    ? `All links between the members ${state}. The evidence does not decide whether the network or several hosts are at fault.`
    : `All links of ${listed(suspects)} to the other members ${state}.`;
  const advice = isEverywhere ? remedies[fault] : `${remedies[fault]} Start at the host of ${listed(suspects)}.`;
  const about = suspects.map(({ memberId }) => memberId);
  const member = suspects.map(({ memberName }) => memberName).join();
  return finding({ severity: Severity.WARNING, kind, sentence, advice, about }, { member, fault });
}
