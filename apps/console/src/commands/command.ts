import { type ByteString, fromText } from "../bytes/byte-string.js";
import { type KeyRange, nextKey, openEnd, prefixOfRange } from "../bytes/key-range.js";
import { isWord, quoteGo, quoteWord } from "./quote.js";

/** A command for `quoratectl`. With an endpoint it is for that member and no other. */
export type Command = Readonly<{
  /** The arguments as the program receives them. */
  words: readonly ByteString[];
  /** What it reads from standard input. */
  input?: string;
  /** The command ends with its input, so the terminal has to take over after `input`. */
  keepsReading?: boolean;
  /** `quoratectl` would ask for the password again for each member. */
  visitsMembers?: boolean;
  variables?: Readonly<Record<string, ByteString>>;
  endpoint?: string;
}>;

/** Where the command goes and whose it is. */
export type CommandSetting = Readonly<{ endpoint: string; user: string | undefined }>;

const askPassword = "printf 'Password: '; IFS= read -rs ETCDCTL_PASSWORD; echo; export ETCDCTL_PASSWORD";

/**
 * The command as a text for bash or zsh. It sets variables instead of flags, because `quoratectl` refuses a flag whose variable
 * is exported. It names even the default endpoint, because an exported variable would send the command elsewhere.
 * @returns undefined if it needs a zero byte in an argument or a variable, where a shell would silently cut it off.
 */
export function commandText(command: Command, setting: CommandSetting): string | undefined {
  const { words, input, keepsReading = false, visitsMembers = false, endpoint = setting.endpoint } = command;
  const { user } = setting;
  const variables = Object.entries({
    ETCDCTL_ENDPOINTS: fromText(endpoint),
    ...(user === undefined ? {} : { ETCDCTL_USER: fromText(user) }),
    ...command.variables,
  });
  if (![...words, ...variables.map(([, value]) => value)].every(isWord)) return undefined;
  const assignments = variables.map(([name, value]) => `${name}=${quoteWord(value)}`);
  const line = [...assignments, "quoratectl", ...words.map(quoteWord)].join(" ");
  const withInput = keepsReading ? `cat - /dev/tty <<'END' | ${line}` : `${line} <<'END'`;
  const text = input === undefined ? line : `${withInput}\n${input}END`;
  // The password is asked for, because it has no place in a shell's history. quoratectl would take it from the first line of
  // its input, or from behind a colon in the name, or ask several times. In those cases a subshell asks, and forgets it.
  const shellAsks = user !== undefined && (input !== undefined || user.includes(":") || visitsMembers);
  return shellAsks ? `(${askPassword}\n${text}\n)` : text;
}

/** A command of plain words and flags. */
export function plainCommand(...words: readonly string[]): Command {
  return { words: words.map(fromText) };
}

/** Subcommands and flags, and the operands that follow them. */
type Call = Readonly<{ fixed: readonly string[]; operands: readonly ByteString[] }>;

/** Operands that begin with a dash are taken for flags, unless two dashes come first. */
function leadOf({ fixed, operands }: Call): readonly string[] {
  return operands.some((one) => one.startsWith("-")) ? [...fixed, "--"] : fixed;
}

function asArguments(call: Call): Command {
  return { words: [...leadOf(call).map(fromText), ...call.operands] };
}

/** A line of `txn` or `watch -i`, which can hold the zero bytes that an argument cannot. */
function asLine(call: Call): string {
  return [...leadOf(call), ...call.operands.map(quoteGo)].join(" ");
}

/** A command whose operands are names that people have chosen. */
export function namingCommand(fixed: readonly string[], ...names: readonly string[]): Command {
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
  return call.operands.every(isWord) ? asArguments(call) : { ...plainCommand("txn"), input: `\n${asLine(call)}\n\n\n` };
}

export function getCommand(range: KeyRange, ...flags: readonly string[]): Command {
  return operation(withRange(["get", ...flags], range));
}

export function countCommand(range: KeyRange): Command {
  const command = getCommand(range, "--count-only");
  return { ...command, words: command.words.toSpliced(1, 0, fromText("--write-out=fields")) };
}

/** Writes a key whatever it holds. */
export function putCommand(key: ByteString, value: ByteString): Command {
  return operation({ fixed: ["put"], operands: [key, value] });
}

export function watchCommand(prefix: ByteString): Command {
  const call = { fixed: ["watch", "--prefix"], operands: [prefix] };
  // After two dashes, `watch` expects a program to run.
  if (prefix.startsWith("-")) return { ...plainCommand(...call.fixed), variables: { ETCDCTL_WATCH_KEY: prefix } };
  if (isWord(prefix)) return asArguments(call);
  return { ...plainCommand("watch", "-i"), input: `${asLine(call)}\n`, keepsReading: true };
}

/** What has to be true of a key for it to be changed: it is as it was read, or it is absent. */
export type Expected = Readonly<{ modRevision: string }>;

/** Writes a key if nobody else has written it since. */
export function putIfSame(
  { key, value, keepsLease }: { key: ByteString; value: ByteString; keepsLease: boolean },
  expected: Expected,
): Command {
  return transaction(key, expected, {
    fixed: keepsLease ? ["put", "--ignore-lease"] : ["put"],
    operands: [key, value],
  });
}

/** Deletes a key if nobody else has written it since. */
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
