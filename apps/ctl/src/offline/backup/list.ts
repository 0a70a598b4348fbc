// A backup archive holds timelines, each of which is one continuous history of a cluster. A timeline consists of bases
// (full copies of the database) and segments of the Raft log. A range is a span that can be restored without a gap. A
// mark is a position in a timeline: a log index with its revision and time.
import { restartRevision, type RestoreRange, type Timeline } from "@quorate/backup";
import {
  allRanges,
  defaultTimeline,
  describeMark,
  isCandidate,
  readObjectMetadata,
  selectTimelines,
} from "@quorate/backup/internal";
import { formatGoBytes } from "@quorate/common/internal";
import { defineCommand } from "../../cli/command.js";
import { archiveFlags, markJson, timeText, withArchive } from "./open-archive.js";

export const list = defineCommand({
  name: "list",
  usage: "<url>",
  short: "Lists the timelines of an archive and the ranges that can be restored",
  long: `Lists what can be restored from s3://bucket/prefix or file:///path. It reads only the names of the objects, so it needs no key.

Each history is a timeline of its own: a new cluster, a restored one, or one started with --force-new-cluster.`,
  flags: archiveFlags,
  run: (context) =>
    withArchive(context, async ({ archive, catalog, timelineId }) => {
      const timelines = selectTimelines(catalog, timelineId);
      const latest = defaultTimeline(catalog);
      // If a key was given, read one object with it, so that a wrong key is noticed.
      const sample = (latest ?? timelines.at(-1))?.ranges.at(-1)?.bases.at(-1);
      if (archive.key !== undefined && sample !== undefined) await readObjectMetadata(archive, sample.name);
      const lines = timelines.flatMap((timeline) => linesOf(timeline, timeline === latest));
      return {
        simple: (page) => {
          for (const line of lines) page.line(line);
        },
        json: () => ({
          // The revision at which a restored cluster starts by default.
          restartRevision: restartRevision(catalog),
          timelines: timelines.map((timeline) => ({
            id: timeline.id,
            cluster: timeline.cluster,
            latest: timeline === latest,
            ...(timeline.copyOf === undefined ? {} : { copyOf: timeline.copyOf }),
            bytes: timeline.bytes,
            ranges: allRanges(timeline).map(({ from, to, bases, segmentCount }) => ({
              from: markJson(from),
              to: markJson(to),
              bases: bases.map(({ name, at, bytes }) => ({ name, ...markJson(at), bytes })),
              segments: segmentCount,
            })),
            gaps: timeline.ranges.slice(1).map(({ from }, n) => ({
              after: markJson((timeline.ranges[n] as RestoreRange).to),
              before: markJson(from),
            })),
          })),
        }),
        table: () => ({
          header: ["timeline", "cluster", "from revision", "from time", "to revision", "to time", "bases", "segments"],
          rows: timelines.flatMap((timeline) =>
            allRanges(timeline).map(({ from, to, bases, segmentCount }) =>
              [
                timeline.id,
                timeline.cluster,
                from.revision,
                timeText(from),
                to.revision,
                timeText(to),
                bases.length,
                segmentCount,
              ].map(String),
            ),
          ),
        }),
      };
    }),
});

function linesOf(timeline: Timeline, isLatest: boolean): string[] {
  const { id, cluster, ranges, earlierPoints, end, bytes, copyOf } = timeline;
  const lines = [
    `timeline ${id} of cluster ${cluster}, ${formatGoBytes(bytes)}${isLatest ? " (latest: restored by default)" : ""}`,
  ];
  if (copyOf !== undefined) lines.push(`  a copy, or set aside: timeline ${copyOf} takes precedence`);
  else if (!isLatest && isCandidate(timeline))
    lines.push('  one of several that may be the intended one: a restore needs --timeline, or "backup set-default"');
  // `earlierPoints` are old daily bases that are kept without the log between them.
  for (const { from } of earlierPoints)
    lines.push(`  daily base at ${describeMark(from)}: --timeline=${id} --to-index=${from.index}`);
  ranges.forEach(({ from, to, bases, segmentCount }, n) => {
    if (n > 0) lines.push("  gap: nothing between these ranges can be restored");
    lines.push(`  ${describeMark(from)} to ${describeMark(to)}, ${segmentCount} segment(s)`);
    for (const base of bases) lines.push(`    base at ${describeMark(base.at)}, ${formatGoBytes(base.bytes)}`);
  });
  if (end.index > (ranges.at(-1)?.to.index ?? -1)) {
    lines.push(
      `  gap: the log goes on to ${describeMark(end)}, but no base leads there; "backup verify" tells whether an object is missing`,
    );
  }
  return lines;
}
