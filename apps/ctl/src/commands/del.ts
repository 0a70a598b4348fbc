import { rpcs } from "@quorate/client";
import { type DeleteRangeRequest, DeleteRangeResponse } from "@quorate/proto";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import type { FlagTable, FlagValues } from "../cli/flag-table.js";
import { quoteText } from "../cli/go-values.js";
import type { Forms } from "../output/forms.js";
import { messageJson } from "../output/json.js";
import { printHeaderFields, printPair, printPairFields } from "../output/key-values.js";
import type { ProcessIo } from "../process-io.js";
import { checkRangeFlags, readRange } from "./key-range.js";

/** Flags of del, also inside a transaction. */
export const delFlags = {
  "from-key": { kind: "bool", help: "delete all keys greater than or equal to <key>" },
  prefix: { kind: "bool", help: "delete all keys that begin with <key>" },
  "prev-kv": { kind: "bool", help: "print the deleted key-value pairs" },
  range: { kind: "bool", help: "delete the range up to range_end without a delay" },
} as const satisfies FlagTable;

const warningMs = 2_000;

export const del = defineCommand({
  name: "del",
  usage: "[options] <key> [range_end]",
  short: "Removes the specified key or range of keys [key, range_end)",
  group: "Key-value commands",
  flags: delFlags,
  async run(context) {
    const { timeoutMs } = context;
    const request = await buildDeleteRequest(context.args, context.flags, context.io);
    const session = await context.connect();
    return delForms(await session.call(rpcs.deleteRange, request, { timeoutMs }));
  },
});

/**
 * Builds the request. For a range end without --range, it warns and waits two seconds so that the user can interrupt.
 * @throws CommandFailure, exit code 128
 */
export async function buildDeleteRequest(
  args: readonly string[],
  flags: FlagValues<typeof delFlags>,
  io: ProcessIo,
): Promise<Partial<DeleteRangeRequest>> {
  if (args.length === 0 || args.length > 2) {
    const message = "del command needs one argument as key and an optional argument as range_end";
    throw new CommandFailure(ExitCode.BadArguments, message);
  }
  const rangeFlags = { prefix: flags.prefix, fromKey: flags["from-key"] };
  checkRangeFlags(rangeFlags);
  const range = readRange(args, rangeFlags);
  const [key = "", end] = args;
  if (end !== undefined && !flags.range) {
    io.stderr.write(
      `Warning: Keys between ${quoteText(key)} and ${quoteText(end)} will be deleted. Please interrupt the command within ` +
        "next 2 seconds to cancel. You can provide `--range` flag to avoid the delay.\n",
    );
    await new Promise<void>((resolve) => io.clock.after(warningMs, resolve));
  }
  return { ...range, prevKv: flags["prev-kv"] };
}

/** The output formats of a DeleteRange response. */
export function delForms(response: DeleteRangeResponse): Forms {
  return {
    simple(page, options) {
      page.line(`${response.deleted}`);
      for (const pair of response.prevKvs) printPair(page, pair, options);
    },
    fields(page, options) {
      printHeaderFields(page, response.header, options);
      page.field("Deleted", response.deleted);
      for (const pair of response.prevKvs) printPairFields(page, pair, "Prev", options);
    },
    json: () => messageJson(DeleteRangeResponse.name, response),
    protobuf: () => DeleteRangeResponse.encode(response),
  };
}
