import type { Target } from "@quorate/backup";
import { badArguments } from "../../commands/message-forms.js";
import type { CommandContext } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";

export const targetFlags = {
  "to-index": { kind: "uint", help: "restore up to this log index, as printed by a restore for the other members" },
  "to-revision": { kind: "uint", help: "restore the state at the moment this revision was written" },
  "to-time": { kind: "string", help: "restore the state at this time, in RFC 3339: 2031-03-09T14:03:00Z" },
} as const satisfies FlagTable;

/** The point in a backup's history that the flags ask to restore. @throws CommandFailure */
export function restoreTargetOf(context: Pick<CommandContext<typeof targetFlags>, "flags" | "isGiven">): Target {
  const { flags } = context;
  if (Object.keys(targetFlags).filter((name) => context.isGiven(name)).length > 1) {
    throw badArguments("only one of --to-revision, --to-time and --to-index can be given");
  }
  if (context.isGiven("to-revision")) return { kind: "revision", value: Number(flags["to-revision"]) };
  if (context.isGiven("to-index")) return { kind: "index", value: Number(flags["to-index"]) };
  if (!context.isGiven("to-time")) return { kind: "latest" };
  const value = parseTime(flags["to-time"]);
  if (value !== undefined) return { kind: "timeMs", value };
  const examples = "2031-03-09T14:03:00Z or 2031-03-09T15:03:00.250+01:00";
  throw badArguments(
    `--to-time ${JSON.stringify(flags["to-time"])} is not an RFC 3339 time with a zone, such as ${examples}`,
  );
}

/** @returns milliseconds since the Unix epoch, rounded down. */
export function parseTime(text: string): number | undefined {
  const [, date, time, fraction = "", zone] =
    /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:[.,](\d+))?(Z|[+-]\d\d:\d\d)$/.exec(text.toUpperCase()) ?? [];
  const local = `${date}T${time}.${fraction.padEnd(3, "0").slice(0, 3)}`;
  const timeMs = Date.parse(`${local}${zone}`);
  // Date.parse turns February 30 into a day of March.
  return Number.isNaN(timeMs) || new Date(`${local}Z`).toISOString() !== `${local}Z` ? undefined : timeMs;
}
