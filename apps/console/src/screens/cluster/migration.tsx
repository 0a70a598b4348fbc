import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { translate } from "../../language/translate.js";
import type { MigrationMember } from "../../member/diagnostics.js";
import { byName } from "../../member/member-order.js";
import { CommandLine } from "../../components/command-line.js";
import { usePolled } from "../../components/polled.js";
import { WideTable } from "../../components/wide-table.js";

const pollEveryMs = 5000;

/** During a migration from etcd, shows which server each member runs, whether their hashes agree, and the next step. */
export function Migration() {
  const { diagnostics } = useApp();
  const { value: status } = usePolled((stop) => diagnostics.migration(stop), { everyMs: pollEveryMs });
  if (status?.phase !== "MIGRATING") return undefined;
  const { members = [], next_step: nextStep = "" } = status;
  const differs = members.some(({ hash }) => hash === "DIFFERENT");
  return (
    <section aria-label={translate("Migration from etcd")}>
      <h2>{translate("Migration from etcd")}</h2>
      <WideTable>
        <thead>
          <tr>
            <th scope="col">{translate("Member")}</th>
            <th scope="col">{translate("Program")}</th>
            <th scope="col">{translate("Key history hash")}</th>
          </tr>
        </thead>
        <tbody>
          {members.toSorted(byName).map((member) => (
            <tr key={member.ID}>
              <th scope="row">{member.name ?? BigInt(member.ID).toString(16)}</th>
              <td>{programOf(member)}</td>
              <td>{hashOf(member)}</td>
            </tr>
          ))}
        </tbody>
      </WideTable>
      <p class={`verdict ${differs ? "bad" : "note"}`}>
        <strong>{translate("Next step:")}</strong> {nextStep}
      </p>
      <CommandLine command={plainCommand("migration", "status")} />
    </section>
  );
}

function programOf({ kind, version = "" }: MigrationMember): string {
  if (kind === "ETCD") return `etcd ${version}`;
  return kind === "QUORATE" ? "Quorate" : translate("not reached");
}

function hashOf({ hash }: MigrationMember): string {
  if (hash === "EQUAL") return translate("equal");
  return hash === "DIFFERENT" ? translate("different") : translate("not compared");
}
