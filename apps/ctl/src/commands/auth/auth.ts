import { ClientError, rpcs } from "@quorate/client";
import { AuthStatusResponse } from "@quorate/proto";
import type { Session } from "../../connection/session.js";
import { defineCommand } from "../../cli/command.js";
import { badArguments, messageForms } from "../message-forms.js";

const root = "root";

const enable = defineCommand({
  name: "enable",
  short: "Enables authentication",
  long: "Enables authentication. The root user must exist; it is granted the root role if necessary.",
  async run(context) {
    const { timeoutMs } = context;
    requireNoArguments(context.args, "enable");
    const session = await context.connect();
    // All requests share one timeout.
    const deadlineMs = context.io.clock.nowMs() + timeoutMs;
    const remainingTime = () => ({ timeoutMs: deadlineMs - context.io.clock.nowMs() });
    while (!(await tryEnable(session, remainingTime))) {
      await session.call(rpcs.roleAdd, { name: root }, remainingTime());
      await session.call(rpcs.userGrantRole, { user: root, role: root }, remainingTime());
    }
    context.printText((page) => page.line("Authentication Enabled"));
    return undefined;
  },
});

/** Tries to enable authentication. @returns false if the root user lacks the root role. @throws ClientError */
async function tryEnable(session: Session, remainingTime: () => { timeoutMs: number }): Promise<boolean> {
  try {
    await session.call(rpcs.authEnable, {}, remainingTime());
    return true;
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== "etcd/root-role-missing") throw error;
    return false;
  }
}

const disable = defineCommand({
  name: "disable",
  short: "Disables authentication",
  async run(context) {
    const { timeoutMs } = context;
    requireNoArguments(context.args, "disable");
    const session = await context.connect();
    await session.call(rpcs.authDisable, {}, { timeoutMs });
    context.printText((page) => page.line("Authentication Disabled"));
    return undefined;
  },
});

const status = defineCommand({
  name: "status",
  short: "Returns authentication status",
  async run(context) {
    const { timeoutMs } = context;
    requireNoArguments(context.args, "status");
    const session = await context.connect();
    const response = await session.call(rpcs.authStatus, {}, { timeoutMs });
    return {
      simple(page) {
        page.line(`Authentication Status: ${response.enabled}`).line(`AuthRevision: ${response.authRevision}`);
      },
      ...messageForms(AuthStatusResponse, response),
    };
  },
});

export const auth = defineCommand({
  name: "auth",
  short: "Enable or disable authentication",
  group: "Authentication commands",
  commands: [enable, disable, status],
});

function requireNoArguments(args: readonly string[], name: string): void {
  if (args.length > 0) throw badArguments(`auth ${name} command does not accept any arguments`);
}
