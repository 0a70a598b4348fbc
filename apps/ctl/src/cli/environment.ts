import { redactUserinfo } from "@quorate/client/internal";
import { formatGoDuration } from "@quorate/common/internal";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { logLine } from "../output/log-line.js";
import type { ProcessIo } from "../process-io.js";
import { defaultOf, type FlagTable, type FlagValue } from "./flag-table.js";
import { ValueError } from "./go-values.js";
import { readFlag } from "./parse-flags.js";
import { withoutSecret } from "./secrets.js";

const prefix = "ETCDCTL_";

/** "ETCDCTL_DIAL_TIMEOUT" for "dial-timeout". */
function variableOf(flag: string): string {
  return `${prefix}${flag.toUpperCase().replaceAll("-", "_")}`;
}

/**
 * Sets flags from their environment variables. As in etcdctl, an unknown or empty variable is logged as a warning, and
 * a value that does not parse is ignored.
 * @param commandVariables the variables that the command reads itself, which cause no warning.
 * @throws CommandFailure when a flag and its variable are both set.
 */
export function applyEnvironment(
  table: FlagTable,
  flags: { readonly values: Map<string, FlagValue>; readonly given: ReadonlySet<string> },
  commandVariables: readonly string[],
  io: ProcessIo,
): void {
  // The variables that were recognized. Any other variable with the prefix causes a warning.
  const used = new Set(commandVariables);
  for (const name of Object.keys(table).sort()) {
    const variable = variableOf(name);
    const text = io.env[variable];
    if (text === undefined) continue;
    if (flags.given.has(name)) throw conflict(variable, io);
    const spec = table[name];
    if (text === "" || spec === undefined) continue;
    used.add(variable);
    try {
      flags.values.set(name, readFlag(spec, text, undefined));
    } catch (error) {
      if (!(error instanceof ValueError)) throw error; // the default stays, without a message
    }
  }
  for (const [name, text] of Object.entries(io.env)) {
    if (!name.startsWith(prefix) || used.has(name)) continue;
    const fields = { "environment-variable": `${name}=${withoutSecret(name, text ?? "")}` };
    io.stderr.write(logLine(io, { level: "warn", message: "unrecognized environment variable", fields }));
  }
}

function conflict(variable: string, io: ProcessIo): CommandFailure {
  const message =
    "conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))";
  io.stderr.write(logLine(io, { level: "fatal", message, fields: { "environment-variable": variable } }));
  return new CommandFailure(ExitCode.Error, message, { display: "silent" });
}

/** The output of --debug: each global flag in the form of its environment variable. */
export function debugLines(table: FlagTable, values: ReadonlyMap<string, FlagValue>): string {
  return Object.entries(table)
    .filter(([name, spec]) => spec.isQuorateOnly !== true || values.get(name) !== defaultOf(spec))
    .map(([name]) => name)
    .sort()
    .map((name) => {
      const variable = variableOf(name);
      return `${variable}=${withoutSecret(variable, debugValue(table, name, values.get(name)))}\n`;
    })
    .join("");
}

function debugValue(table: FlagTable, name: string, value: FlagValue | undefined): string {
  if (Array.isArray(value)) return `[${value.map(redactUserinfo).join(",")}]`;
  return table[name]?.kind === "duration" ? formatGoDuration(Number(value)) : String(value);
}
