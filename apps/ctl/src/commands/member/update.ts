import { rpcs } from "@quorate/client";
import { MemberUpdateResponse } from "@quorate/proto";
import { defineCommand } from "../../cli/command.js";
import { badArguments, messageForms } from "../message-forms.js";
import { memberArgumentHelp, readMemberArgument, resolveMemberId } from "./member-argument.js";
import { memberMessage } from "./member-message.js";
import { checkPeerUrls } from "./peer-urls.js";

export const memberUpdate = defineCommand({
  name: "update",
  usage: "<name or memberID> [options]",
  short: "Updates a member in the cluster",
  long: `Changes the peer URLs of a member. ${memberArgumentHelp}`,
  flags: { "peer-urls": { kind: "string", help: "new comma separated peer URLs of the member" } },
  async run(context) {
    const { timeoutMs } = context;
    const member = readMemberArgument(context.args);
    const { "peer-urls": peerUrls } = context.flags;
    if (peerUrls === "") throw badArguments("member peer urls not provided");
    const session = await context.connect();
    const ID = await resolveMemberId(session, member, timeoutMs);
    const response = await session.call(rpcs.memberUpdate, { ID, peerURLs: checkPeerUrls(peerUrls) }, { timeoutMs });
    return {
      simple: (page) => page.line(memberMessage(ID, "updated in", response.header)),
      // With "as wanted", --hex decides whether IDs in JSON are hexadecimal.
      ...messageForms(MemberUpdateResponse, response, "as wanted"),
    };
  },
});
