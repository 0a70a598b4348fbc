import { rpcs } from "@quorate/client";
import { MemberPromoteResponse, MemberRemoveResponse } from "@quorate/proto";
import { defineCommand } from "../../cli/command.js";
import { badArguments, messageForms, parseMemberId } from "../message-forms.js";
import { memberMessage } from "./member-message.js";

/** Parses the member ID, which must be the only argument. @throws CommandFailure, exit code 128 */
export function readMemberId(args: readonly string[]): bigint {
  const [text = ""] = args;
  if (args.length !== 1) throw badArguments("member ID is not provided");
  return parseMemberId(text);
}

export const memberRemove = defineCommand({
  name: "remove",
  usage: "<memberID>",
  short: "Removes a member from the cluster",
  async run(context) {
    const { timeoutMs } = context;
    const ID = readMemberId(context.args);
    const session = await context.connect();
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
  usage: "<memberID>",
  short: "Promotes a non-voting member in the cluster",
  long: "Promotes a learner to a voting member. The learner must have caught up with the leader.",
  async run(context) {
    const { timeoutMs } = context;
    const ID = readMemberId(context.args);
    const session = await context.connect();
    const response = await session.call(rpcs.memberPromote, { ID }, { timeoutMs });
    return {
      simple: (page) => page.line(memberMessage(ID, "promoted in", response.header)),
      ...messageForms(MemberPromoteResponse, response, "as wanted"),
    };
  },
});
