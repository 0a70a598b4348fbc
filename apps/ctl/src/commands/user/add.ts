import { rpcs } from "@quorate/client";
import { type AuthUserAddRequest, AuthUserAddResponse, AuthUserChangePasswordResponse } from "@quorate/proto";
import { type CommandContext, defineCommand } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { badArguments, doneForms } from "../message-forms.js";
import { checkedPassword, readPassword } from "./password.js";

const interactiveFlag = {
  interactive: {
    kind: "bool",
    default: true,
    help: "ask for the password; false: read it as one line of standard input",
  },
} as const satisfies FlagTable;

const addFlags = {
  ...interactiveFlag,
  "new-user-password": { kind: "string", help: "the password; the argument is then the whole name" },
  "no-password": {
    kind: "bool",
    help: "create a user who authenticates by certificate only; the argument is the whole name",
  },
} as const satisfies FlagTable;

export const userAdd = defineCommand({
  name: "add",
  usage: "<user name or user:password> [options]",
  short: "Adds a new user",
  flags: addFlags,
  async run(context) {
    const [text = ""] = context.args;
    if (context.args.length !== 1) throw badArguments("user add command requires user name as its argument");
    const request = await readUser(text, context);
    const session = await context.connect();
    const response = await session.call(rpcs.userAdd, request);
    return doneForms(AuthUserAddResponse, response, `User ${request.name} created`);
  },
});

async function readUser(
  text: string,
  context: CommandContext<typeof addFlags>,
): Promise<Pick<AuthUserAddRequest, "name" | "password" | "options">> {
  const { flags, io } = context;
  const options = { noPassword: flags["no-password"] };
  const given = flags["new-user-password"];
  if (options.noPassword && given !== "")
    throw badArguments("--no-password and --new-user-password exclude each other");
  if (options.noPassword) return { name: text, password: "", options };
  if (context.isGiven("new-user-password")) return { name: text, password: checkedPassword(given), options };
  const colon = text.indexOf(":");
  if (colon < 0) {
    return { name: text, password: await readPassword(text, { isInteractive: flags.interactive }, io), options };
  }
  if (colon === 0) throw badArguments("empty user name is not allowed");
  return { name: text.slice(0, colon), password: checkedPassword(text.slice(colon + 1)), options };
}

export const userPasswd = defineCommand({
  name: "passwd",
  usage: "<user name> [options]",
  short: "Changes password of user",
  flags: interactiveFlag,
  async run(context) {
    const [name = ""] = context.args;
    if (context.args.length !== 1) throw badArguments("user passwd command requires user name as its argument");
    const password = await readPassword(name, { isInteractive: context.flags.interactive }, context.io);
    const session = await context.connect();
    const response = await session.call(rpcs.userChangePassword, { name, password });
    return doneForms(AuthUserChangePasswordResponse, response, "Password updated");
  },
});
