import { distance } from "fastest-levenshtein";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { Command } from "./command.js";
import type { FlagTable } from "./flag-table.js";
import { quoteText } from "./go-values.js";
import { longName } from "./parse-flags.js";

/** A resolved command, its path from the root command, and the remaining arguments. */
export type FoundCommand = {
  readonly path: readonly Command[];
  readonly command: Command;
  readonly rest: readonly string[];
};

/**
 * Finds the command that the arguments name, in full or by a unique prefix. Flags may precede the names. An unknown
 * flag consumes the next word, which may be its value.
 * @throws CommandFailure for an unknown command, with suggestions of similar names.
 */
export function findCommand(root: Command, argv: readonly string[], globals: FlagTable): FoundCommand {
  const path = [root];
  let command = root;
  let rest = argv;
  for (;;) {
    const at = firstWordIndex(rest, { ...globals, ...command.flags });
    const word = at === undefined ? undefined : rest[at];
    if (at === undefined || word === undefined) return { path, command, rest };
    const next = childNamed(command, word);
    if (next === undefined) {
      if (command === root) throw unknownCommand(path, word);
      const others = rest.filter((_one, index) => index !== at);
      const hasArguments = firstWordIndex(others, { ...globals, ...command.flags }) !== undefined;
      if (command.run === undefined && isUnknownCommandError(path, word, hasArguments))
        throw unknownCommand(path, word);
      return { path, command, rest };
    }
    path.push(next);
    command = next;
    rest = rest.filter((_one, index) => index !== at);
  }
}

/** @returns the index of the first word that can name a command. */
export function firstWordIndex(argv: readonly string[], table: FlagTable): number | undefined {
  for (let at = 0; at < argv.length; at += 1) {
    const one = argv[at] ?? "";
    if (one === "--") return undefined;
    if (!one.startsWith("-")) {
      if (one !== "") return at;
    } else if (!one.includes("=") && takesNextWord(one, table)) {
      // The next word is the flag's value, and no word follows it.
      if (argv.length - at <= 2) return undefined;
      at += 1;
    }
  }
  return undefined;
}

function takesNextWord(flag: string, table: FlagTable): boolean {
  const isLong = flag.startsWith("--");
  if (!isLong && flag.length !== 2) return false;
  const name = isLong ? flag.slice(2) : longName(table, flag.slice(1));
  return name === undefined || table[name]?.kind !== "bool";
}

/** Returns the subcommand whose name is `word`, or else the only one whose name begins with it. */
export function childNamed(command: Command, word: string): Command | undefined {
  const children = command.commands ?? [];
  const exact = children.find((one) => one.name === word);
  if (exact !== undefined) return exact;
  const candidates = children.filter((one) => one.name.startsWith(word));
  return candidates.length === 1 ? candidates[0] : undefined;
}

/**
 * Whether an unknown subcommand is an error. As in etcd's tools, a group normally prints its help and exits with 0.
 * That must not hide a command that was meant to do something: one that is misspelled, or that has arguments.
 * `quorateutl` (the program with its own `globals`) prints the help even with arguments, as etcdutl does.
 */
function isUnknownCommandError(path: readonly Command[], word: string, hasArguments: boolean): boolean {
  if (word === "help") return false;
  return similarNames(path, word).length > 0 || (hasArguments && path[0]?.globals === undefined);
}

function similarNames(path: readonly Command[], word: string): readonly string[] {
  return (path.at(-1)?.commands ?? []).map((one) => one.name).filter((name) => isSimilar(word.toLowerCase(), name));
}

function unknownCommand(path: readonly Command[], word: string): CommandFailure {
  const candidates = similarNames(path, word);
  const name = path.map((one) => one.name).join(" ");
  const hint =
    candidates.length === 0 ? "" : `\n\nDid you mean this?\n${candidates.map((name) => `\t${name}\n`).join("")}`;
  const unknown = `unknown command ${quoteText(word)} for ${quoteText(name)}`;
  // etcdutl repeats the error at the end.
  const repeatedError = path[0]?.globals === undefined ? "" : `\nError: ${unknown}`;
  return new CommandFailure(ExitCode.Error, `${unknown}${hint}\nRun '${name} --help' for usage.${repeatedError}`);
}

const editDistanceMax = 2;

function isSimilar(word: string, name: string): boolean {
  // A name as short as "du" is within the edit distance of every short word, so it matches only by prefix.
  return name.startsWith(word) || (name.length > editDistanceMax && distance(word, name) <= editDistanceMax);
}
