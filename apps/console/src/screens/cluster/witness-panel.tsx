import { plainCommand } from "../../commands/command.js";
import { translate } from "../../language/translate.js";
import type { MemberCondition } from "../../member/diagnostics.js";
import { CommandLine } from "../../components/command-line.js";

/**
 * Shows whether each of two voters could continue alone. The witness is the bucket or shared directory that decides
 * which one may.
 */
export function WitnessPanel({ members }: { members: readonly MemberCondition[] }) {
  const url = members.find(({ witness }) => witness !== undefined)?.witness?.url;
  if (url === undefined) return undefined;
  const voters = members.filter(({ learner }) => learner !== true);
  return (
    <section class="witness" aria-label={translate("Witness")}>
      <h2>{translate("Witness")}</h2>
      <dl>
        <dt>URL</dt>
        <dd>{url}</dd>
        {voters.flatMap((member) => [
          <dt key={`name ${member.member_id}`}>{member.member_name}</dt>,
          <dd key={`state ${member.member_id}`}>{stateOf(member)}</dd>,
        ])}
      </dl>
      <CommandLine command={plainCommand("witness", "status")} />
    </section>
  );
}

function stateOf({ silent, witness }: MemberCondition): string {
  if (silent === true) return translate("Does not respond");
  if (witness?.alone === true) return translate("Serves alone");
  if (witness?.problem !== undefined) return translate("Cannot use the witness: {error}", { error: witness.problem });
  // The member must have read the witness's record of who has all acknowledged writes. `obstacle` says why it may not
  // take over, and `unverified` why its peer has not confirmed that both use the same witness.
  const isReady = witness?.record !== undefined && witness.obstacle === undefined && witness.unverified === undefined;
  return isReady ? translate("Could continue alone") : translate("Could not continue alone");
}
