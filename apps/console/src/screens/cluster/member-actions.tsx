import { useApp } from "../../app.js";
import { plainCommand } from "../../commands/command.js";
import { say } from "../../language/say.js";
import type { MemberHealth } from "../../member/health.js";
import { ActionDialog } from "../../parts/dialog.js";
import { majorityOf, quorumOf } from "./quorum.js";

export type MemberAction = "lead" | "promote" | "remove" | "defragment";

/** Formats a decimal member ID in hexadecimal, as logs and `quoratectl` show it. */
export function hexId(id: string): string {
  return BigInt(id).toString(16);
}

const longMs = 60_000;

/** The confirmation dialog for an action on a member, which explains its consequences. */
export function MemberActionDialog(props: { action: MemberAction; health: MemberHealth; onClose: () => void }) {
  const { action, health, onClose } = props;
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
        await connection.askAt(
          leaderOrigin,
          "maintenance/transfer-leadership",
          { targetID: member.id },
          { repeat: "once" },
        );
        await all.refresh();
        return say("{name} is now the leader.", { name });
      };
      const command = { ...plainCommand("move-leader", hexId(member.id)), endpoint: leaderOrigin || location.origin };
      return (
        <ActionDialog
          {...shared}
          title={say("Make {name} the leader", { name })}
          verb={say("Make leader")}
          command={command}
          act={act}
        >
          <p>
            {say(
              "{leader} transfers leadership immediately; writes pause for a few milliseconds. The transfer is rejected if {name} is not up to date. The command must be sent to the current leader.",
              { leader: leader?.member.name ?? "", name },
            )}
          </p>
        </ActionDialog>
      );
    }
    case "promote": {
      const act = async (): Promise<string> => {
        await connection.ask("cluster/member/promote", { ID: member.id }, { repeat: "once" });
        await all.refresh();
        return say("{name} is now a voting member.", { name });
      };
      const command = plainCommand("member", "promote", hexId(member.id));
      const voters = quorum.voters + 1;
      return (
        <ActionDialog
          {...shared}
          title={say("Promote {name}", { name })}
          verb={say("Promote")}
          command={command}
          act={act}
        >
          <p>
            {say(
              "A learner replicates all data but does not vote. After promotion, the quorum is {majority} of {voters} members. Promotion is rejected until the learner has caught up.",
              { majority: majorityOf(voters), voters },
            )}
          </p>
          {quorum.hasWitness ? (
            <p class="problem">
              {say("A cluster with a witness cannot have a third voter. Remove the witness first.")}
            </p>
          ) : undefined}
        </ActionDialog>
      );
    }
    case "remove": {
      const act = async (): Promise<string> => {
        await connection.ask("cluster/member/remove", { ID: member.id }, { repeat: "once" });
        await all.refresh();
        return say("{name} was removed from the cluster.", { name });
      };
      const command = plainCommand("member", "remove", hexId(member.id));
      const voters = quorum.voters - (member.isLearner ? 0 : 1);
      const left = quorum.answering - (health.isAnswering && !member.isLearner ? 1 : 0);
      return (
        <ActionDialog
          {...shared}
          title={say("Remove {name}", { name })}
          verb={say("Remove")}
          command={command}
          act={act}
        >
          <p>
            {say(
              "The member stops permanently and cannot rejoin with its current data. {voters} voting members remain, with a quorum of {majority}.",
              { voters, majority: majorityOf(voters) },
            )}
          </p>
          {voters > 0 && left < majorityOf(voters) ? (
            <p class="problem">
              {say(
                "This browser reaches only {left} of them. If the others are down, removing this member loses the quorum, so recover one of them first.",
                { left },
              )}
            </p>
          ) : undefined}
          {voters === 0 ? <p class="problem">{say("The last member of a cluster cannot be removed.")}</p> : undefined}
        </ActionDialog>
      );
    }
    case "defragment": {
      const act = async (): Promise<string> => {
        await connection.askAt(origin ?? "", "maintenance/defragment", {}, { timeoutMs: longMs, repeat: "once" });
        await all.refresh();
        return say("{name} is defragmented.", { name });
      };
      return (
        <ActionDialog
          {...shared}
          title={say("Defragment {name}", { name })}
          verb={say("Defragment")}
          command={{ ...plainCommand("defrag"), endpoint: origin || location.origin }}
          act={act}
        >
          <p>{say("Releases the disk space of deleted and compacted data. The member keeps serving requests.")}</p>
        </ActionDialog>
      );
    }
  }
}
