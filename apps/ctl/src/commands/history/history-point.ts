import { ClientError, rpcs } from "@quorate/client";
import type { ChangesResponse } from "@quorate/proto";
import { CommandFailure } from "../../command-failure.js";
import type { Session } from "../../connection/session.js";
import { ExitCode } from "../../exit-codes.js";
import { parseInt64, ValueError } from "../../cli/go-values.js";
import type { World } from "../../world.js";
import { badArguments } from "../message-forms.js";

/**
 * A point in the history as the user gives it: a revision, or a time, which means the revision that was current then.
 */
export type HistoryPoint =
  | { readonly kind: "revision"; readonly revision: bigint }
  | { readonly kind: "time"; readonly text: string; readonly atMs: number };

/**
 * A time is rejected if the clock skew to the member exceeds both `skewMinMs` and the fraction `skewShare` of its age.
 */
const skewMinMs = 2_000;
const skewShare = 0.01;

const unitMs: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/**
 * Parses 5, "2h ago" or 2026-12-18T10:00. A time without a zone is local time.
 * @param flag the flag that holds the text, for the error.
 * @param world the process's I/O interface, which provides the current time.
 * @throws CommandFailure, exit code 128
 */
export function parseHistoryPoint(flag: string, text: string, world: Pick<World, "now">): HistoryPoint {
  const [, amount, unit = ""] = /^(\d{1,9}) ?([smhd]) ago$/.exec(text) ?? [];
  if (amount !== undefined) {
    return { kind: "time", text, atMs: world.now().getTime() - Number(amount) * (unitMs[unit] ?? 0) };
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
 * Resolves a point in the history to a revision. Only Quorate members can resolve a time.
 * @throws CommandFailure if the revision cannot be determined reliably, or ClientError.
 */
export async function revisionOf(
  session: Session,
  point: HistoryPoint,
  { timeoutMs, world }: { readonly timeoutMs: number; readonly world: Pick<World, "now"> },
): Promise<bigint> {
  if (point.kind === "revision") return point.revision;
  const { text, atMs } = point;
  const sentMs = world.now().getTime();
  const { revisionAt, nowUs } = await fetchRevisionAt(session, atMs, timeoutMs);
  const memberMs = Number(nowUs / 1000n);
  const skewMs = Math.max(sentMs - memberMs, memberMs - world.now().getTime());
  if (skewMs > Math.max(skewMinMs, (sentMs - atMs) * skewShare)) {
    throw timeLookupFailure(`the clocks of this machine and of the member differ by ${Math.round(skewMs / 1000)}s`);
  }
  if (revisionAt > 0n) return revisionAt;
  throw timeLookupFailure(`no member remembers which revision was the newest at ${text}`);
}

async function fetchRevisionAt(session: Session, atMs: number, timeoutMs: number): Promise<ChangesResponse> {
  try {
    return await session.client.call(rpcs.changes, { atUs: BigInt(Math.max(1, atMs)) * 1000n }, { timeoutMs });
  } catch (error) {
    const code = error instanceof ClientError ? error.code : undefined;
    if (code === "etcd/unimplemented") throw timeLookupFailure("this server does not know when revisions were made");
    if (code === "etcd/permission-denied")
      throw timeLookupFailure("permission denied: looking up a time needs the root role");
    throw error;
  }
}

export function timeLookupFailure(reason: string): CommandFailure {
  return new CommandFailure(ExitCode.Error, `${reason}: give a revision`);
}
