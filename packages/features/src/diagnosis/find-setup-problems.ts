// Findings about how the cluster is set up. Nothing has failed, but a leader change or a restart would show them.
import { finding } from "@quorate/core/condition";
import { reportedWitness } from "@quorate/core/contract";
import { Finding_Severity as Severity } from "@quorate/proto";
import type { Finding, MemberCondition } from "@quorate/proto/internal";
import { formatMemberList } from "./find-absent.js";

type Members = readonly MemberCondition[];

/** One finding for each setting that has different values. Members that do not report it are left out. */
export function findDifferentSettings(members: Members): Finding[] {
  const reports = members
    .toSorted((a, b) => a.memberName.localeCompare(b.memberName))
    .flatMap((member) => settingsOf(member).map((setting) => ({ ...setting, member })));
  return [...Map.groupBy(reports, ({ name }) => name)].flatMap(([setting, ofSetting]) => {
    const groups = [...Map.groupBy(ofSetting, ({ value }) => value)];
    if (groups.length < 2) return [];
    const values = groups.map(([value, group]) => `${value} at ${formatMemberList(group.map(({ member }) => member))}`);
    const sentence = `The members disagree on --${setting}: ${values.join("; ")}.`;
    const isLive = ofSetting.every(({ member }) => member.clusterSettings.some(({ name }) => name === setting));
    const live = isLive ? ` Or set it for the whole cluster with quoratectl config set ${setting} VALUE.` : "";
    const advice = `Give all members the same value, and restart them one at a time, as docs/upgrade.md describes.${live}`;
    const about = ofSetting.map(({ member }) => member.memberId);
    return [finding({ severity: Severity.WARNING, kind: "different-settings", sentence, advice, about }, { setting })];
  });
}

/** Every member that measures its resources reports its quota, in a field of its own. */
function settingsOf({ settings, resources, quotaBytes }: MemberCondition): MemberCondition["settings"] {
  if (resources === undefined) return settings;
  return [{ name: "quota-backend-bytes", value: quotaBytes === 0n ? "unlimited" : String(quotaBytes) }, ...settings];
}

/** A single voter is a deliberate choice, whereas two look redundant. If one of them is away, that is reported instead. */
export function findTwoVoters(members: Members): Finding[] {
  const voters = members.filter(({ learner }) => !learner);
  if (voters.length !== 2 || voters.some(({ silent }) => silent) || reportedWitness(members) !== undefined) return [];
  const sentence =
    "The cluster has two voting members and no witness: if either one stops, even for a restart, it loses its quorum.";
  const advice =
    "Add a third voting member, as docs/membership.md describes, or a witness, as docs/two-machines.md describes.";
  const about = voters.map(({ memberId }) => memberId);
  return [finding({ severity: Severity.WARNING, kind: "two-voters", sentence, advice, about })];
}
