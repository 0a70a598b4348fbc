import type { MemberId } from "@quorate/common";
import type { Faults, FaultyLink } from "./draw-faults.js";
import type { Outcome } from "./retrying-client.js";

export type Episode = Readonly<{
  faults: Faults;
  beganMs: number;
  endedMs: number;
  elections: number;
  /** Until then a faulty leader has stayed, and a change could have cut off a member. Only later requests count. */
  excusedUntilMs: number | undefined;
  snapshotAtMs: ReadonlyMap<MemberId, number>;
  /** The requests of a Go client that knows all voters, and of clients that know one each. */
  balanced: readonly Outcome[];
  pinned: readonly Outcome[];
}>;
type Violation = Readonly<{ rule: string; text: string }>;

const slowMs = 500;
/** Loss and low bandwidth take longer to tell from a passing delay, which must not move the leadership. */
const downtimeMsMax = { abrupt: 3000, gradual: 4500 };
/** One for each of two faulty leaders, and one for the operator. */
const electionsMax = 3;

export function checkEpisode(episode: Episode): Violation | undefined {
  const { elections, balanced, pinned, excusedUntilMs } = episode;
  if (elections > electionsMax) return { rule: "the leadership settles", text: `${elections} leader changes` };
  const failed = [...balanced, ...pinned].find(
    (one) => one.error !== undefined && one.beganMs >= (excusedUntilMs ?? 0) && !mayFail(one, episode),
  );
  if (failed !== undefined) return { rule: "no request fails at a healthy member", text: describe(failed) };
  const downtimeMs = downtimeOf({ ...episode, beganMs: excusedUntilMs ?? episode.beganMs });
  if (downtimeMs > downtimeMsMax[episode.faults.links.some(isGradual) ? "gradual" : "abrupt"])
    return { rule: "retrying clients make progress", text: `${downtimeMs} ms of downtime` };
  return undefined;
}

export function isGradual({ fault }: FaultyLink): boolean {
  return fault !== "reset" && (fault.lossChance !== undefined || fault.bytesPerSecond !== undefined);
}

function mayFail({ at, beganMs, error }: Outcome, { faults, snapshotAtMs }: Episode): boolean {
  if (!faults.healthy.includes(at)) return true;
  // A member cannot tell whether a snapshot contains a write that it has forwarded.
  return error?.includes("previous leader failure") === true && (snapshotAtMs.get(at) ?? 0) >= beganMs;
}

/** The share of requests that fail or are slow, times the duration. A paused process cannot send its clients away. */
export function downtimeOf(episode: Pick<Episode, "balanced" | "faults" | "beganMs" | "endedMs">): number {
  const { balanced, faults, beganMs, endedMs } = episode;
  const counted = balanced.filter((one) => one.beganMs >= beganMs && faults.members.get(one.at) !== "paused");
  const bad = counted.filter(({ error, tookMs }) => error !== undefined || tookMs > slowMs);
  return bad.length === 0 ? 0 : Math.round((bad.length / counted.length) * (endedMs - beganMs));
}

function describe({ id, at, beganMs, tookMs, error }: Outcome): string {
  return `request ${id} from ${beganMs.toFixed(0)} at ${at} after ${tookMs} ms: ${error}`;
}
