// The console shows the equivalent `quoratectl` command for what it reads and changes. This file builds those commands,
// and formats them so that they are safe to paste into a shell.
import { type ByteString, fromText } from "@quorate/proto/internal/values";
import { type KeyRange, nextKey, openEnd, prefixOfRange } from "../bytes/key-range.js";
import { isShellWord, quoteGo, quoteWord } from "./quote.js";

/** A `quoratectl` command. If `endpoint` is set, the command must be sent to that member. */
export type Command = Readonly<{
  /** The arguments as the program receives them. */
  words: readonly ByteString[];
  /** The command's standard input. */
  input?: string;
  /** Set if the command would exit at the end of its input, so that it must keep reading the terminal after `input`. */
  keepsReading?: boolean;
  /** Set if the command connects to every member. `quoratectl` would then prompt for the password once for each. */
  visitsMembers?: boolean;
  /** Further environment variables for the command. */
  variables?: Readonly<Record<string, ByteString>>;
  endpoint?: string;
}>;

/** The default endpoint and the user for commands. */
export type CommandTarget = Readonly<{ endpoint: string; user: string | undefined }>;

const passwordPrompt = "printf 'Password: '; IFS= read -rs ETCDCTL_PASSWORD; echo; export ETCDCTL_PASSWORD";

/**
 * The command as a text for bash or zsh. It sets variables instead of flags, because `quoratectl` refuses a flag whose variable
 * is exported. It names even the default endpoint, because an exported variable would send the command elsewhere.
 * @returns undefined if it needs a zero byte in an argument or a variable, where a shell would silently cut it off.
 */
export function commandText(command: Command, commandTarget: CommandTarget): string | undefined {
  const { words, input, keepsReading = false, visitsMembers = false, endpoint = commandTarget.endpoint } = command;
  const { user } = commandTarget;
  const variables = Object.entries({
    ETCDCTL_ENDPOINTS: fromText(endpoint),
    ...(user === undefined ? {} : { ETCDCTL_USER: fromText(user) }),
    ...command.variables,
  });
  if (![...words, ...variables.map(([, value]) => value)].every(isShellWord)) return undefined;
  const assignments = variables.map(([name, value]) => `${name}=${quoteWord(value)}`);
  const line = [...assignments, "quoratectl", ...words.map(quoteWord)].join(" ");
  const withInput = keepsReading ? `cat - /dev/tty <<'END' | ${line}` : `${line} <<'END'`;
  const text = input === undefined ? line : `${withInput}\n${input}END`;
  // The password is prompted for, to keep it out of the shell's history. `quoratectl` would instead take it from the
  // first line of its input or from after a colon in the name, or prompt several times. In those cases a subshell
  // prompts for it.
  const shellPrompts = user !== undefined && (input !== undefined || user.includes(":") || visitsMembers);
  return shellPrompts ? `(${passwordPrompt}\n${text}\n)` : text;
}

/** A command of plain words and flags. */
export function plainCommand(...words: readonly string[]): Command {
  return { words: words.map(fromText) };
}

/** A command that is given as its arguments, as in a diagnosis. Its timeout becomes a variable: see `commandText`. */
export function parseCommand(text: string): Command {
  const [flag = "", timeout] = / --command-timeout=(\w+)/.exec(text) ?? [];
  const words = text.replace(flag, "").split(" ");
  const variables = timeout === undefined ? {} : { ETCDCTL_COMMAND_TIMEOUT: fromText(timeout) };
  return { ...plainCommand(...words), variables, visitsMembers: words.includes("--cluster") };
}

/** A command line without the program name. `fixed` holds the subcommands and flags, and `operands` follow them. */
type Call = Readonly<{ fixed: readonly string[]; operands: readonly ByteString[] }>;

/** Operands that begin with a dash are taken for flags, unless two dashes come first. */
function leadingWords({ fixed, operands }: Call): readonly string[] {
  return operands.some((one) => one.startsWith("-")) ? [...fixed, "--"] : fixed;
}

function asArguments(call: Call): Command {
  return { words: [...leadingWords(call).map(fromText), ...call.operands] };
}

/** A line of `txn` or `watch -i`, which can hold the zero bytes that an argument cannot. */
function asLine(call: Call): string {
  return [...leadingWords(call), ...call.operands.map(quoteGo)].join(" ");
}

/** A command whose operands are user-chosen names, which may begin with a dash. */
export function commandWithNames(fixed: readonly string[], ...names: readonly string[]): Command {
  return asArguments({ fixed, operands: names.map(fromText) });
}

/** A call of `get`, `watch` or `role` with the flag and the operands that name a range. */
function withRange(fixed: readonly string[], range: KeyRange, names: readonly string[] = []): Call {
  const call = (flags: readonly string[], ...keys: readonly ByteString[]): Call => ({
    fixed: [...fixed, ...flags],
    operands: [...names.map(fromText), ...keys],
  });
  if (range.to === nextKey(range.from)) return call([], range.from);
  const prefix = prefixOfRange(range);
  if (prefix !== undefined) return call(["--prefix"], prefix);
  return range.to === openEnd ? call(["--from-key"], range.from) : call([], range.from, range.to);
}

export function permissionCommand(verb: string, names: readonly string[], range: KeyRange): Command {
  return asArguments(withRange(["role", verb], range, names));
}

export function duCommand(prefix: ByteString, ...flags: readonly string[]): Command {
  return asArguments({ fixed: ["du", ...flags], operands: prefix === "" ? [] : [prefix] });
}

/** One operation on keys: as a command of its own if a shell can pass its operands, and else in a transaction. */
function operation(call: Call): Command {
  return call.operands.every(isShellWord)
    ? asArguments(call)
    : { ...plainCommand("txn"), input: `\n${asLine(call)}\n\n\n` };
}

export function getCommand(range: KeyRange, ...flags: readonly string[]): Command {
  return operation(withRange(["get", ...flags], range));
}

export function countCommand(range: KeyRange): Command {
  const command = getCommand(range, "--count-only");
  return { ...command, words: command.words.toSpliced(1, 0, fromText("--write-out=fields")) };
}

/** An unconditional put. */
export function putCommand(key: ByteString, value: ByteString): Command {
  return operation({ fixed: ["put"], operands: [key, value] });
}

export function watchCommand(prefix: ByteString): Command {
  const call = { fixed: ["watch", "--prefix"], operands: [prefix] };
  // After two dashes, `watch` expects a program to run.
  if (prefix.startsWith("-")) return { ...plainCommand(...call.fixed), variables: { ETCDCTL_WATCH_KEY: prefix } };
  if (isShellWord(prefix)) return asArguments(call);
  return { ...plainCommand("watch", "-i"), input: `${asLine(call)}\n`, keepsReading: true };
}

/** The precondition of a write: the key's expected `modRevision`, or "0" if it must be absent. */
export type Expected = Readonly<{ modRevision: string }>;

/** Writes a key if its `modRevision` is still the expected one. */
export function putIfSame(
  { key, value, keepsLease }: { key: ByteString; value: ByteString; keepsLease: boolean },
  expected: Expected,
): Command {
  return transaction(key, expected, {
    fixed: keepsLease ? ["put", "--ignore-lease"] : ["put"],
    operands: [key, value],
  });
}

/** Deletes a key if its `modRevision` is still the expected one. */
export function deleteIfSame(key: ByteString, expected: Expected): Command {
  return transaction(key, expected, { fixed: ["del"], operands: [key] });
}

function transaction(key: ByteString, { modRevision }: Expected, change: Call): Command {
  const otherwise = asLine({ fixed: ["get"], operands: [key] });
  return {
    ...plainCommand("txn"),
    input: `mod(${quoteGo(key)}) = "${modRevision}"\n\n${asLine(change)}\n\n${otherwise}\n\n`,
  };
}
