import { variableOf } from "@quorate/deployment";
import type { LogLine } from "./log-line.js";
import type { GivenSettings } from "./parse-flags.js";
import { nearestName } from "./nearest-name.js";
import { strayCharacter } from "./stray-characters.js";
import { type AcceptedName, acceptedNames, syntaxOf } from "./former-settings.js";
import { findSwallowedSecret, quoteInvalidValue, withoutSecret } from "./secrets.js";

/** Variables of a process, in their order. */
export type Environment = Readonly<Record<string, string | undefined>>;

/**
 * The settings from the environment. `conflict`: a variable is also given as a flag. `errors` are for unparsable
 * values.
 */
export type ParsedEnvironment = Readonly<{
  given: GivenSettings;
  logs: readonly LogLine[];
  /** etcd reports only the first of these. */
  errors: readonly string[];
  conflict: boolean;
}>;

const prefix = "ETCD_";
const versionVariable = "ETCD_VERSION";

export { variableOf };

/**
 * Reads the settings that are not given as flags from the environment. Unknown `ETCD_` variables cause only a warning.
 */
export function parseEnvironment(environment: Environment, flags: GivenSettings): ParsedEnvironment {
  const logs: LogLine[] = [];
  const given = new Map<AcceptedName, unknown>();
  const used = new Set<string>();
  const errors: string[] = [];
  const version = environment[versionVariable];
  if (version !== undefined && version !== "") {
    used.add(versionVariable);
    const fields = { key: versionVariable, value: version };
    logs.push({ level: "warn", message: "cannot set special environment variable", fields });
  }
  for (const name of acceptedNames) {
    const variable = variableOf(name);
    const text = environment[variable] ?? "";
    if (flags.has(name) || used.has(variable) || text === "") continue;
    used.add(variable);
    const parsed = findSwallowedSecret(name, text) ?? syntaxOf(name).parse(text);
    if (parsed.kind === "invalid") {
      errors.unshift(
        `invalid value ${quoteInvalidValue(name, text)} for ${variable}: ${parsed.reason}${strayCharacter(text)}`,
      );
      continue;
    }
    given.set(name, parsed.value);
    const fields = { "variable-name": variable, "variable-value": withoutSecret(name, text) };
    logs.push({ level: "info", message: "recognized and used environment variable", fields });
  }
  const { lines, conflict } = reportUnused(environment, used, flags);
  return { given, logs: [...logs, ...lines], errors, conflict };
}

/** Reports the unused variables. One that a flag shadows is an error, and the others are only logged. */
function reportUnused(
  environment: Environment,
  used: ReadonlySet<string>,
  flags: GivenSettings,
): { lines: readonly LogLine[]; conflict: boolean } {
  const lines: LogLine[] = [];
  const shadowed = new Set([...flags.keys()].map(variableOf));
  for (const [variable, text] of Object.entries(environment)) {
    if (text === undefined || used.has(variable)) continue;
    const fields = { "environment-variable": variable };
    if (shadowed.has(variable)) {
      const message =
        "conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))";
      return { lines: [...lines, { level: "fatal", message, fields }], conflict: true };
    }
    if (variable.startsWith(prefix)) {
      lines.push({ level: "warn", message: "unrecognized environment variable", fields });
      const nearest = nearestName(variable.slice(prefix.length), acceptedNames);
      if (nearest === undefined || variableOf(nearest) === variable) continue;
      const message = "an environment variable that means nothing is called nearly as one that does";
      lines.push({ level: "info", message, fields: { ...fields, "did-you-mean": variableOf(nearest) } });
    }
  }
  return { lines, conflict: false };
}
