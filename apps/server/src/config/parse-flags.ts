import { strayCharacter } from "./stray-characters.js";
import { nearestName } from "./nearest-name.js";
import { type AcceptedName, acceptedNames, isFormerName, syntaxOf } from "./former-settings.js";
import { ignoredFlags, settings } from "./settings.js";
import { findSwallowedSecret, quoteInvalidValue, withoutSecretsInText } from "./secrets.js";

/** Values that were given, by setting. */
export type GivenSettings = ReadonlyMap<AcceptedName, unknown>;

/** A flag and the text of its value, which a later flag may override. */
export type WrittenFlag = Readonly<{ name: string; text: string }>;

/**
 * A parsed command line. "usage" is an error that is printed with the usage text, and `more` has hints and further
 * errors.
 */
export type ParsedFlags =
  | { kind: "flags"; given: GivenSettings; written: readonly WrittenFlag[]; positional: readonly string[] }
  | { kind: "help" }
  | { kind: "usage"; message: string; more: readonly string[] };

/**
 * Parses flags as Go's `flag` package does: with one dash or two, and the value after `=` or as the next argument. A
 * boolean takes a value only after `=`. Parsing ends at `--` or at the first argument that is not a flag.
 */
export function parseFlags(argv: readonly string[]): ParsedFlags {
  const given = new Map<AcceptedName, unknown>();
  const written: WrittenFlag[] = [];
  const rest = [...argv];
  const errors: string[] = [];
  const hints: string[] = [];
  for (let argument = rest[0]; argument !== undefined; argument = rest[0]) {
    if (argument.length < 2 || !argument.startsWith("-")) break;
    rest.shift();
    if (argument === "--") break;
    const body = argument.slice(argument.startsWith("--") ? 2 : 1);
    if (/^[-=]/.test(body)) {
      errors.push(`bad flag syntax: ${withoutSecretsInText(argument)}`);
      continue;
    }
    const equals = body.indexOf("=");
    const name = equals < 0 ? body : body.slice(0, equals);
    const inlineValue = equals < 0 ? undefined : body.slice(equals + 1);
    if (ignoredFlags.includes(name)) {
      written.push({ name, text: inlineValue ?? "" });
      continue;
    }
    if (!isAccepted(name)) {
      if (name === "help" || name === "h") return { kind: "help" };
      errors.push(`flag provided but not defined: -${withoutSecretsInText(name)}`);
      const nearest = nearestName(name, acceptedNames);
      if (nearest !== undefined) hints.push(`-${name}: did you mean --${nearest}?`);
      // Skip the next argument, which may be the unknown flag's value, and continue to look for errors.
      if (inlineValue === undefined && rest[0]?.startsWith("-") === false) rest.shift();
      continue;
    }
    const text = inlineValue ?? (syntaxOf(name).isBoolean ? "true" : rest.shift());
    written.push({ name, text: text ?? "" });
    const message = parseFlagValue(given, name, text);
    if (message !== undefined) errors.push(message);
  }
  const [message, ...others] = errors;
  if (message !== undefined) return { kind: "usage", message, more: [...others, ...hints] };
  return { kind: "flags", given, written, positional: rest };
}

function isAccepted(name: string): name is AcceptedName {
  return Object.hasOwn(settings, name) || isFormerName(name);
}

/** @returns an error message, if any. */
function parseFlagValue(
  given: Map<AcceptedName, unknown>,
  name: AcceptedName,
  text: string | undefined,
): string | undefined {
  const setting = syntaxOf(name);
  if (text === undefined) return `flag needs an argument: -${name}`;
  const parsed = findSwallowedSecret(name, text) ?? setting.parse(text);
  if (parsed.kind === "value") {
    given.set(name, parsed.value);
    return undefined;
  }
  const shown = quoteInvalidValue(name, text);
  const what = setting.isBoolean
    ? `invalid boolean value ${shown} for -${name}`
    : `invalid value ${shown} for flag -${name}`;
  return `${what}: ${parsed.reason}${strayCharacter(text)}`;
}
