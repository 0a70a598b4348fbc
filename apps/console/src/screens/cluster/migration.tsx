import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { say } from "../../language/say.js";
import type { MigrationMember } from "../../member/insight.js";
import { byName } from "../../member/member-order.js";
import { CommandLine } from "../../parts/command-line.js";
import { usePolled } from "../../parts/polled.js";

const askEveryMs = 5000;

/** During a migration from etcd, shows which server each member runs, whether their hashes agree, and the next step. */
export function Migration() {
  const { insight } = useApp();
  const { value: status } = usePolled((stop) => insight.migration(stop), { everyMs: askEveryMs });
  if (status?.phase !== "MIGRATING") return undefined;
  const { members = [], next_step: nextStep = "" } = status;
  const differs = members.some(({ hash }) => hash === "DIFFERENT");
  return (
    <section aria-label={say("Migration from etcd")}>
      <h2>{say("Migration from etcd")}</h2>
      <div class="wide-table">
        <table>
          <thead>
            <tr>
              <th scope="col">{say("Member")}</th>
              <th scope="col">{say("Program")}</th>
              <th scope="col">{say("Key history hash")}</th>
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
        </table>
      </div>
      <p class={`verdict ${differs ? "bad" : "note"}`}>
        <strong>{say("Next step:")}</strong> {nextStep}
      </p>
      <CommandLine command={plainCommand("migration", "status")} />
    </section>
  );
}

function programOf({ kind, version = "" }: MigrationMember): string {
  if (kind === "ETCD") return `etcd ${version}`;
  return kind === "QUORATE" ? "Quorate" : say("not reached");
}

function hashOf({ hash }: MigrationMember): string {
  if (hash === "EQUAL") return say("equal");
  return hash === "DIFFERENT" ? say("different") : say("not compared");
}
