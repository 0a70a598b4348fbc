import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { FlagTable, FlagValues } from "../frame/flag-table.js";

/** Flags that every command for files has. */
export const offlineFlags = {
  timeout: { kind: "duration", default: 10_000, help: "time to wait for the lock on a database file (0: no timeout)" },
  "write-out": {
    kind: "string",
    short: "w",
    default: "simple",
    help: "output format: fields, json, simple, table",
  },
} as const satisfies FlagTable;

/** The values of these flags: the frame keeps them with those of the other program. */
export function offlineValues(context: { globals: object }): FlagValues<typeof offlineFlags> {
  return context.globals as FlagValues<typeof offlineFlags>;
}

/** How long to wait for a file, in milliseconds; undefined: for ever. */
export function waitMs(context: { globals: object }): number | undefined {
  const { timeout } = offlineValues(context);
  return timeout === 0 ? undefined : timeout;
}

/**
 * @throws CommandFailure with the usage when a flag is missing that a command cannot do without.
 */
export function requireFlags(context: { isGiven(flag: string): boolean }, ...names: readonly string[]): void {
  const missing = names.filter((name) => !context.isGiven(name)).map((name) => `"${name}"`);
  if (missing.length === 0) return;
  throw new CommandFailure(ExitCode.Error, `required flag(s) ${missing.join(", ")} not set`, { shown: "usage" });
}

/** @throws CommandFailure with the usage when there are more or fewer arguments. */
export function requireArguments(context: { args: readonly string[] }, count: number): void {
  const { length } = context.args;
  if (length === count) return;
  throw new CommandFailure(ExitCode.Error, `accepts ${count} arg(s), received ${length}`, { shown: "usage" });
}
