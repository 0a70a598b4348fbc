import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { translate } from "../../language/translate.js";
import type { Connection } from "../../member/connection.js";
import type { MemberHealth } from "../../member/health.js";
import { ActionDialog } from "../../components/dialog.js";
import { majorityOf, quorumOf } from "./quorum.js";

export type MemberAction = "lead" | "promote" | "remove" | "defragment";

/** Formats a decimal member ID in hexadecimal, as logs and `quoratectl` show it. */
export function hexId(id: string): string {
  return BigInt(id).toString(16);
}

const defragmentTimeoutMs = 600_000;

export async function defragment(connection: Connection, origin: string): Promise<void> {
  await connection.callAt(origin, "maintenance/defragment", {}, { timeoutMs: defragmentTimeoutMs, repeat: "once" });
}

/** The confirmation dialog for an action on a member, which explains its consequences. */
export function MemberActionDialog(props: { action: MemberAction; health: MemberHealth; onClose: () => void }) {
  const { action, health, onClose } = props;
  // `health` describes this member, and `all` polls every member. Each `act` below runs on confirmation, and returns
  // the message to show. Its `repeat: "once"` forbids a retry if the outcome is unknown.
  const { connection, health: all } = useApp();
  const { member, origin } = health;
  const quorum = quorumOf(all.members.value);
  const leader = all.members.value.find((one) => one.member.id === quorum.leader);
  const name = member.name || hexId(member.id);
  const shared = { onClose, isDangerous: action === "remove" };
  switch (action) {
    case "lead": {
      const leaderOrigin = leader?.origin ?? "";
      const act = async (): Promise<string> => {
        await connection.callAt(
          leaderOrigin,
          "maintenance/transfer-leadership",
          { targetID: member.id },
          { repeat: "once" },
        );
        await all.refresh();
        return translate("{name} is now the leader.", { name });
      };
      const command = { ...plainCommand("move-leader", hexId(member.id)), endpoint: leaderOrigin || location.origin };
      return (
        <ActionDialog
          {...shared}
          title={translate("Make {name} the leader", { name })}
          confirmLabel={translate("Make leader")}
          command={command}
          act={act}
        >
          <p>
            {translate(
              "{leader} transfers leadership immediately; writes pause for a few milliseconds. The transfer is rejected if {name} is not up to date. The command must be sent to the current leader.",
              { leader: leader?.member.name ?? "", name },
            )}
          </p>
        </ActionDialog>
      );
    }
    case "promote": {
      const act = async (): Promise<string> => {
        await connection.call("cluster/member/promote", { ID: member.id }, { repeat: "once" });
        await all.refresh();
        return translate("{name} is now a voting member.", { name });
      };
      const command = plainCommand("member", "promote", hexId(member.id));
      const voters = quorum.voters + 1;
      return (
        <ActionDialog
          {...shared}
          title={translate("Promote {name}", { name })}
          confirmLabel={translate("Promote")}
          command={command}
          act={act}
        >
          <p>
            {translate(
              "A learner replicates all data but does not vote. After promotion, the quorum is {majority} of {voters} members. Promotion is rejected until the learner has caught up.",
              { majority: majorityOf(voters), voters },
            )}
          </p>
          {quorum.hasWitness ? (
            <p class="problem">
              {translate("A cluster with a witness cannot have a third voter. Remove the witness first.")}
            </p>
          ) : undefined}
        </ActionDialog>
      );
    }
    case "remove": {
      const act = async (): Promise<string> => {
        await connection.call("cluster/member/remove", { ID: member.id }, { repeat: "once" });
        await all.refresh();
        return translate("{name} was removed from the cluster.", { name });
      };
      const command = plainCommand("member", "remove", hexId(member.id));
      const voters = quorum.voters - (member.isLearner ? 0 : 1);
      const left = quorum.responding - (health.isResponding && !member.isLearner ? 1 : 0);
      return (
        <ActionDialog
          {...shared}
          title={translate("Remove {name}", { name })}
          confirmLabel={translate("Remove")}
          command={command}
          act={act}
        >
          <p>
            {translate(
              "The member stops permanently and cannot rejoin with its current data. {voters} voting members remain, with a quorum of {majority}.",
              { voters, majority: majorityOf(voters) },
            )}
          </p>
          {voters > 0 && left < majorityOf(voters) ? (
            <p class="problem">
              {translate(
                "This browser reaches only {left} of them. If the others are down, removing this member loses the quorum, so recover one of them first.",
                { left },
              )}
            </p>
          ) : undefined}
          {voters === 0 ? (
            <p class="problem">{translate("The last member of a cluster cannot be removed.")}</p>
          ) : undefined}
        </ActionDialog>
      );
    }
    case "defragment": {
      const act = async (): Promise<string> => {
        await defragment(connection, origin ?? "");
        await all.refresh();
        return translate("{name} is defragmented.", { name });
      };
      return (
        <ActionDialog
          {...shared}
          title={translate("Defragment {name}", { name })}
          confirmLabel={translate("Defragment")}
          command={{ ...plainCommand("defrag"), endpoint: origin || location.origin }}
          act={act}
        >
          <p>
            {translate("Releases the disk space of deleted and compacted data. The member keeps serving requests.")}
          </p>
        </ActionDialog>
      );
    }
  }
}
