import { translate, formatDateTime } from "../../language/translate.js";
import type { LeaderChange, MemberCondition } from "../../member/diagnostics.js";
import { nameOf } from "./link-map.js";

type Props = Readonly<{ changes: readonly LeaderChange[]; members: readonly MemberCondition[] }>;

/** The recent leader changes that the running members have recorded, newest first. */
export function LeaderChanges({ changes, members }: Props) {
  if (changes.length === 0) return undefined;
  return (
    <section class="leader-changes" aria-label={translate("Recent leader changes")}>
      <h2>{translate("Recent leader changes")}</h2>
      <table>
        <thead>
          <tr>
            <th scope="col">{translate("Time")}</th>
            <th scope="col">{translate("New leader")}</th>
            <th scope="col">{translate("Reason")}</th>
          </tr>
        </thead>
        <tbody>
          {changes.map(({ term, time_us, leader_id, previous_id, reason }) => (
            <tr key={`${term} ${time_us}`}>
              <td>{formatDateTime(Number(time_us ?? 0) / 1000)}</td>
              <td>{nameOf(leader_id, members)}</td>
              <td>{explain(reason, nameOf(previous_id, members))}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

/** @param name the name of the previous leader. */
function explain(reason: string | undefined, name: string): string {
  switch (reason) {
    case "requested":
      return translate("{name} was asked to hand over", { name });
    case "stopped":
      return translate("{name} stopped", { name });
    case "timeout":
      return translate("{name} did not respond", { name });
    case "no-quorum":
      return translate("{name} reached no quorum", { name });
    case "cut-link":
      return translate("{name} had a cut link", { name });
    case "slow-link":
      return translate("{name} had slow or lossy links", { name });
    case "disk-stalled":
      return translate("The disk of {name} was stalled or full", { name });
    case "slow-disk":
      return translate("The disk of {name} was slow", { name });
    case "cpu-starved":
      return translate("{name} was short of CPU time", { name });
    // One of two voters writes a claim at the witness to become a quorum by itself.
    case "witness-claim":
      return translate("Claimed at the witness, to serve alone");
    case "transfer":
      return translate("{name} handed over", { name });
    default:
      return translate("Unknown");
  }
}
