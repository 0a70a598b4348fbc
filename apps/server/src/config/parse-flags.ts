import { strayCharacter } from "./stray-characters.js";
import { nearestName } from "./nearest-name.js";
import { type AcceptedName, acceptedNames, isFormerName, syntaxOf } from "./former-settings.js";
import { ignoredFlags, settings } from "./settings.js";
import { withoutUserInfo } from "./secrets.js";

/** Values that were given, by setting. */
export type Given = ReadonlyMap<AcceptedName, unknown>;

/**
 * A parsed command line. "usage" is an error that is printed with the usage text, and `more` has hints and further
 * errors.
 */
export type ParsedFlags =
  | { kind: "flags"; given: Given; positional: readonly string[] }
  | { kind: "help" }
  | { kind: "usage"; message: string; more: readonly string[] };

/**
 * Parses flags as Go's `flag` package does: with one dash or two, and the value after `=` or as the next argument. A
 * boolean takes a value only after `=`. Parsing ends at `--` or at the first argument that is not a flag.
 */
export function parseFlags(argv: readonly string[]): ParsedFlags {
  const given = new Map<AcceptedName, unknown>();
  const rest = [...argv];
  const mistakes: string[] = [];
  const hints: string[] = [];
  for (let word = rest[0]; word !== undefined; word = rest[0]) {
    if (word.length < 2 || !word.startsWith("-")) break;
    rest.shift();
    if (word === "--") break;
    const body = word.slice(word.startsWith("--") ? 2 : 1);
    if (/^[-=]/.test(body)) {
      mistakes.push(`bad flag syntax: ${word}`);
      continue;
    }
    const equals = body.indexOf("=");
    const name = equals < 0 ? body : body.slice(0, equals);
    const attached = equals < 0 ? undefined : body.slice(equals + 1);
    if (ignoredFlags.includes(name)) continue;
    if (!isAccepted(name)) {
      if (name === "help" || name === "h") return { kind: "help" };
      mistakes.push(`flag provided but not defined: -${name}`);
      const nearest = nearestName(name, acceptedNames);
      if (nearest !== undefined) hints.push(`-${name}: did you mean --${nearest}?`);
      // Skip the next argument, which may be the unknown flag's value, and continue to look for errors.
      if (attached === undefined && rest[0]?.startsWith("-") === false) rest.shift();
      continue;
    }
    const message = take(given, name, attached, rest);
    if (message !== undefined) mistakes.push(message);
  }
  const [message, ...others] = mistakes;
  if (message !== undefined) return { kind: "usage", message, more: [...others, ...hints] };
  return { kind: "flags", given, positional: rest };
}

function isAccepted(name: string): name is AcceptedName {
  return Object.hasOwn(settings, name) || isFormerName(name);
}

/** Parses one flag's value, which is the next argument unless it follows `=`. @returns an error message, if any. */
function take(
  given: Map<AcceptedName, unknown>,
  name: AcceptedName,
  attached: string | undefined,
  rest: string[],
): string | undefined {
  const setting = syntaxOf(name);
  const text = attached ?? (setting.isBoolean ? "true" : rest.shift());
  if (text === undefined) return `flag needs an argument: -${name}`;
  const parsed = setting.parse(text);
  if (parsed.kind === "value") {
    given.set(name, parsed.value);
    return undefined;
  }
  const what = setting.isBoolean
    ? `invalid boolean value ${JSON.stringify(text)} for -${name}`
    : `invalid value ${JSON.stringify(withoutUserInfo(text))} for flag -${name}`;
  return `${what}: ${parsed.reason}${strayCharacter(text)}`;
}
