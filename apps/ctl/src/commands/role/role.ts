import { rpcs } from "@quorate/client";
import { AuthRoleAddResponse, AuthRoleDeleteResponse, AuthRoleListResponse } from "@quorate/proto";
import { defineCommand } from "../../cli/command.js";
import { quoteText } from "../../cli/go-values.js";
import { badArguments, doneForms, fieldsBelowHeader, messageForms } from "../message-forms.js";
import { roleGrantPermission, roleRevokePermission } from "./permission.js";
import { roleForms } from "./role-forms.js";

const roleAdd = defineCommand({
  name: "add",
  usage: "<role name>",
  short: "Adds a new role",
  async run(context) {
    const name = readName(context.args, "add");
    const session = await context.connect();
    const response = await session.call(rpcs.roleAdd, { name });
    return doneForms(AuthRoleAddResponse, response, `Role ${name} created`);
  },
});

const roleDelete = defineCommand({
  name: "delete",
  usage: "<role name>",
  short: "Deletes a role",
  async run(context) {
    const role = readName(context.args, "delete");
    const session = await context.connect();
    const response = await session.call(rpcs.roleDelete, { role });
    return doneForms(AuthRoleDeleteResponse, response, `Role ${role} deleted`);
  },
});

const roleGet = defineCommand({
  name: "get",
  usage: "<role name>",
  short: "Gets detailed information of a role",
  async run(context) {
    const role = readName(context.args, "get");
    const session = await context.connect();
    return roleForms(role, await session.call(rpcs.roleGet, { role }));
  },
});

const roleList = defineCommand({
  name: "list",
  short: "Lists all roles",
  async run(context) {
    if (context.args.length > 0) throw badArguments("role list command requires no arguments");
    const session = await context.connect();
    const response = await session.call(rpcs.roleList, {});
    return {
      simple(page) {
        for (const role of response.roles) page.line(role);
      },
      fields: fieldsBelowHeader(response.header, (page) => {
        page.line(`"Roles" :${response.roles.map((role) => ` ${quoteText(role)}`).join("")}`);
      }),
      ...messageForms(AuthRoleListResponse, response),
    };
  },
});

export const role = defineCommand({
  name: "role",
  short: "Role related commands",
  group: "Authentication commands",
  commands: [roleAdd, roleDelete, roleGet, roleList, roleGrantPermission, roleRevokePermission],
});

function readName(args: readonly string[], command: string): string {
  const [name = ""] = args;
  if (args.length !== 1) throw badArguments(`role ${command} command requires role name as its argument`);
  return name;
}
