import { ClientError, type Rpc, rpcs } from "@quorate/client";
import { StatusCode } from "@quorate/client/internal";
import { formatGoBytes, parseByteSize } from "@quorate/common/internal";
import { QuotaResponse } from "@quorate/proto";
import type { PrefixQuota } from "@quorate/proto/internal";
import { argumentBytes } from "../cli/argument-bytes.js";
import { type CommandContext, defineCommand } from "../cli/command.js";
import type { FlagTable } from "../cli/flag-table.js";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { Forms } from "../output/forms.js";
import { messageJson } from "../output/json.js";
import { printableText } from "../output/printable-text.js";
import type { Table } from "../output/table.js";
import { sanitizeForTerminal } from "../output/terminal-text.js";
import { printColumns } from "./du-forms.js";
import { badArguments } from "./message-forms.js";

type Context = CommandContext<FlagTable>;

const set = defineCommand({
  name: "set",
  usage: "[options] <prefix>",
  short: "Limits the bytes or the keys of a prefix",
  long: `A limit that is not given stays as it is. The prefix '' covers all keys.
The bytes include the history that is not yet compacted, and an overhead for each version of a key.`,
  flags: {
    bytes: { kind: "string", help: "limit on the space, such as 200MiB; 0 for none" },
    keys: { kind: "int", help: "limit on the number of keys; 0 for none" },
  },
  async run(context) {
    const prefix = prefixOf(context);
    const { flags } = context;
    if (!context.isGiven("bytes") && !context.isGiven("keys")) throw badArguments("expected --bytes, --keys or both");
    const bytes = context.isGiven("bytes") ? parseByteSize(flags.bytes) : undefined;
    if (bytes?.kind === "invalid") throw badArguments(`--bytes: ${bytes.reason}`);
    if (flags.keys < 0n) throw badArguments("--keys must not be negative");
    // In the request, 0 keeps a limit and -1 removes it.
    const bytesLimit = bytes === undefined ? 0n : BigInt(bytes.value) || -1n;
    const keysLimit = context.isGiven("keys") ? flags.keys || -1n : 0n;
    const response = await call(context, rpcs.quotaSet, { prefix, bytesLimit, keysLimit });
    return formsOf(response, (page) => page.line(`Quota of ${nameOf(prefix)} set.`));
  },
});

const columns = `USED is what counts against LIMIT. DATA is the part of it that "du" shows as LIVE and HISTORY.`;

const get = defineCommand({
  name: "get",
  usage: "<prefix>",
  short: "Shows the quota of a prefix and its use",
  long: columns,
  run: async (context) => listForms(await call(context, rpcs.quotaList, { prefixes: [prefixOf(context)] })),
});

const list = defineCommand({
  name: "list",
  short: "Lists the quotas and their use",
  long: columns,
  async run(context) {
    if (context.args.length > 0) throw badArguments("the command takes no arguments");
    return listForms(await call(context, rpcs.quotaList, {}));
  },
});

const remove = defineCommand({
  name: "remove",
  usage: "<prefix>",
  short: "Removes the quota of a prefix",
  async run(context) {
    const prefix = prefixOf(context);
    const response = await call(context, rpcs.quotaRemove, { prefix });
    return formsOf(response, (page) => page.line(`Quota of ${nameOf(prefix)} removed.`));
  },
});

export const quota = defineCommand({
  name: "quota",
  short: "Limits the space and the keys of prefixes",
  group: "Cluster maintenance commands",
  commands: [get, list, remove, set],
});

function prefixOf({ args }: Context): Uint8Array {
  if (args.length !== 1) throw badArguments("expected one prefix");
  return argumentBytes(args[0] as string);
}

const nameOf = (prefix: Uint8Array): string => (prefix.length === 0 ? "(all keys)" : printableText(prefix));

async function call<Request>(context: Context, rpc: Rpc<Request, QuotaResponse>, request: Partial<Request>) {
  const session = await context.connect();
  const response = await session.call(rpc, request, { timeoutMs: context.timeoutMs, isQuiet: true }).catch((error) => {
    if (!(error instanceof ClientError) || error.status !== StatusCode.Unimplemented) throw error;
    const message = "this endpoint does not support quotas: it is etcd, a proxy, or a release up to 0.7.0";
    throw new CommandFailure(ExitCode.Error, message, { cause: error });
  });
  for (const warning of response.warnings) context.warn(`Warning: ${sanitizeForTerminal(warning)}`);
  return response;
}

function formsOf(response: QuotaResponse, simple: Forms["simple"]): Forms {
  return {
    simple,
    json: () => messageJson(QuotaResponse.name, response),
    protobuf: () => QuotaResponse.encode(response),
  };
}

function listForms(response: QuotaResponse): Forms {
  const table: Table = {
    header: ["used", "limit", "data", "keys", "key limit", "full", "prefix"],
    rows: response.quotas.map(rowOf),
  };
  const forms = formsOf(response, (page) => {
    if (table.rows.length === 0) return void page.line("No quota is set.");
    printColumns(page, table);
    if (response.quotas.some(({ measuring }) => measuring))
      page.line("~ marks an estimate, while the member reads its database.");
  });
  return { ...forms, table: () => table };
}

function rowOf({ prefix, usedBytes, bytesLimit, dataBytes, keys, keysLimit, measuring }: PrefixQuota): string[] {
  const percentOf = (used: bigint, limit: bigint): number => (limit === 0n ? 0 : Number((100n * used) / limit));
  const mark = measuring ? "~" : "";
  return [
    mark + formatGoBytes(usedBytes),
    bytesLimit === 0n ? "-" : formatGoBytes(bytesLimit),
    mark + formatGoBytes(dataBytes),
    String(keys),
    keysLimit === 0n ? "-" : String(keysLimit),
    `${Math.max(percentOf(usedBytes, bytesLimit), percentOf(keys, keysLimit))}%`,
    nameOf(prefix),
  ];
}
