// Verifies a backup archive by restoring it. A timeline is the history of one cluster in it, and a base is a copy of
// the database.
import { allRanges, type Timeline } from "../archive/catalog.js";
import { defaultTimeline } from "../archive/lineage.js";
import { type Archive, isKeyError, listParsed, writeEmpty } from "../archive/objects.js";
import type { VerificationRecord } from "../archive/verification-record.js";
import { ArchiveError } from "../archive-error.js";
import { acceptancesFolder } from "../format/names.js";
import { acceptanceOf } from "./accepted-damage.js";
import { selectTimelines } from "./choose-point.js";
import { describeProblem, type Problem } from "./problem.js";
import type { ReplayPorts, ReplayProgress } from "./replay.js";
import { planRestore } from "./restore-point.js";
import { type Verified, verifyTimeline } from "./verify.js";

export type VerifiedArchive = Readonly<{
  timelines: readonly (Verified & Readonly<{ id: string }>)[];
  /**
   * Sentences for the operator. There are none if and only if the latest point can be restored, and every retained one
   * whose loss has not been accepted.
   */
  failures: readonly string[];
  /** Sentences about the damage that has been accepted. */
  accepted: readonly string[];
  /** There are failures, and `acceptsDamage` would end them all. */
  isAcceptable: boolean;
  /** For `writeVerification`. Undefined if the key is wrong, because the result then says nothing about the archive. */
  record: Omit<VerificationRecord, "timeMs"> | undefined;
}>;

type Ports = Omit<ReplayPorts, "onProgress"> &
  Readonly<{
    /** `fraction` is the part of the log that has been verified, from 0 to 1. */
    onProgress?: ((progress: ReplayProgress, fraction: number) => void) | undefined;
  }>;

/**
 * Verifies the named timeline, or else all, inside `directory`.
 * @throws ArchiveError for an empty archive or an unknown timeline; the store's error.
 */
export async function verifyArchive(
  archive: Archive,
  given: Readonly<{
    catalog: readonly Timeline[];
    timelineId?: string | undefined;
    directory: string;
    /** Records the damage that is found in the archive, if the latest point can be restored, so that it no longer fails. */
    acceptsDamage?: boolean | undefined;
  }>,
  ports: Ports,
): Promise<VerifiedArchive> {
  const { catalog, timelineId, directory } = given;
  const selected = selectTimelines(catalog, timelineId);
  const planErrors = await planRestore(archive, catalog, { kind: "latest" }, timelineId).then(
    () => [],
    (error: unknown) => (error instanceof ArchiveError ? [error.message] : Promise.reject(error)),
  );
  const startOf = ({ ranges, end }: Timeline): number => (ranges[0]?.from ?? end).index;
  const total = selected.reduce((sum, timeline) => sum + timeline.end.index - startOf(timeline), 0);
  // Both count verified entries: `finished` those of completed timelines, and `done` also those of the current one.
  let [finished, done] = [0, 0];
  const timelines = [];
  const basesToReplace = [];
  const intended = timelineId === undefined ? defaultTimeline(catalog) : selected[0];
  const acceptances = new Set(await listParsed(archive, acceptancesFolder, (name) => name));
  const damage: { problem: Problem; acceptance: string }[] = [];
  // While the latest point cannot be restored, no damage is accepted, and none counts as accepted.
  let hasLatest = planErrors.length === 0;
  for (const timeline of selected) {
    const onProgress = (progress: ReplayProgress): void => {
      if (progress.kind === "log") done = finished + progress.index - startOf(timeline);
      ports.onProgress?.(progress, total === 0 ? 0 : done / total);
    };
    // The verification goes on if the target withholds objects of an earlier timeline, as in a cold storage class.
    const source = { ...archive, countsWithheldAsDamaged: timeline !== intended };
    const verified = await verifyTimeline(source, { timeline, directory }, { ...ports, onProgress });
    finished += timeline.end.index - startOf(timeline);
    // A fork, where two clusters have written to one timeline, is no failure, because each branch can be restored by
    // name. `planErrors` reports it if a restore without a name would meet it.
    const problems = verified.problems.filter(({ error }) => error.fault.code !== "archive/no-such-point");
    timelines.push({ id: timeline.id, ...verified, problems });
    if (timeline === intended) hasLatest &&= problems.every(({ lossEndIndex }) => lossEndIndex !== undefined);
    for (const problem of problems) damage.push({ problem, acceptance: acceptanceOf(timeline, problem) });
    basesToReplace.push(...baseToReplace(timeline, verified));
  }
  const hasOtherKey =
    damage.some(({ problem }) => isKeyError(problem.error)) && timelines.every(({ latest }) => latest === undefined);
  for (const { acceptance } of given.acceptsDamage === true && hasLatest ? damage : []) {
    if (!acceptances.has(acceptance)) await writeEmpty(archive, acceptance);
    acceptances.add(acceptance);
  }
  const { known = [], fresh = [] } = Object.groupBy(damage, ({ acceptance }) =>
    hasLatest && acceptances.has(acceptance) ? "known" : "fresh",
  );
  const failures = [...new Set([...planErrors, ...fresh.map(({ problem }) => describeProblem(problem))])];
  return {
    timelines,
    failures,
    accepted: known.map(({ problem }) => describeProblem(problem)),
    isAcceptable: hasLatest && fresh.length > 0,
    record: hasOtherKey ? undefined : { failure: failures[0], basesToReplace },
  };
}

/**
 * The newest base, if it or the log after it is corrupt. `spare` holds the errors of objects that others can replace.
 */
function baseToReplace(timeline: Timeline, { problems, spare, latest }: Verified): string[] {
  const range = allRanges(timeline).at(-1);
  const base = range?.bases.at(-1);
  if (range === undefined || base === undefined) return [];
  const errors = [...spare, ...problems.map(({ error }) => error)];
  const isCorrupt = errors.some(({ fault }) => "object" in fault && fault.object === base.name);
  return isCorrupt || (latest?.index ?? -1) < range.to.index ? [base.name] : [];
}
