import { join } from "node:path";
import type { Timeline } from "../archive/catalog.js";
import { type Archive, readHead } from "../archive/objects.js";
import { ArchiveError } from "../archive-error.js";
import type { Mark } from "../format/names.js";
import { choosePoint, describeMark, type Plan, selectTimelines, type Target } from "./choose-point.js";
import { References } from "./missing-objects.js";
import { Replay, type ReplayPorts } from "./replay.js";

/** An object that cannot be used, and the last point before it that can be restored. */
export type Problem = Readonly<{ error: ArchiveError; timeline: string; lastGood: Mark | undefined }>;

export function describeProblem({ error, timeline, lastGood }: Problem): string {
  if (lastGood === undefined) return `${error.message}; there is no good point before it in timeline ${timeline}`;
  return `${error.message}; the last good point before it is ${describeMark(lastGood)}: --timeline=${timeline} --to-index=${lastGood.index}`;
}

const failure = (problem: Problem): ArchiveError =>
  Object.assign(new ArchiveError(problem.error.fault, { cause: problem.error }), { message: describeProblem(problem) });

/**
 * As `choosePoint`, but an object that is lost does not pass for the end of the archive or for a gap.
 * @throws ArchiveError.
 */
export async function planRestore(
  archive: Archive,
  catalog: readonly Timeline[],
  target: Target,
  timelineId?: string,
): Promise<Plan> {
  const timelines = selectTimelines(catalog, timelineId);
  if (target.kind === "latest") {
    const newest = timelines.findLast(({ copyOf }) => copyOf === undefined) ?? (timelines.at(-1) as Timeline);
    const lost = await findLoss(archive, newest, newest.ranges.at(-1)?.to.index ?? -1);
    if (lost !== undefined) throw failure(lost);
  }
  try {
    return choosePoint(catalog, target, timelineId);
  } catch (error) {
    for (const timeline of timelines) {
      const lost = await findLoss(archive, timeline, -1);
      if (lost !== undefined) (error as Error).message += `; ${describeProblem(lost)}`;
    }
    throw error;
  }
}

/** Looks at the objects that follow each interruption of a timeline after entry `after`. */
async function findLoss(archive: Archive, timeline: Timeline, after: number): Promise<Problem | undefined> {
  const { unreachable, ranges } = timeline;
  const references = new References(archive, timeline);
  const edges = unreachable.filter(
    ({ firstIndex }, n) => firstIndex > (unreachable[n - 1]?.at.index ?? -2) + 1 || n === unreachable.length - 1,
  );
  for (const { name, at } of [...edges, ...ranges.flatMap(({ bases }) => bases.slice(0, 1))]) {
    if (at.index <= after) continue;
    try {
      await references.check(await readHead(archive, name));
    } catch (error) {
      if (!(error instanceof ArchiveError)) throw error;
      return { error, timeline: timeline.id, lastGood: ranges.findLast(({ to }) => to.index < at.index)?.to };
    }
  }
  return undefined;
}

/**
 * Builds the database of a point inside `directory`, which the caller removes. A damaged base is
 * reported to `onSkipped` and replaced by an older one and more log.
 * @returns with `warning`, why the point may not be the state at the requested time.
 * @throws ArchiveError, whose message names the last good point.
 */
export async function restorePoint(
  archive: Archive,
  { plan, directory }: Readonly<{ plan: Plan; directory: string }>,
  ports: ReplayPorts & Readonly<{ onSkipped?: (error: ArchiveError) => void }>,
): Promise<{ path: string; reached: Mark; warning?: string | undefined }> {
  const { range, timeline } = plan;
  let replay: Replay | undefined;
  try {
    for (const base of plan.bases) {
      try {
        ({ replay } = await Replay.open(archive, { base, range, directory: join(directory, "replay") }, ports));
        break;
      } catch (error) {
        const isDamaged =
          error instanceof ArchiveError && ["archive/corrupt", "archive/missing"].includes(error.fault.code);
        if (!isDamaged || base === plan.bases.at(-1)) throw error;
        ports.onSkipped?.(error);
      }
    }
    const opened = replay as Replay;
    await opened.advance(plan);
    await opened.replica.settle();
    await opened.replica.close();
    return { path: opened.path, reached: opened.reached, warning: doubtOf(plan, opened) };
  } catch (error) {
    await replay?.discard();
    if (!(error instanceof ArchiveError)) throw error;
    const earlier = timeline.ranges[timeline.ranges.indexOf(range) - 1]?.to;
    throw failure({ error, timeline: timeline.id, lastGood: replay?.reached ?? earlier });
  }
}

function doubtOf({ place }: Plan, { reached, untimed }: Replay): string | undefined {
  const advice = "check the data, or use --to-revision";
  if (place?.setBack !== undefined) {
    const [before, after] = place.setBack.map(describeMark);
    return `the uploader's clock was set back between ${before} and ${after}, so this may not be the state at that time; ${advice}`;
  }
  if (untimed === undefined) return undefined;
  return `the times of the changes between ${describeMark(reached)} and ${describeMark(untimed)} are not known, and none of them is restored; ${advice}`;
}
