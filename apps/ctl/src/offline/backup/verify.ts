import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describeMark, describeProblem, selectTimelines, type Verified, verifyTimeline } from "@quorate/backup";
import { CommandFailure } from "../../command-failure.js";
import { ExitCode } from "../../exit-codes.js";
import { defineCommand } from "../../frame/command.js";
import { archiveFlags, loadReplica, markJson, withArchive } from "./open-archive.js";
import { StepProgress } from "./replay-progress.js";

const problemsShownMax = 20;

export const verify = defineCommand({
  name: "verify",
  usage: "<url>",
  short: "Restores a whole archive in a temporary directory and compares its hashes",
  long: `Reads every object, restores every base, replays the log, and compares the result with the next base and with the hashes that the cluster recorded.
An error names the bad object and the last good point. It needs free space of twice the database's size.`,
  flags: { ...archiveFlags, "temp-dir": { kind: "string", help: "where to restore (default: TMPDIR or /tmp)" } },
  run: (context) =>
    withArchive(context, async ({ archive, catalog, timelineId }) => {
      const timelines = selectTimelines(catalog, timelineId);
      const progress = new StepProgress(context.world);
      const ports = { openReplica: await loadReplica(), onProgress: progress.replayed };
      const directory = mkdtempSync(join(context.flags["temp-dir"] || tmpdir(), "quorate-verify-"));
      const results: (Verified & { id: string })[] = [];
      try {
        for (const timeline of timelines)
          results.push({ id: timeline.id, ...(await verifyTimeline(archive, { timeline, directory }, ports)) });
      } finally {
        progress.end();
        rmSync(directory, { recursive: true, force: true });
      }
      const problems = results.flatMap((one) => one.problems.map(describeProblem));
      const newest = results.findLast(({ latest }) => latest !== undefined);
      if (problems.length > 0 || newest === undefined) {
        const more =
          problems.length > problemsShownMax ? [`and ${problems.length - problemsShownMax} more problems`] : [];
        const good =
          newest?.latest === undefined
            ? "no point can be restored"
            : `the newest good point is ${describeMark(newest.latest)} of timeline ${newest.id}`;
        throw new CommandFailure(ExitCode.Error, [...problems.slice(0, problemsShownMax), ...more, good].join("\n"));
      }
      return {
        simple: (page) => {
          for (const { id, latest, objects, hashesCompared } of results) {
            const end =
              latest === undefined
                ? "no complete base"
                : `restored up to ${describeMark(latest)}, HashKV ${latest.hash}`;
            page.line(`timeline ${id}: ok, ${objects} object(s) read, ${hashesCompared} hash(es) compared, ${end}`);
          }
        },
        json: () => ({
          timelines: results.map(({ id, latest, objects, hashesCompared }) => ({
            id,
            objects,
            hashesCompared,
            ...(latest === undefined ? {} : { latest: { ...markJson(latest), hash: latest.hash ?? 0 } }),
          })),
        }),
      };
    }),
});
