import { rpcs } from "@quorate/client";
import { type Compare, type RequestOp, type ResponseOp, TxnResponse } from "@quorate/proto";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { type CommandContext, defineCommand } from "../cli/command.js";
import type { FlagTable } from "../cli/flag-table.js";
import type { Forms } from "../output/forms.js";
import { logLine } from "../output/log-line.js";
import { messageJson } from "../output/json.js";
import { printHeaderFields } from "../output/key-values.js";
import type { ProcessIo } from "../process-io.js";
import { ComparisonError, parseComparison } from "./comparison.js";
import { delForms } from "./del.js";
import { getForms } from "./get.js";
import { putForms } from "./put.js";
import { parseOperation } from "./txn-operation.js";

const txnFlags = {
  interactive: { kind: "bool", short: "i", help: "prompt for each part of the transaction" },
} as const satisfies FlagTable;

export const txn = defineCommand({
  name: "txn",
  usage: "[options]",
  short: "Txn processes all the requests in one transaction",
  long: `Txn reads a transaction from standard input and executes it atomically.

It has three parts, each ended by an empty line: conditions; requests to execute if all of them hold; requests to execute
otherwise. Targets of conditions are ver, c, m, val and lease (or version, create, mod, value), operators =, !=, < and >:

mod("key1") > "0"

put key1 "overwrote-key1"

put key1 "created-key1"
put key2 "some extra key"
`,
  group: "Key-value commands",
  flags: txnFlags,
  async run(context) {
    if (context.args.length > 0) {
      throw new CommandFailure(ExitCode.BadArguments, "txn command does not accept argument");
    }
    const { timeoutMs } = context;
    const session = await context.connect();
    const source = { lines: context.io.stdin.lines()[Symbol.asyncIterator](), io: context.io };
    const prompt = (text: string) => {
      if (context.flags.interactive) context.printText((page) => page.line(text));
    };
    prompt("compares:");
    const compare = await readPart(source, "conditions", readCompare);
    prompt("success requests (get, put, del):");
    const success = await readPart(source, "success requests", (line) => readOperation(line, context));
    prompt("failure requests (get, put, del):");
    const failure = await readPart(source, "failure requests", (line) => readOperation(line, context));
    return txnForms(await session.call(rpcs.txn, { compare, success, failure }, { timeoutMs }));
  },
});

/** The lines of standard input, and the process's I/O interface, through which errors are reported. */
type Source = { readonly lines: AsyncIterator<string>; readonly io: ProcessIo };

/**
 * Parses lines up to the next empty one. On a terminal, an invalid line can be typed again.
 * @throws CommandFailure, exit code 3, if the input ends before the empty line.
 */
async function readPart<T>(
  { lines, io }: Source,
  name: string,
  read: (line: string) => T | Promise<T>,
): Promise<Awaited<T>[]> {
  const part: Awaited<T>[] = [];
  for (;;) {
    const { value, done } = await lines.next();
    if (done === true || !value.endsWith("\n")) throw endedEarly(name, io);
    const line = value.trim();
    if (line === "") return part;
    try {
      part.push(await read(line));
    } catch (error) {
      if (!(error instanceof CommandFailure) || !io.stdin.isTerminal) throw error;
      io.stderr.write(`Error: ${error.message}; this line is left out, type it again\n`);
    }
  }
}

/** The error is just "EOF", as in etcdctl, because scripts match it. A log line says which part is missing. */
function endedEarly(part: string, io: ProcessIo): CommandFailure {
  const message = "the input ends before the transaction does";
  const fields = { missing: `an empty line after the ${part}; all three parts need one` };
  io.stderr.write(logLine(io, { level: "warn", logger: "etcd-client", message, fields }));
  return new CommandFailure(ExitCode.InvalidInput, "EOF");
}

function readCompare(line: string): Compare {
  try {
    return parseComparison(line);
  } catch (error) {
    if (!(error instanceof ComparisonError)) throw error;
    throw new CommandFailure(ExitCode.InvalidInput, error.message);
  }
}

function readOperation(line: string, context: CommandContext<typeof txnFlags>): Promise<RequestOp> {
  return parseOperation(line, context.io);
}

/** Returns a printer of the response for each --write-out format. */
function txnForms(response: TxnResponse): Forms {
  const forms = response.responses.map(operationForms);
  return {
    simple(page, options) {
      page.line(response.succeeded ? "SUCCESS" : "FAILURE");
      for (const one of forms) {
        page.line();
        one?.simple(page, options);
      }
    },
    fields(page, options) {
      printHeaderFields(page, response.header, options);
      page.field("Succeeded", response.succeeded);
      for (const one of forms) one?.fields?.(page, options);
    },
    json: () => messageJson(TxnResponse.name, response),
    protobuf: () => TxnResponse.encode(response),
  };
}

function operationForms({ response }: ResponseOp): Forms | undefined {
  switch (response?.kind) {
    case "responsePut":
      return putForms(response.value);
    case "responseRange":
      return getForms(response.value, { valuesOnly: false });
    case "responseDeleteRange":
      return delForms(response.value);
    case "responseTxn":
      return txnForms(response.value);
    case undefined:
      return undefined;
  }
}
