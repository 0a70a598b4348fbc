import { rpcs } from "@quorate/client";
import { MemberPromoteResponse, MemberRemoveResponse } from "@quorate/proto";
import { defineCommand } from "../../cli/command.js";
import { messageForms } from "../message-forms.js";
import { memberArgumentHelp, readMemberArgument, resolveMemberId } from "./member-argument.js";
import { memberMessage } from "./member-message.js";

export const memberRemove = defineCommand({
  name: "remove",
  usage: "<name or memberID>",
  short: "Removes a member from the cluster",
  long: `Removes a member from the cluster. ${memberArgumentHelp}`,
  async run(context) {
    const { timeoutMs } = context;
    const member = readMemberArgument(context.args);
    const session = await context.connect();
    const ID = await resolveMemberId(session, member, timeoutMs);
    const response = await session.call(rpcs.memberRemove, { ID }, { timeoutMs });
    return {
      simple: (page) => page.line(memberMessage(ID, "removed from", response.header)),
      // With "as wanted", --hex decides whether IDs in JSON are hexadecimal.
      ...messageForms(MemberRemoveResponse, response, "as wanted"),
    };
  },
});

export const memberPromote = defineCommand({
  name: "promote",
  usage: "<name or memberID>",
  short: "Promotes a non-voting member in the cluster",
  long: `Promotes a learner to a voting member. The learner must have caught up with the leader.
${memberArgumentHelp}`,
  async run(context) {
    const { timeoutMs } = context;
    const member = readMemberArgument(context.args);
    const session = await context.connect();
    const ID = await resolveMemberId(session, member, timeoutMs);
    const response = await session.call(rpcs.memberPromote, { ID }, { timeoutMs });
    return {
      simple: (page) => page.line(memberMessage(ID, "promoted in", response.header)),
      ...messageForms(MemberPromoteResponse, response, "as wanted"),
    };
  },
});
