import { rpcs } from "@quorate/client";
import { MoveLeaderResponse } from "@quorate/proto";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import type { Session } from "../connection/session.js";
import { memberArgumentHelp, resolveMemberId } from "./member/member-argument.js";
import { badArguments, messageForms } from "./message-forms.js";

export const moveLeader = defineCommand({
  name: "move-leader",
  usage: "<name or memberID>",
  short: "Transfers leadership to another etcd cluster member.",
  long: `Transfers leadership to another member. ${memberArgumentHelp}`,
  group: "Cluster maintenance commands",
  flags: {
    cluster: {
      kind: "bool",
      isQuorateOnly: true,
      help: "find the leader in the cluster member list, not only among the endpoints",
    },
  },
  async run(context) {
    const [text = ""] = context.args;
    if (context.args.length !== 1) throw badArguments("move-leader command needs 1 argument");
    const given = await context.connect();
    const target = await resolveMemberId(given, text, context.timeoutMs);
    const { clock } = context.io;
    const deadlineMs = clock.nowMs() + context.timeoutMs;
    const session = context.flags.cluster
      ? await context.connectTo({ endpoints: await leaderUrls(given, context.timeoutMs) })
      : given;
    for (const endpoint of session.endpoints) {
      const { header, leader } = await session.call(
        rpcs.status,
        {},
        { endpoint, timeoutMs: deadlineMs - clock.nowMs() },
      );
      if (header?.memberId !== leader) continue;
      const request = { targetID: target };
      const response = await session.call(rpcs.moveLeader, request, {
        endpoint,
        timeoutMs: deadlineMs - clock.nowMs(),
      });
      return {
        simple: (page) => page.line(`Leadership transferred from ${leader.toString(16)} to ${target.toString(16)}`),
        ...messageForms(MoveLeaderResponse, response),
      };
    }
    throw badArguments(`no leader endpoint given at [${session.endpoints.join(" ")}]`);
  },
});

async function leaderUrls(session: Session, timeoutMs: number): Promise<string[]> {
  const [{ leader }, { members }] = await Promise.all([
    session.call(rpcs.status, {}, { timeoutMs }),
    session.call(rpcs.memberList, { linearizable: true }, { timeoutMs }),
  ]);
  const urls = members.find(({ ID }) => ID === leader)?.clientURLs ?? [];
  if (urls.length === 0) throw new CommandFailure(ExitCode.Error, "no leader with a client URL is known");
  return [...urls];
}
