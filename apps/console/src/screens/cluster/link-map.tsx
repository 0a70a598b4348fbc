import { translate } from "../../language/translate.js";
import type { ClusterLink, MemberCondition } from "../../member/diagnostics.js";

type Props = Readonly<{
  links: readonly ClusterLink[];
  members: readonly MemberCondition[];
  leader: string | undefined;
}>;

const radius = 100;
const nameLengthMax = 18;

/** Shows the network links between members, as a circular diagram and as a table. */
export function LinkMap({ links, members, leader }: Props) {
  const name = (id: string | undefined): string => nameOf(id, members);
  const sorted = members.toSorted((a, b) => name(a.member_id).localeCompare(name(b.member_id)));
  const positionOf = (id: string | undefined) => {
    const angle = (2 * Math.PI * sorted.findIndex(({ member_id }) => member_id === id)) / sorted.length;
    return { x: radius * Math.sin(angle), y: -radius * Math.cos(angle) };
  };
  // `from_id` is set only for a fault in one direction, and is the member that cannot reach the other.
  const titleOf = ({ one_id, other_id, from_id }: ClusterLink): string =>
    from_id === undefined
      ? [name(one_id), name(other_id)].sort().join(" ↔ ")
      : `${name(from_id)} → ${name(from_id === one_id ? other_id : one_id)}`;
  const rows = links.map((link) => ({ link, title: titleOf(link) })).sort((a, b) => a.title.localeCompare(b.title));
  const height = 175 + Math.max(...sorted.map(({ member_id }) => positionOf(member_id).y));
  return (
    <section class="links" aria-label={translate("Links between members")}>
      <h2>{translate("Links between members")}</h2>
      <svg viewBox={`-170 -135 340 ${height}`} aria-hidden="true">
        {rows.map(({ link, title }) => {
          const [from, to] = [positionOf(link.one_id), positionOf(link.other_id)];
          const { text, tone } = describe(link);
          return (
            <g key={title} class={`link-${tone}`}>
              <line x1={from.x} y1={from.y} x2={to.x} y2={to.y} />
              {members.length > 3 ? undefined : (
                <text x={(from.x + to.x) / 2} y={(from.y + to.y) / 2}>
                  {roundTripOf(link) ?? (link.state === "drops-large-packets" ? "MTU" : text)}
                </text>
              )}
            </g>
          );
        })}
        {sorted.map(({ member_id: id }) => {
          const { x, y } = positionOf(id);
          return (
            <g key={id}>
              <circle cx={x} cy={y} r={10} class={leader === id ? "leads" : ""} />
              <text x={x} y={y + (y < 0 ? -22 : 24)}>
                {name(id).length > nameLengthMax ? `…${name(id).slice(1 - nameLengthMax)}` : name(id)}
              </text>
            </g>
          );
        })}
      </svg>
      <table>
        <thead>
          <tr>
            <th scope="col">{translate("Link")}</th>
            <th scope="col">{translate("State")}</th>
            <th scope="col">{translate("Round trip")}</th>
          </tr>
        </thead>
        <tbody>
          {rows.map(({ link, title }) => (
            <tr key={title}>
              <th scope="row">{title}</th>
              <td class={`link-${describe(link).tone}`}>{describe(link).text}</td>
              <td>{roundTripOf(link) ?? "–"}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

export function nameOf(id: string | undefined, members: readonly MemberCondition[]): string {
  return members.find(({ member_id }) => member_id === id)?.member_name ?? BigInt(id ?? 0).toString(16);
}

function describe({ state }: ClusterLink): { text: string; tone: "good" | "careful" | "bad" | "faint" } {
  switch (state) {
    case "good":
      return { text: translate("Good"), tone: "good" };
    case "unsteady":
      return { text: translate("Recently late"), tone: "faint" };
    case "slow":
      return { text: translate("Slow"), tone: "careful" };
    case "lossy":
      return { text: translate("Loses packets"), tone: "careful" };
    case "drops-large-packets":
      return { text: translate("Drops large packets"), tone: "bad" };
    case "cut":
      return { text: translate("Cut"), tone: "bad" };
    case "down":
      return { text: translate("No response"), tone: "bad" };
    default:
      return { text: translate("Unknown"), tone: "faint" };
  }
}

function roundTripOf({ round_trip_us }: ClusterLink): string | undefined {
  if (round_trip_us === undefined) return undefined;
  const ms = Number(round_trip_us) / 1000;
  return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`;
}
