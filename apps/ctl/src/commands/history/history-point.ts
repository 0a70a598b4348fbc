import { CommandFailure } from "../../command-failure.js";
import { ExitCode } from "../../exit-codes.js";
import { parseInt64, ValueError } from "../../cli/go-values.js";
import type { ProcessIo } from "../../process-io.js";
import { badArguments } from "../message-forms.js";

/**
 * A point in the history as the user gives it: a revision, or a time, which means the revision that was current then.
 */
export type HistoryPoint = { readonly kind: "revision"; readonly revision: bigint } | TimePoint;
export type TimePoint = { readonly kind: "time"; readonly text: string; readonly atMs: number };

/** The most revisions that the refusal of a time lists. */
const choicesMax = 8;

const unitMs: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/**
 * Parses 5, "2h ago" or 2026-12-18T10:00. A time without a zone is local time.
 * @param flag the flag that holds the text, for the error.
 * @throws CommandFailure, exit code 128
 */
export function parseHistoryPoint(flag: string, text: string, io: Pick<ProcessIo, "now">): HistoryPoint {
  const [, amount, unit = ""] = /^(\d{1,9}) ?([smhd]) ago$/.exec(text) ?? [];
  if (amount !== undefined) {
    const atMs = io.now().getTime() - Number(amount) * (unitMs[unit] ?? 0);
    // Minutes and longer units count from a full second, because the members can resolve that even among many writes.
    return { kind: "time", text, atMs: unit === "s" ? atMs : Math.floor(atMs / 1000) * 1000 };
  }
  if (/^\d{4}-\d\d-\d\d(T\d|$)/.test(text)) {
    // `Date.parse` would treat a date without a time as UTC.
    const atMs = Date.parse(text.includes("T") ? text : `${text}T00:00`);
    if (!Number.isNaN(atMs) && isCalendarDay(text.slice(0, 10))) return { kind: "time", text, atMs };
  }
  try {
    const revision = parseInt64(text, 10);
    if (revision > 0n) return { kind: "revision", revision };
  } catch (error) {
    if (!(error instanceof ValueError)) throw error;
  }
  throw badArguments(`bad --${flag} ${JSON.stringify(text)}, expecting a revision, "2h ago" or 2026-12-18T10:00`);
}

/** `Date` reads February 30 as a day in March. */
function isCalendarDay(day: string): boolean {
  return new Date(day).toISOString().startsWith(day);
}

/**
 * Refuses a time if the selected keys had more than one state among the revisions that may have been current then.
 * @param min the first of those revisions.
 * @param changes the changes of the selected keys in the other revisions, oldest first.
 * @throws CommandFailure that names a revision for each state.
 */
export async function requireOneState(
  { text }: TimePoint,
  min: bigint,
  changes: AsyncIterable<{ readonly revision: bigint }> | Iterable<{ readonly revision: bigint }>,
): Promise<void> {
  const choices = [min];
  let last = min;
  for await (const { revision } of changes) {
    if (revision !== last && choices.length < choicesMax) choices.push(revision);
    last = revision;
  }
  if (last === min) return;
  const list = choices.at(-1) === last ? choices.slice(0, -1) : [...choices, "..."];
  const reason = `the keys were changed too close to ${text} to tell which state they had then`;
  throw new CommandFailure(ExitCode.Error, `${reason}: give revision ${list.join(", ")} or ${last}`);
}

/** The error for a time if only the revisions from `oldest` to `max` are left of those that may have been current then. */
export function compactedChoiceFailure({ text }: TimePoint, oldest: bigint, max: bigint): CommandFailure {
  const reason = `the revision that was current at ${text} may have been compacted away`;
  return new CommandFailure(ExitCode.Error, `${reason}: give a revision from ${oldest} to ${max}`);
}

export function timeLookupFailure(reason: string): CommandFailure {
  return new CommandFailure(ExitCode.Error, `${reason}: give a revision`);
}
