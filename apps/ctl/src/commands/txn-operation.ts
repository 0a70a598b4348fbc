import { RangeRequest, RequestOp } from "@quorate/proto";
import { DeleteRangeRequest, PutRequest } from "@quorate/proto";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { type Command, defineCommand } from "../cli/command.js";
import { findCommand } from "../cli/find-command.js";
import type { FlagTable, FlagValue, FlagValues } from "../cli/flag-table.js";
import { helpFlag, usageText } from "../cli/help.js";
import { parseArguments } from "../cli/parse-flags.js";
import type { ProcessIo } from "../process-io.js";
import { delFlags, buildDeleteRequest } from "./del.js";
import { getFlags, buildRangeRequest } from "./get.js";
import { putFlags, buildPutRequest } from "./put.js";
import { splitWords } from "./split-words.js";

/**
 * Reads one line of a transaction: put, get or del with their arguments and flags.
 * @throws CommandFailure
 */
export async function parseOperation(line: string, io: ProcessIo): Promise<RequestOp> {
  const words = splitWords(line);
  if (words.length < 2) throw invalid(`invalid txn compare request: ${line}`);
  const { command, rest, path } = find(words, line);
  const parsed = (() => {
    try {
      return parseArguments(rest, { ...command.flags, help: helpFlag });
    } catch (error) {
      if (!(error instanceof CommandFailure)) throw error;
      io.stderr.write(`${usageText([program, ...path.slice(1)])}\n`);
      throw invalid(`invalid txn request: ${line} (${error.message})`);
    }
  })();
  if (parsed.values.get("help") === true) throw invalid(`invalid txn request: ${line}`);
  switch (command) {
    case putLine: {
      const value = await buildPutRequest(parsed.args, valuesOf(putFlags, parsed.values), undefined);
      return RequestOp.create({ request: { kind: "requestPut", value: PutRequest.create(value) } });
    }
    case getLine: {
      const value = buildRangeRequest(parsed.args, valuesOf(getFlags, parsed.values));
      return RequestOp.create({ request: { kind: "requestRange", value: RangeRequest.create(value) } });
    }
    default: {
      const value = await buildDeleteRequest(parsed.args, valuesOf(delFlags, parsed.values), io);
      return RequestOp.create({ request: { kind: "requestDeleteRange", value: DeleteRangeRequest.create(value) } });
    }
  }
}

const putLine = defineCommand({
  name: "put",
  usage: "[options] <key> <value>",
  short: "",
  flags: putFlags,
  run: noOp,
});
const getLine = defineCommand({
  name: "get",
  usage: "[options] <key> [range_end]",
  short: "",
  flags: getFlags,
  run: noOp,
});
const delLine = defineCommand({
  name: "del",
  usage: "[options] <key> [range_end]",
  short: "",
  flags: delFlags,
  run: noOp,
});
/** The root of a small command tree that only serves to parse a line. Its commands are never run. */
const program: Command = { name: "txn", short: "", commands: [putLine, getLine, delLine] };

async function noOp(): Promise<undefined> {}

function find(words: readonly string[], line: string) {
  try {
    const found = findCommand(program, words, {});
    if (found.command !== program) return found;
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error; // An unknown command is reported below, with its line.
  }
  throw invalid(`invalid txn request: ${line}`);
}

/**
 * Returns the parsed flags as an object. The cast is safe if they were parsed with `_table`, which only supplies the
 * type.
 */
function valuesOf<T extends FlagTable>(_table: T, values: ReadonlyMap<string, FlagValue>): FlagValues<T> {
  return Object.fromEntries(values) as FlagValues<T>;
}

function invalid(message: string): CommandFailure {
  return new CommandFailure(ExitCode.InvalidInput, message);
}
