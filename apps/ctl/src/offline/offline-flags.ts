import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { FlagTable, FlagValues } from "../cli/flag-table.js";

/** The global flags of `quorateutl`. */
export const offlineFlags = {
  timeout: { kind: "duration", default: 10_000, help: "time to wait for the lock on a database file (0: no timeout)" },
  "write-out": {
    kind: "string",
    short: "w",
    default: "simple",
    help: "output format: fields, json, simple, table",
  },
} as const satisfies FlagTable;

/** Returns the values of `offlineFlags`. The cast is needed because `context.globals` is typed for `quoratectl`. */
export function offlineValues(context: { globals: object }): FlagValues<typeof offlineFlags> {
  return context.globals as FlagValues<typeof offlineFlags>;
}

/** The time to wait for a file lock, in milliseconds, or undefined for no limit. */
export function lockTimeoutMs(context: { globals: object }): number | undefined {
  const { timeout } = offlineValues(context);
  return timeout === 0 ? undefined : timeout;
}

/**
 * @throws CommandFailure with the usage if a required flag is missing.
 */
export function requireFlags(context: { isGiven(flag: string): boolean }, ...names: readonly string[]): void {
  const missing = names.filter((name) => !context.isGiven(name)).map((name) => `"${name}"`);
  if (missing.length === 0) return;
  throw new CommandFailure(ExitCode.Error, `required flag(s) ${missing.join(", ")} not set`, { display: "usage" });
}

/** @throws CommandFailure with the usage when there are more or fewer arguments. */
export function requireArguments(context: { args: readonly string[] }, count: number): void {
  const { length } = context.args;
  if (length === count) return;
  throw new CommandFailure(ExitCode.Error, `accepts ${count} arg(s), received ${length}`, { display: "usage" });
}
