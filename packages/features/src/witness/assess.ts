// A cluster of two voters can use a witness, an object store that holds a sequence of records. A voter whose peer has
// failed may serve alone after a claim: a new record that names only itself. This file explains what would prevent such
// a claim.
import { formatGoDuration } from "@quorate/common/internal";
import { type FindingKind, finding } from "@quorate/core/condition";
import { canClaim, newestRecord, reportedWitness } from "@quorate/core/contract";
import { Finding_Severity as Severity, WitnessStatusResponse } from "@quorate/proto";
import type { Finding, MemberCondition, WitnessRecord } from "@quorate/proto/internal";
import { commandList } from "@quorate/proto/internal/advice";

type Members = readonly MemberCondition[];

/** Writes should resume within three seconds after the loss of a voter. A disk wait this long would prevent that. */
const stalledUs = 3_000_000n;
const replaceAdvice = "replace the witness while both members run, as docs/two-machines.md describes";

/**
 * Says whether a cluster with a witness would survive the loss of either voter, and if not, why.
 * @param members beginning with the member that serves the request.
 * @param hasLeader whether that member knows a leader.
 */
export function assessWitness(members: Members, { hasLeader }: { hasLeader: boolean }): WitnessStatusResponse {
  const witness = reportedWitness(members);
  if (witness === undefined) return WitnessStatusResponse.create();
  const voters = members.filter(({ learner }) => !learner);
  const record = newestRecord(members);
  const waiting = hasLeader ? [] : findBlockedVoter(voters, record);
  const problems =
    waiting.length > 0
      ? waiting
      : [...voters.flatMap((voter) => findUnusable(voter, witness.id)), ...findSinglePointOfFailure(voters, record)];
  // Any other problem also makes the store's verification fail, so report that only if there is none.
  const findings = problems.length > 0 ? problems : voters.flatMap(findUnverified);
  return WitnessStatusResponse.create({
    url: witness.url,
    redundant: findings.length === 0,
    findings: findings.sort((a, b) => b.severity - a.severity),
    ...(record && { record }),
    members: [...members],
  });
}

function findingAbout(
  member: MemberCondition,
  kind: FindingKind,
  severity: number,
  sentence: string,
  advice: string,
): Finding[] {
  return [finding({ severity, kind, sentence, advice, about: [member.memberId] }, { member: member.memberName })];
}

/** Whether a member does not respond, or is repairing its database and so reports no witness status. */
function isAbsent({ silent, witness, integrity }: MemberCondition): boolean {
  return silent || (witness === undefined && (integrity?.repairState ?? "") !== "");
}

function timeOf(record: WitnessRecord): string {
  return new Date(Number(record.timeUs / 1000n)).toUTCString();
}

/** What keeps a running voter from using the witness. */
function findUnusable(voter: MemberCondition, id: string): Finding[] {
  const { memberName: name, witness } = voter;
  if (isAbsent(voter)) return [];
  const wait = (until: string): Finding[] => {
    const sentence = `Member ${name} could not continue alone until it has ${until}.`;
    return findingAbout(voter, "witness-unusable", Severity.NOTE, sentence, "Wait a moment before you stop a member.");
  };
  if (voter.integrity?.halted === true) {
    const sentence = `Member ${name} could not continue alone: it has stopped applying entries because its data is corrupt.`;
    const advice = `Keep its peer running, and run: ${commandList(`member repair ${voter.memberId.toString(16)}`)}.`;
    return findingAbout(voter, "witness-unusable", Severity.CRITICAL, sentence, advice);
  }
  if (witness?.id !== id) {
    const sentence = `Member ${name} could not continue alone: it has not applied the addition of the witness.`;
    return findingAbout(voter, "witness-unusable", Severity.WARNING, sentence, `If this persists, ${replaceAdvice}.`);
  }
  if (witness.obstacle === "different-stores") {
    const sentence = `Member ${name} would not claim if its peer failed: the two see different stores at ${witness.url}, so both claims could succeed.`;
    const advice = `Give both members the same endpoint or share. Writes stop while either is down. If you have copied the witness, then ${replaceAdvice}.`;
    return findingAbout(voter, "witness-unusable", Severity.CRITICAL, sentence, advice);
  }
  if (witness.problem !== "") {
    const sentence = `Member ${name} cannot use the witness ${witness.url}, so it could not claim if its peer failed: ${witness.problem}.`;
    const advice = `Restore its access, and restart no member meanwhile. If the store is lost, ${replaceAdvice}.`;
    return findingAbout(voter, "witness-unreachable", Severity.WARNING, sentence, advice);
  }
  if (witness.obstacle === "behind-record") {
    const sentence = `The witness is ahead of member ${name}, which therefore could not continue alone: its disk was restored, or a copy of a member has used the witness.`;
    const advice = `Find and stop such a copy, which may have accepted writes. If this persists, ${replaceAdvice}.`;
    return findingAbout(voter, "witness-unusable", Severity.CRITICAL, sentence, advice);
  }
  if (voter.diskFull || voter.diskWaitUs >= stalledUs) {
    const sentence = `Member ${name} could not accept writes alone: its disk is ${voter.diskFull ? "full" : "stalled"}.`;
    const advice = `${voter.diskFull ? "Free space there" : "Repair that disk"}, and keep its peer running.`;
    return findingAbout(voter, "witness-unusable", Severity.WARNING, sentence, advice);
  }
  if (witness.record === undefined) return wait("read the witness");
  // An empty `unverified` means that no check has failed yet. `findUnverified` reports a failed check with its reason.
  if (witness.obstacle === "unverified-store" && witness.unverified === "")
    return wait("checked the store with its peer");
  return witness.obstacle === "pending-change" ? wait("applied a membership change") : [];
}

function findUnverified(voter: MemberCondition): Finding[] {
  const reason = voter.witness?.unverified ?? "";
  if (reason === "") return [];
  const sentence = `It is not verified that member ${voter.memberName} and its peer see the same witness: ${reason}.`;
  const advice =
    "Wait a moment before you stop a member. If this persists, look for a cache or a replica of the store.";
  return findingAbout(voter, "witness-unusable", Severity.WARNING, sentence, advice);
}

/** Why the cluster depends on one voter. The finding names the other voter, whose failure is usually the cause. */
function findSinglePointOfFailure(voters: Members, record: WitnessRecord | undefined): Finding[] {
  const isNamed = ({ memberId }: MemberCondition): boolean => record?.memberIds.includes(memberId) !== false;
  // The voter on which the cluster most depends comes first. `isNamed` says whether the newest record lists a voter.
  const rank = (one: MemberCondition): number => (one.witness?.alone ? 3 : !isNamed(one) ? 0 : isAbsent(one) ? 1 : 2);
  const [first, other] = voters.toSorted((a, b) => rank(b) - rank(a));
  if (first === undefined) return [];
  if (other === undefined) {
    const sentence = `Member ${first.memberName} is the only voter: the witness is of no use without a second one.`;
    return findingAbout(
      first,
      "witness-alone",
      Severity.WARNING,
      sentence,
      "Add a second member, or promote a learner.",
    );
  }
  if (!isNamed(first)) {
    const sentence =
      "The witness names neither member, so neither could continue alone: one of them, or a copy of it, has removed the witness or was forced into a new cluster.";
    const advice = `Make sure that no such cluster is running. Then ${replaceAdvice}.`;
    return findingAbout(first, "witness-unusable", Severity.CRITICAL, sentence, advice);
  }
  const [one, peer] = [first.memberName, other.memberName];
  const advice = `Keep member ${one} running. Bring member ${peer} back, or repair its link; redundancy returns once it has caught up.`;
  const warn = (sentence: string): Finding[] =>
    findingAbout(other, "witness-alone", Severity.WARNING, sentence, advice);
  if (first.witness?.alone === true)
    return warn(`Member ${one} serves alone: new writes may have only one copy, and member ${peer} cannot take over.`);
  if (!isNamed(other)) return warn(`The witness names only member ${one}, so member ${peer} could not take over.`);
  return isAbsent(other) ? warn(`It is unknown whether member ${peer} could take over: it does not respond.`) : [];
}

/** A voter without a leader, whose peer is absent, and which cannot claim. */
function findBlockedVoter(voters: Members, record: WitnessRecord | undefined): Finding[] {
  const [voter, peer] = [voters.find((one) => !isAbsent(one)), voters.find(isAbsent)];
  if (voter?.witness === undefined || peer === undefined || voter.leader || canClaim(voter, voters)) return [];
  if (voter.integrity?.halted === true) return [];
  const { problem, obstacle, lastIndex, checkedAgeUs } = voter.witness;
  const name = `member ${peer.memberName}`;
  // `loss` says what forcing the voter to continue would lose, and `alternative` is another way to end the wait.
  const wait = (reason: string, loss: string, alternative = ""): Finding[] =>
    findingAbout(
      voter,
      "witness-waiting",
      Severity.CRITICAL,
      `Member ${voter.memberName} must wait for ${name}: ${reason}. Forcing it to continue would lose ${loss}.`,
      `Bring ${name} back${alternative}. It may be serving behind a network partition, so repeat this with the endpoints of both members. Only if it is permanently lost, follow docs/recovery.md.`,
    );
  const unreachable = problem === "" ? "it has not read the witness yet" : `it cannot use the witness (${problem})`;
  const restore = ", or restore the access to the witness";
  if (record === undefined) return wait(unreachable, `any writes that ${name} has acknowledged alone`, restore);
  if (obstacle === "different-stores")
    return wait("the two see different stores at the witness's URL", `any writes that ${name} has acknowledged alone`);
  if (obstacle === "unverified-store" && problem === "") {
    const reason = "it has not verified this store with its peer, so the store may be a copy of the witness";
    const back = `, or give member ${voter.memberName} its previous endpoint or share`;
    return wait(reason, `any writes that ${name} has acknowledged alone`, back);
  }
  if (obstacle === "behind-record" || !record.memberIds.includes(voter.memberId)) {
    // A peer that restarts writes a new claim, so this voter may also lack writes from before the time of the last
    // record. The text therefore also counts the log entries that this voter lacks up to the record's index.
    const earlier =
      record.logIndex > lastIndex ? `, and at least ${record.logIndex - lastIndex} earlier log entries` : "";
    const reason =
      obstacle === "behind-record" ? "the witness is ahead of its log" : "according to the witness, it may lack writes";
    return wait(reason, `the writes that ${name} has acknowledged since ${timeOf(record)}${earlier}`);
  }
  if (problem === "") {
    return wait("a membership change is not applied", `nothing, unless ${name} has applied that change and continued`);
  }
  const age = formatGoDuration(Math.round(Number(checkedAgeUs) / 1e6) * 1000);
  return wait(unreachable, `nothing, unless ${name} has claimed since the witness was last read, ${age} ago`, restore);
}
