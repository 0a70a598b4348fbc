import { say, sayTime } from "../../language/say.js";
import type { LeaderChange, MemberCondition } from "../../member/insight.js";
import { nameOf } from "./link-map.js";

type Props = Readonly<{ changes: readonly LeaderChange[]; members: readonly MemberCondition[] }>;

/** The recent leader changes that the running members have recorded, newest first. */
export function LeaderChanges({ changes, members }: Props) {
  if (changes.length === 0) return undefined;
  return (
    <section class="leader-changes" aria-label={say("Recent leader changes")}>
      <h2>{say("Recent leader changes")}</h2>
      <table>
        <thead>
          <tr>
            <th scope="col">{say("Time")}</th>
            <th scope="col">{say("New leader")}</th>
            <th scope="col">{say("Reason")}</th>
          </tr>
        </thead>
        <tbody>
          {changes.map(({ term, time_us, leader_id, previous_id, reason }) => (
            <tr key={`${term} ${time_us}`}>
              <td>{sayTime(Number(time_us ?? 0) / 1000)}</td>
              <td>{nameOf(leader_id, members)}</td>
              <td>{explain(reason, nameOf(previous_id, members))}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

function explain(reason: string | undefined, name: string): string {
  switch (reason) {
    case "requested":
      return say("{name} was asked to hand over", { name });
    case "stopped":
      return say("{name} stopped", { name });
    case "timeout":
      return say("{name} did not respond", { name });
    case "no-quorum":
      return say("{name} reached no quorum", { name });
    case "cut-link":
      return say("{name} had a cut link", { name });
    case "slow-link":
      return say("{name} had slow or lossy links", { name });
    case "disk-stalled":
      return say("The disk of {name} was stalled or full", { name });
    case "slow-disk":
      return say("The disk of {name} was slow", { name });
    case "cpu-starved":
      return say("{name} was short of CPU time", { name });
    case "witness-claim":
      return say("Claimed at the witness, to serve alone");
    case "transfer":
      return say("{name} handed over", { name });
    default:
      return say("Unknown");
  }
}
