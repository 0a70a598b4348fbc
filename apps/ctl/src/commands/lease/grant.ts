import { rpcs } from "@quorate/client";
import { CommandFailure } from "../../command-failure.js";
import { ExitCode } from "../../exit-codes.js";
import { defineCommand } from "../../cli/command.js";
import { parseInt64, ValueError } from "../../cli/go-values.js";
import { hexId } from "../../output/key-values.js";
import { badArguments, fieldsBelowHeader } from "../message-forms.js";
import { leaseFailure, leaseField, leaseForms } from "./lease-forms.js";

export const leaseGrant = defineCommand({
  name: "grant",
  usage: "<ttl>",
  short: "Creates leases",
  long: "Creates a lease that lives for at least <ttl> seconds unless it is renewed. A TTL below the server's minimum is raised to that minimum.",
  async run(context) {
    const { timeoutMs } = context;
    const [ttl = ""] = context.args;
    if (context.args.length !== 1) throw badArguments("lease grant command needs TTL argument");
    const TTL = parseTtl(ttl);
    const session = await context.connect();
    const response = await session.call(rpcs.leaseGrant, { TTL }, { timeoutMs }).catch((error: unknown) => {
      throw leaseFailure(error, "failed to grant lease");
    });
    return {
      simple: (page) => page.line(`lease ${hexId(response.ID)} granted with TTL(${response.TTL}s)`),
      fields: fieldsBelowHeader(response.header, (page, options) => {
        page.field("ID", leaseField(response.ID, options)).field("TTL", response.TTL);
      }),
      ...leaseForms(response.header, { ID: response.ID, TTL: response.TTL, Error: response.error }),
    };
  },
});

function parseTtl(text: string): bigint {
  try {
    return parseInt64(text, 10);
  } catch (error) {
    if (!(error instanceof ValueError)) throw error;
    throw new CommandFailure(ExitCode.BadArguments, `bad TTL (${error.message})`);
  }
}
