import { ClientError } from "@quorate/client";
import { defineCommand } from "../../cli/command.js";
import { CommandFailure } from "../../command-failure.js";
import { ExitCode } from "../../exit-codes.js";
import type { Forms } from "../../output/forms.js";
import { sanitizeForTerminal } from "../../output/terminal-text.js";
import { isOutage } from "../probe-endpoints.js";
import { findMember } from "./member-argument.js";
import { pause } from "../pause.js";
import { observeCluster } from "./observe-cluster.js";
import { judgeStop, type MemberState, type Verdict } from "./stop-verdict.js";

const retryMs = 1000;

export const memberCanStop = defineCommand({
  name: "can-stop",
  usage: "<name or memberID>",
  short: "Checks whether the cluster keeps its quorum if a member stops now",
  long: `Succeeds only if the other voting members can commit without this one: enough of them respond, have caught up,
have working disks and reach each other, or the witness lets one continue alone. Otherwise it says why not, and exits with 1.
A member that is stopping or repairing counts as gone, and no member can stop during a membership change.
It changes and reserves nothing, so stop only one member after each check.

It also works with members of etcd and of earlier releases, if it can reach their client URLs. etcd does not report
the links between followers, so move the leadership away from such a member before you check it.`,
  flags: { wait: { kind: "duration", help: "repeat the check for this long, until the member can be stopped" } },
  async run(context) {
    const [wanted = "", ...more] = context.args;
    if (wanted === "" || more.length > 0)
      throw new CommandFailure(ExitCode.BadArguments, "expected the name or the ID of one member");
    const { clock } = context.io;
    const session = await context.connect();
    for (const endMs = clock.nowMs() + context.flags.wait; ; await pause(context, retryMs)) {
      const cluster = await observeCluster(context, session).catch((error: unknown) => {
        if (error instanceof ClientError && isOutage(error) && clock.nowMs() < endMs) return undefined;
        throw error;
      });
      if (cluster === undefined) continue;
      const target = findMember(cluster.members, wanted);
      const verdict = judgeStop(cluster, target);
      if (verdict.canStop) return formsOf(target, verdict);
      if (clock.nowMs() < endMs) continue;
      context.print(formsOf(target, verdict));
      return ExitCode.Error;
    }
  },
});

function formsOf({ id, name }: MemberState, { canStop, reasons }: Verdict): Forms {
  return {
    simple: (page) => {
      page.line(sanitizeForTerminal(canStop ? `Member ${name} can be stopped.` : `Do not stop member ${name} now.`));
      for (const reason of reasons) page.line(sanitizeForTerminal(reason));
    },
    json: () => ({ member_id: id.toString(16), name, can_stop: canStop, reasons: [...reasons] }),
  };
}
