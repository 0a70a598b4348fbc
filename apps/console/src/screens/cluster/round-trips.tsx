import { translate } from "../../language/translate.js";
import type { MemberHealth } from "../../member/health.js";
import { WideTable } from "../../components/wide-table.js";

const slowMs = 10;

/** A matrix of the round-trip times between members, as the members measure them. */
export function RoundTrips({ members }: { members: readonly MemberHealth[] }) {
  if (members.every(({ roundTripsMs }) => roundTripsMs.size === 0)) return undefined;
  const slowest = Math.max(...members.flatMap(({ roundTripsMs }) => [...roundTripsMs.values()]));
  return (
    <section class="round-trips">
      <h2>{translate("Round-trip time between members")}</h2>
      <WideTable>
        <thead>
          <tr>
            <th scope="col">{translate("From / to")}</th>
            {members.map(({ member }) => (
              <th key={member.id} scope="col">
                {member.name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {members.map(({ member, roundTripsMs }) => (
            <tr key={member.id}>
              <th scope="row">{member.name}</th>
              {members.map(({ member: to }) => {
                const ms = roundTripsMs.get(to.id);
                const isSlow = ms !== undefined && ms > slowMs && ms >= slowest / 2;
                return (
                  <td key={to.id} class={isSlow ? "slow" : ""}>
                    {to.id === member.id
                      ? ""
                      : ms === undefined
                        ? "–"
                        : `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`}
                  </td>
                );
              })}
            </tr>
          ))}
        </tbody>
      </WideTable>
      <p class="faint legend">
        <span class="slow">{translate("Amber")}</span>{" "}
        {translate(
          "marks the slowest links: over {ms} ms, and at least half of the highest time. Busy CPUs raise these times too.",
          { ms: slowMs },
        )}
      </p>
    </section>
  );
}
