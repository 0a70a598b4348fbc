import { rpcs } from "@quorate/client";
import { type PutRequest, PutResponse } from "@quorate/proto";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { argumentBytes } from "../cli/argument-bytes.js";
import { defineCommand } from "../cli/command.js";
import type { FlagTable, FlagValues } from "../cli/flag-table.js";
import type { Forms } from "../output/forms.js";
import { messageJson } from "../output/json.js";
import { printHeaderFields, printPair, printPairFields } from "../output/key-values.js";
import type { InputStream } from "../process-io.js";
import { parseLeaseId } from "./lease-id.js";

/** Flags of put, also inside a transaction. */
export const putFlags = {
  "ignore-lease": { kind: "bool", help: "keep the key's lease" },
  "ignore-value": { kind: "bool", help: "keep the key's value" },
  lease: { kind: "string", default: "0", help: "lease to attach the key to, in hexadecimal" },
  "prev-kv": { kind: "bool", help: "print the previous key-value pair" },
} as const satisfies FlagTable;

export const put = defineCommand({
  name: "put",
  usage: "[options] <key> <value> (<value> can also be given from stdin)",
  short: "Puts the given key into the store",
  long: `Puts the given key into the store.

A <value> that begins with '-' is parsed as a flag unless '--' precedes it:

$ put <key> -- <value>
$ put -- <key> <value>

Without <value>, and without --ignore-value, all of standard input is the value:

$ cat file | put <key>`,
  group: "Key-value commands",
  flags: putFlags,
  async run(context) {
    const { timeoutMs } = context;
    const request = await buildPutRequest(context.args, context.flags, context.io.stdin);
    const session = await context.connect();
    return putForms(await session.call(rpcs.put, request, { timeoutMs }));
  },
});

/**
 * Builds the Put request.
 * @param stdin supplies the value if there is no argument for it.
 * @throws CommandFailure, exit code 128
 */
export async function buildPutRequest(
  args: readonly string[],
  flags: FlagValues<typeof putFlags>,
  stdin: InputStream | undefined,
): Promise<Partial<PutRequest>> {
  const [key = "", given] = args;
  const ignoreValue = flags["ignore-value"];
  const fewArguments = "put command needs 1 argument and input from stdin or 2 arguments";
  if (args.length === 0) throw new CommandFailure(ExitCode.BadArguments, fewArguments);
  if (ignoreValue && args.length > 1) {
    throw new CommandFailure(ExitCode.BadArguments, "put command needs only 1 argument when 'ignore-value' is set");
  }
  const value = ignoreValue ? new Uint8Array() : given === undefined ? await stdin?.all() : argumentBytes(given);
  if (value === undefined || (!ignoreValue && given === undefined && value.length === 0)) {
    throw new CommandFailure(ExitCode.BadArguments, fewArguments);
  }
  return {
    key: argumentBytes(key),
    value,
    lease: parseLeaseId(flags.lease, "lease ID"),
    prevKv: flags["prev-kv"],
    ignoreValue,
    ignoreLease: flags["ignore-lease"],
  };
}

/** The output formats of a Put response. */
export function putForms(response: PutResponse): Forms {
  return {
    simple(page, options) {
      page.line("OK");
      if (response.prevKv !== undefined) printPair(page, response.prevKv, options);
    },
    fields(page, options) {
      printHeaderFields(page, response.header, options);
      if (response.prevKv !== undefined) printPairFields(page, response.prevKv, "Prev", options);
    },
    json: () => messageJson(PutResponse.name, response),
    protobuf: () => PutResponse.encode(response),
  };
}
