// Reads the history of keys from a backup archive. A timeline is one continuous history of a cluster, and a range is a
// part of it without a gap. A range consists of bases (copies of the database) and the log that follows them. A base also
// holds the history since the compaction before it, which can reach back before its range.
import { rmSync } from "node:fs";
import {
  type Archive,
  type Plan,
  planRestore,
  type ReplayPorts,
  type RestoreRange,
  restorePoint,
  type Target,
  type Timeline,
} from "@quorate/backup";
import { allRanges, describeMark, intendedTimeline, parseTimelineName, timelineNameOf } from "@quorate/backup/internal";
import { openScratchDatabase } from "@quorate/state-machine/replay";
import { CommandFailure } from "../../command-failure.js";
import {
  compactedChoiceFailure,
  type HistoryPoint,
  requireOneState,
  type TimePoint,
} from "../../commands/history/history-point.js";
import type { KeyHistory, KeyState, Log, LogQuery } from "../../commands/history/key-history.js";
import type { Row } from "../../commands/history/log-rows.js";
import { futureFailure } from "../../commands/history/revisions.js";
import { ExitCode } from "../../exit-codes.js";
import { replayText } from "../backup/replay-progress.js";
import { ChangeCollector } from "./change-collector.js";
import { openTemporary, type TemporaryHistory } from "./stored-history.js";
import type { Workspace } from "./workspace.js";

type Source = Readonly<{ archive: Archive; catalog: readonly Timeline[]; timelineName: string | undefined }>;

const revisionTarget = (revision: bigint): Target => ({ kind: "revision", value: Number(revision) });
const targetOf = (point: HistoryPoint): Target =>
  point.kind === "time" ? { kind: "timeMs", value: point.atMs } : revisionTarget(point.revision);

/** It chooses timelines and points by the rules of `backup restore`, and fails where that command would be in doubt. */
export class ArchiveHistory implements KeyHistory {
  readonly #source: Source;
  readonly #workspace: Workspace;
  /** The times that have been resolved as bounds of the log. */
  readonly #bounds = new Map<string, Readonly<{ revision: bigint; timeline: Timeline }>>();

  constructor(source: Source, workspace: Workspace) {
    this.#source = source;
    this.#workspace = workspace;
  }

  async stateAt(point: HistoryPoint | undefined): Promise<KeyState> {
    const following = point?.kind === "revision" ? this.#rangeFollowingGap(point.revision) : undefined;
    if (point?.kind === "revision" && following !== undefined) {
      const stored = await this.#open(await this.#planFirstBase(following));
      if (stored.compacted <= point.revision) return stored.stateAt(point.revision);
    }
    const plan = await this.#plan(point === undefined ? { kind: "latest" } : targetOf(point));
    const stored = await (point?.kind === "time" ? this.#openAtTime(plan, point) : this.#open(plan));
    return stored.stateAt(stored.revision);
  }

  async revisionOf(point: HistoryPoint, bound: "first" | "last"): Promise<bigint> {
    if (point.kind === "revision") return point.revision;
    const known = this.#bounds.get(point.text);
    if (known !== undefined) return known.revision;
    const ranges = this.#timelines().flatMap(allRanges);
    const isBeforeStart = bound === "first" && ranges.every(({ from }) => point.atMs < from.timeMs);
    const start = isBeforeStart ? allRanges(this.#intended())[0]?.from : undefined;
    if (start !== undefined) {
      this.#workspace.warn(`The log begins after ${describeMark(start)}, where the timeline begins.`);
      return BigInt(start.revision);
    }
    const isAfterEnd = this.#timelines().every(({ end, ranges }) => point.atMs > (ranges.at(-1)?.to ?? end).timeMs);
    const plan = await this.#plan(isAfterEnd ? { kind: "latest" } : targetOf(point));
    const revision = await (isAfterEnd ? this.#lastRevision(plan) : this.#revisionAtTime(plan, point));
    this.#bounds.set(point.text, { revision, timeline: plan.timeline });
    return revision;
  }

  /** Replays the log from one base to the next, newest first, until the limit is reached. */
  async readLog(query: LogQuery): Promise<Log> {
    const { first = 1n, limit } = query;
    let { plan, last } = await this.#planEndOfLog(query.last);
    const { timeline } = plan;
    const timelineName = timelineNameOf(plan);
    this.#requireOneTimeline(timeline);
    if (first > last && !query.isFirstFromTime) throw futureFailure(first, last, "last");
    let rows: Row[] = [];
    while (first <= last && rows.length < limit) {
      const { range } = plan;
      if (last > range.from.revision) {
        const collector = new ChangeCollector({ first, limit: limit - rows.length }, this.#workspace);
        await this.#replay(plan, collector);
        rows = rows.concat(collector.changes.newestFirst());
        last = collector.baseRevision;
      } else {
        const stored = await this.#open(await this.#planFirstBase(range, timelineName));
        const earlier = allRanges(timeline).findLast(({ to }) => to.revision < last);
        const earlierEnd = BigInt(earlier?.to.revision ?? -1);
        const rest = { ...query, last, limit: limit - rows.length };
        if (earlierEnd < stored.compacted || earlierEnd < first) {
          const log = await stored.readLog(rest);
          return { rows: rows.concat(log.rows), compacted: log.compacted, advice: this.#advice(timeline, log) };
        }
        // The base's own history closes the gap to the earlier range.
        rows = rows.concat((await stored.readLog({ ...rest, first: earlierEnd + 1n })).rows);
        await stored.discard();
        last = earlierEnd;
      }
      if (last > 1n && rows.length < limit) plan = await this.#plan(revisionTarget(last), timelineName);
      else break;
    }
    return { rows, compacted: 0n };
  }

  /** The last revision of a log that should end at `wanted`, and the plan with which to begin reading it. */
  async #planEndOfLog(wanted: bigint | undefined): Promise<{ plan: Plan; last: bigint }> {
    if (wanted !== undefined) {
      if (this.#hasRevision(wanted)) return { plan: await this.#plan(revisionTarget(wanted)), last: wanted };
      const following = this.#rangeFollowingGap(wanted);
      if (following !== undefined) return { plan: await this.#planFirstBase(following), last: wanted };
    }
    const latest = await this.#plan({ kind: "latest" });
    const newest = await this.#lastRevision(latest);
    const last = wanted === undefined || wanted > newest ? newest : wanted;
    // The latest base may have been taken after the last change, and is of no use then.
    return { plan: await this.#plan(revisionTarget(last), timelineNameOf(latest)), last };
  }

  /** The listing does not show where a branch of a fork ends, so that takes a replay. */
  async #lastRevision(latest: Plan): Promise<bigint> {
    return latest.isOpenEnded === true ? this.#replay(latest) : BigInt(latest.range.to.revision);
  }

  #requireOneTimeline(timeline: Timeline): void {
    for (const [text, bound] of this.#bounds) {
      if (bound.timeline === timeline) continue;
      const reason = `${text} is in timeline ${bound.timeline.id}, and the end of the log is in timeline ${timeline.id}`;
      throw new CommandFailure(ExitCode.Error, `${reason}: choose one with --timeline`);
    }
  }

  /** Names the part of the archive that precedes the compaction at which a log has ended. */
  #advice(timeline: Timeline, { compacted }: Log): string | undefined {
    if (compacted === 0n) return undefined;
    const earlier = allRanges(timeline).findLast(({ to }) => to.revision < compacted);
    if (earlier !== undefined)
      return `The archive has a gap. For earlier changes, pass --rev=..${earlier.to.revision}.`;
    const others = this.#source.catalog.filter((other) => other !== timeline).map(({ id }) => id);
    return others.length === 0 ? undefined : `The archive has other timelines, for --timeline: ${others.join(", ")}.`;
  }

  /** The timelines in which a point is looked up. */
  #timelines(): readonly Timeline[] {
    const { catalog, timelineName } = this.#source;
    return timelineName === undefined ? catalog.filter(({ copyOf }) => copyOf === undefined) : [this.#intended()];
  }

  #intended(): Timeline {
    return intendedTimeline(this.#source.catalog, parseTimelineName(this.#source.timelineName).id);
  }

  #hasRevision(revision: bigint): boolean {
    const ranges = this.#timelines().flatMap(allRanges);
    return ranges.some(({ from, to }) => from.revision <= revision && revision <= to.revision);
  }

  /** If no range has the revision, the next range, whose first base may still have it. */
  #rangeFollowingGap(revision: bigint): RestoreRange | undefined {
    if (this.#hasRevision(revision)) return undefined;
    return allRanges(this.#intended()).find(({ from }) => from.revision > revision);
  }

  #plan(target: Target, timelineName = this.#source.timelineName): Promise<Plan> {
    return planRestore(this.#source.archive, this.#source.catalog, target, timelineName);
  }

  #planFirstBase(
    { from }: RestoreRange,
    timelineName = this.#source.timelineName ?? this.#intended().id,
  ): Promise<Plan> {
    return this.#plan({ kind: "index", value: from.index }, timelineName);
  }

  async #open(plan: Plan, onSegment?: ReplayPorts["onSegment"]): Promise<TemporaryHistory> {
    const { path } = await this.#restore(plan, this.#workspace.newDirectory(), {
      openReplica: openScratchDatabase,
      onSegment,
    });
    return openTemporary(path, this.#workspace);
  }

  /** The replay includes the changes of the time's own millisecond, which may have been made before or after it. */
  async #openAtTime(plan: Plan, point: TimePoint): Promise<TemporaryHistory> {
    let before: bigint | undefined;
    const stored = await this.#open(plan, ({ marks }) => {
      const earlier = marks.findLast(({ timeMs }) => timeMs < point.atMs);
      before = earlier === undefined ? before : BigInt(earlier.revision);
    });
    const min = before ?? BigInt(plan.bases[0]?.at.revision ?? stored.revision);
    if (min >= stored.revision) return stored;
    if (min < stored.compacted) throw compactedChoiceFailure(point, stored.compacted, stored.revision);
    const changes: Row[] = [];
    await stored.collectChanges({ first: min + 1n, last: stored.revision }, (row) => {
      if (row.revision !== changes.at(-1)?.revision) changes.push(row);
    });
    await requireOneState(point, min, changes);
    return stored;
  }

  async #revisionAtTime(plan: Plan, point: TimePoint): Promise<bigint> {
    const stored = await this.#openAtTime(plan, point);
    const { revision } = stored;
    await stored.discard();
    return revision;
  }

  /** Replays the log without keeping the database. @returns the revision that it has reached. */
  async #replay(plan: Plan, ports: ReplayPorts = { openReplica: openScratchDatabase }): Promise<bigint> {
    const directory = this.#workspace.newDirectory();
    const { reached } = await this.#restore(plan, directory, ports);
    rmSync(directory, { recursive: true });
    return BigInt(reached.revision);
  }

  #restore(plan: Plan, directory: string, ports: ReplayPorts) {
    const { progress, warn } = this.#workspace;
    return restorePoint(
      this.#source.archive,
      { plan, directory },
      {
        openReplica: ports.openReplica,
        onSegment: ports.onSegment,
        onProgress: (step) => progress.show(() => replayText(step)),
        onSkipped: (error) => warn(`Using other objects, which give the same state, because ${error.message}.`),
      },
    ).finally(() => progress.end());
  }
}
