import { rpcs, streamRpcs } from "@quorate/client";
import {
  type RangeRequest,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  RangeResponse,
} from "@quorate/proto";
import { CommandFailure } from "../command-failure.js";
import type { Session } from "../connection/session.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import type { FlagTable, FlagValues } from "../cli/flag-table.js";
import type { Forms } from "../output/forms.js";
import { messageJson } from "../output/json.js";
import { printBytes, printHeaderFields, printPair, printPairFields } from "../output/key-values.js";
import { checkRangeFlags, readRange } from "./key-range.js";
import {
  encodeLazyRange,
  joinRangeChunks,
  type LazyRangeResponse,
  lazyRangeChunkCodec,
  lazyRangeCodec,
} from "./lazy-range-response.js";

/** Flags of get, also inside a transaction. */
export const getFlags = {
  consistency: { kind: "string", default: "l", help: "l: linearizable, s: serializable" },
  "count-only": { kind: "bool", help: "get the count only (with -w fields)" },
  "from-key": { kind: "bool", help: "get all keys greater than or equal to <key>" },
  "keys-only": { kind: "bool", help: "get keys without values" },
  limit: { kind: "int", help: "maximum number of results" },
  "max-create-rev": { kind: "int", help: "keys created at this revision or before" },
  "max-mod-rev": { kind: "int", help: "keys modified at this revision or before" },
  "min-create-rev": { kind: "int", help: "keys created at this revision or after" },
  "min-mod-rev": { kind: "int", help: "keys modified at this revision or after" },
  order: { kind: "string", help: "order of the results: ASCEND or DESCEND" },
  prefix: { kind: "bool", help: "get all keys that begin with <key>" },
  "print-value-only": { kind: "bool", help: "print values without keys (with -w simple)" },
  rev: { kind: "int", help: "read at this revision" },
  "sort-by": { kind: "string", help: "sort target: CREATE, KEY, MODIFY, VALUE, or VERSION" },
  stream: { kind: "bool", help: "stream the response in chunks (RangeStream)" },
} as const satisfies FlagTable;

type GetValues = FlagValues<typeof getFlags>;

export const get = defineCommand({
  name: "get",
  usage: "[options] <key> [range_end]",
  short: "Gets the key or a range of keys",
  group: "Key-value commands",
  flags: {
    ...getFlags,
    decode: {
      kind: "bool",
      help: "show Kubernetes objects as text, and other binary values by size and hash (with -w simple)",
    },
  },
  async run(context) {
    const { timeoutMs, flags } = context;
    const request = buildRangeRequest(context.args, flags);
    const session = await context.connect();
    // `answer` is the codec of the response. The lazy codec decodes each pair only when it is printed.
    const response = flags.stream
      ? await readStream(session, request)
      : await session.call({ ...rpcs.range, answer: lazyRangeCodec }, request, { timeoutMs });
    const form = context.globals["write-out"];
    if (flags["count-only"] && form !== "fields") throw onlyFor("--count-only", "fields");
    if (flags["print-value-only"] && form !== "simple") throw onlyFor("print-value-only", "simple");
    if (!flags.decode) return getForms(response, { valuesOnly: flags["print-value-only"] });
    if (form !== "simple") throw onlyFor("--decode", "simple");
    const { valueLines } = await import("./history/values/value-text.js");
    for (const pair of response.kvs) {
      const kvs = [{ ...pair, value: Buffer.from((await valueLines(pair)).join("\n")) }];
      context.print(getForms({ ...response, kvs }, { valuesOnly: flags["print-value-only"] }));
    }
    return undefined;
  },
});

function onlyFor(flag: string, form: string): CommandFailure {
  return new CommandFailure(ExitCode.BadArguments, `${flag} is only for \`--write-out=${form}\``);
}

/** Builds the Range request. @throws CommandFailure for invalid arguments and flags. */
export function buildRangeRequest(args: readonly string[], flags: GetValues): Partial<RangeRequest> {
  if (args.length === 0) {
    const message = "get command needs one argument as key and an optional argument as range_end";
    throw new CommandFailure(ExitCode.BadArguments, message);
  }
  const rangeFlags = { prefix: flags.prefix, fromKey: flags["from-key"] };
  checkRangeFlags(rangeFlags);
  if (flags["keys-only"] && flags["count-only"]) {
    const message = "`--keys-only` and `--count-only` cannot be set at the same time, choose one";
    throw new CommandFailure(ExitCode.BadArguments, message);
  }
  if (flags.consistency !== "l" && flags.consistency !== "s") {
    throw new CommandFailure(ExitCode.BadFeature, `unknown consistency flag "${flags.consistency}"`);
  }
  const range = readRange(args.slice(0, 2), rangeFlags);
  const sort = readSort(flags);
  checkBounds("CreateRev", flags["min-create-rev"], flags["max-create-rev"]);
  checkBounds("ModRev", flags["min-mod-rev"], flags["max-mod-rev"]);
  return {
    ...range,
    ...sort,
    serializable: flags.consistency === "s",
    limit: flags.limit,
    revision: flags.rev > 0n ? flags.rev : 0n,
    keysOnly: flags["keys-only"],
    countOnly: flags["count-only"],
    minCreateRevision: flags["min-create-rev"],
    maxCreateRevision: flags["max-create-rev"],
    minModRevision: flags["min-mod-rev"],
    maxModRevision: flags["max-mod-rev"],
  };
}

const orders = new Map<string, number>([
  ["", SortOrder.NONE],
  ["ASCEND", SortOrder.ASCEND],
  ["DESCEND", SortOrder.DESCEND],
]);
const targets = new Map<string, number>([
  ["", SortTarget.KEY],
  ["KEY", SortTarget.KEY],
  ["VERSION", SortTarget.VERSION],
  ["CREATE", SortTarget.CREATE],
  ["MODIFY", SortTarget.MOD],
  ["VALUE", SortTarget.VALUE],
]);

function readSort(flags: GetValues): Pick<RangeRequest, "sortOrder" | "sortTarget"> {
  const order = orders.get(flags.order.toUpperCase());
  if (order === undefined) throw new CommandFailure(ExitCode.BadFeature, `bad sort order ${flags.order}`);
  const sortTarget = targets.get(flags["sort-by"].toUpperCase());
  if (sortTarget === undefined) {
    throw new CommandFailure(ExitCode.BadFeature, `bad sort target ${flags["sort-by"]}`);
  }
  // Ascending key order is the default, so spare the member the sort.
  const isDefaultOrder = order === SortOrder.ASCEND && sortTarget === SortTarget.KEY;
  return { sortOrder: isDefaultOrder ? SortOrder.NONE : order, sortTarget };
}

function checkBounds(field: string, min: bigint, max: bigint): void {
  if (max <= 0n || min <= max) return;
  throw new CommandFailure(ExitCode.BadFeature, `getMin${field}(=${min}) > getMax${field}(=${max})`);
}

/** Reads a RangeStream, and joins its chunks into one response. */
async function readStream(session: Session, request: Partial<RangeRequest>): Promise<LazyRangeResponse> {
  const rpc = { ...streamRpcs.rangeStream, answer: lazyRangeChunkCodec };
  const chunks: LazyRangeResponse[] = [];
  for await (const chunk of session.stream((options) => session.client.stream(rpc, request, options)))
    chunks.push(chunk);
  return joinRangeChunks(chunks);
}

/** The output formats of a Range response. */
export function getForms(response: LazyRangeResponse, options: { readonly valuesOnly: boolean }): Forms {
  return {
    simple(page, print) {
      for (const pair of response.kvs) {
        if (options.valuesOnly) printBytes(page, pair.value, print);
        else printPair(page, pair, print);
      }
    },
    fields(page, print) {
      printHeaderFields(page, response.header, print);
      for (const pair of response.kvs) printPairFields(page, pair, "", print);
      page.field("More", response.more).field("Count", response.count);
    },
    json: () => messageJson(RangeResponse.name, response),
    protobuf: () => encodeLazyRange(response),
  };
}
