// A timeline is the history of one cluster in a backup archive. A base is a copy of the database in it. A timeline has
// a fork if two clusters have written to it, as after a disk was cloned.
import { join } from "node:path";
import type { Timeline } from "../archive/catalog.js";
import { findFork, indexBeforeFork } from "../archive/forks.js";
import { type Archive, isCorruptOrMissing } from "../archive/objects.js";
import { ArchiveError } from "../archive-error.js";
import type { BaseName, Mark } from "../format/names.js";
import { forkError, parseTimelineName } from "./branches.js";
import { choosePoint, intendedTimeline, type Plan, type Target } from "./choose-point.js";
import { findMissingObjects } from "./missing-objects.js";
import { describePoint, describeProblem, failureOf, noSuchPointError } from "./problem.js";
import { Replay, type ReplayPorts } from "./replay.js";

/**
 * Chooses the point to restore. It reads a few objects, so that a lost object is not mistaken for a gap or the end of
 * the archive, and the histories of two clusters are not mistaken for one.
 * @param timelineName the ID of a timeline, followed by `/1` or `/2` for a branch of a fork.
 * @throws ArchiveError.
 */
export async function planRestore(
  archive: Archive,
  catalog: readonly Timeline[],
  target: Target,
  timelineName?: string,
): Promise<Plan> {
  const { id, branch } = parseTimelineName(timelineName);
  if (branch !== undefined && target.kind === "revision") {
    // The listing ends with the branch that has the most entries. The other one can still have more revisions.
    const listedEnd = intendedTimeline(catalog, id).end.revision;
    if (target.value > listedEnd)
      return { ...(await planRestore(archive, catalog, { kind: "latest" }, timelineName)), target, isOpenEnded: false };
  }
  const plan = await choosePointReportingLosses(archive, catalog, target, id);
  const fork = await findFork(archive, plan.timeline.log.overlaps);
  if (branch === undefined) {
    if (fork !== undefined && target.kind === "latest") throw forkError(plan.timeline.id, fork);
    return { ...plan, fork };
  }
  if (fork === undefined) throw noSuchPointError(`timeline ${id} has no branches`);
  const bases = plan.bases.filter(({ at }) => at.index <= indexBeforeFork(fork));
  if (bases.length === 0) throw noSuchPointError(`timeline ${id} has no base from before the fork`);
  return { ...plan, bases, fork, branch: fork[branch], isOpenEnded: target.kind === "latest" };
}

async function choosePointReportingLosses(
  archive: Archive,
  catalog: readonly Timeline[],
  target: Target,
  timelineId?: string,
) {
  const intended = intendedTimeline(catalog, timelineId);
  if (target.kind === "latest") {
    const [lost] = await findMissingObjects(archive, intended, intended.ranges.at(-1)?.to.index ?? -1);
    if (lost !== undefined) throw failureOf(lost);
  }
  try {
    return choosePoint(catalog, target, timelineId);
  } catch (error) {
    for (const timeline of timelineId === undefined ? catalog : [intended]) {
      // This only adds to the message, so a timeline that cannot be read must not replace it.
      const [lost] = await findMissingObjects(archive, timeline, -1).catch(() => []);
      if (lost !== undefined) (error as Error).message += `; ${describeProblem(lost)}`;
    }
    throw error;
  }
}

/**
 * Builds the database of a point inside `directory`, which the caller removes. A damaged base is
 * reported to `onSkipped` and replaced by an older one and more log.
 * @throws ArchiveError if the result could differ from the requested state. Its message names the choices.
 */
export async function restorePoint(
  archive: Archive,
  { plan, directory }: Readonly<{ plan: Plan; directory: string }>,
  ports: ReplayPorts,
): Promise<{ path: string; reached: Mark }> {
  const { range, timeline, fork } = plan;
  let replay: Replay | undefined;
  try {
    replay = await openFirstUsable(archive, { plan, directory: join(directory, "replay") }, ports);
    await replay.advance(plan);
    requireCertain(plan, replay);
    await replay.finish();
    return { path: replay.path, reached: replay.reached };
  } catch (error) {
    await replay?.discard();
    if (!(error instanceof ArchiveError) || error.fault.code === "archive/no-such-point") throw error;
    if (fork !== undefined && plan.branch === undefined && (replay?.reached.index ?? -1) >= indexBeforeFork(fork))
      throw forkError(timeline.id, fork);
    // The end of the preceding range is the last good point if no base of this range could be opened.
    const earlier = timeline.ranges[timeline.ranges.indexOf(range) - 1]?.to;
    throw failureOf({ error, timeline: timelineNameOf(plan), lastGood: replay?.reached ?? earlier });
  }
}

/** The value of `--timeline` that selects the same history again. */
export const timelineNameOf = ({ timeline, fork, branch }: Plan): string =>
  fork === undefined || branch === undefined ? timeline.id : `${timeline.id}/${fork.indexOf(branch) + 1}`;

async function openFirstUsable(
  archive: Archive,
  { plan, directory }: Readonly<{ plan: Plan; directory: string }>,
  ports: ReplayPorts,
): Promise<Replay> {
  const [base, ...older] = plan.bases as [BaseName, ...BaseName[]];
  try {
    return (await Replay.open(archive, { ...plan, base, directory }, ports)).replay;
  } catch (error) {
    if (!isCorruptOrMissing(error) || older.length === 0) throw error;
    ports.onSkipped?.(error);
    return openFirstUsable(archive, { plan: { ...plan, bases: older }, directory }, ports);
  }
}

/**
 * Throws unless the replay has surely reached the requested point. `untimed` is set if some changes have no known time,
 * and may lie before or after the requested one.
 */
function requireCertain(plan: Plan, { reached, untimed }: Replay): void {
  const { timeline, target, fork, branch } = plan;
  if (fork !== undefined && branch === undefined && reached.index > indexBeforeFork(fork))
    throw forkError(timeline.id, fork);
  const describe = (mark: Mark): string => describePoint(timelineNameOf(plan), mark);
  if (target.kind !== "timeMs" && reached[target.kind] < target.value && plan.isOpenEnded !== true)
    throw noSuchPointError(`${target.kind} ${target.value} is not in this history, which ends at ${describe(reached)}`);
  if (untimed === undefined) return;
  throw noSuchPointError(
    `the times of some changes near that time are not known; the state before them is ${describe(reached)}, and the state after them is ${describe(untimed)}`,
  );
}
