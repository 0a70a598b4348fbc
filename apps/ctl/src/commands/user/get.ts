import { rpcs } from "@quorate/client";
import { AuthUserGetResponse } from "@quorate/proto";
import { defineCommand } from "../../cli/command.js";
import { badArguments, messageForms } from "../message-forms.js";
import { roleForms } from "../role/role-forms.js";

export const userGet = defineCommand({
  name: "get",
  usage: "<user name> [options]",
  short: "Gets detailed information of a user",
  flags: { detail: { kind: "bool", help: "show the permissions of the user's roles, too" } },
  async run(context) {
    const [name = ""] = context.args;
    if (context.args.length !== 1) throw badArguments("user get command requires user name as its argument");
    const session = await context.connect();
    const response = await session.call(rpcs.userGet, { name });
    if (!context.flags.detail) {
      return {
        simple: (page) => page.line(`User: ${name}`).line(`Roles:${response.roles.map((role) => ` ${role}`).join("")}`),
        ...messageForms(AuthUserGetResponse, response),
      };
    }
    context.printText((page) => page.line(`User: ${name}`));
    for (const role of response.roles) {
      const found = await session.call(rpcs.roleGet, { role });
      context.printText((page) => page.line());
      context.print(roleForms(role, found));
    }
    return undefined;
  },
});
