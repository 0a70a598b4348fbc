// A backup archive holds timelines, each of which is one continuous history of a cluster. A timeline consists of bases
// (full copies of the database) and segments of the Raft log.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { StoreError, verifyArchive, writeVerification } from "@quorate/backup";
import { defaultTimeline, describeMark } from "@quorate/backup/internal";
import { CommandFailure } from "../../command-failure.js";
import { badArguments } from "../../commands/message-forms.js";
import { ExitCode } from "../../exit-codes.js";
import { defineCommand } from "../../cli/command.js";
import { clockOf } from "../console-log.js";
import { archiveFlags, loadReplicaOpener, markJson, withArchive } from "./open-archive.js";
import { StepProgress } from "./replay-progress.js";

const problemsShownMax = 20;
const acceptAdvice =
  "if the damage cannot be repaired, run this command once with --accept-damage, which keeps all good points";

export const verify = defineCommand({
  name: "verify",
  usage: "<url>",
  short: "Restores a whole archive in a temporary directory and compares its hashes",
  long: `Restores every base, replays the log, and compares the result with the next base and with the hashes that the cluster recorded. It fails if a
retained point cannot be restored, or if a restore would not know which timeline to take. An error names the bad object and the last good point.
It needs free space of twice the database's size.

Damage fails every verification until it expires, which in an earlier timeline it never does. --accept-damage ends that without deleting anything:
the damage that is found now becomes a warning, and any further loss fails again. The latest point must always be restorable.

The result is written to the archive, where the cluster reads it for "backup status" and its metrics.`,
  flags: {
    ...archiveFlags,
    "accept-damage": { kind: "bool", help: "record the damage that is found as known, so that it no longer fails" },
    "no-record": { kind: "bool", help: "do not write the result to the archive" },
    "temp-dir": { kind: "string", help: "where to restore (default: TMPDIR or /tmp)" },
  },
  run: (context) =>
    withArchive(context, async ({ archive, catalog, timelineId }) => {
      const acceptsDamage = context.flags["accept-damage"];
      if (acceptsDamage && context.flags["no-record"])
        throw badArguments("only one of --accept-damage and --no-record can be given");
      const progress = new StepProgress(context.io);
      const ports = { openReplica: await loadReplicaOpener(context.io), onProgress: progress.onReplayProgress };
      const directory = mkdtempSync(join(context.flags["temp-dir"] || tmpdir(), "quorate-verify-"));
      const verifying = verifyArchive(archive, { catalog, timelineId, directory, acceptsDamage }, ports);
      const {
        timelines: results,
        failures: problems,
        accepted,
        isAcceptable,
        record,
      } = await verifying.finally(() => {
        progress.end();
        rmSync(directory, { recursive: true, force: true });
      });
      // `spare` lists the problems of objects that no restore depends on.
      for (const { message } of results.flatMap(({ spare }) => spare))
        context.warn(`No restore needs it, but ${message}.`);
      for (const message of accepted) context.warn(`Accepted damage: ${message}.`);
      // The cluster's status must not show the result for a timeline that is not its own.
      // `record` is the summary of the verification that is stored in the archive.
      const isDefaultTimeline = timelineId === undefined || timelineId === defaultTimeline(catalog)?.id;
      if (record !== undefined && isDefaultTimeline && !context.flags["no-record"]) {
        await writeVerification(archive, { ...record, timeMs: clockOf(context.io).wallMs() }).catch(
          (error: unknown) => {
            // Permission to read is enough for the verification itself.
            if (!(error instanceof StoreError)) throw error;
            context.warn(`The result is not recorded in the archive: ${error.message}.`);
          },
        );
      }
      const newest = results.findLast(({ latest }) => latest !== undefined);
      if (problems.length > 0) {
        const more =
          problems.length > problemsShownMax ? [`and ${problems.length - problemsShownMax} more problems`] : [];
        const good =
          newest?.latest === undefined
            ? "no point can be restored"
            : `the newest good point is ${describeMark(newest.latest)} of timeline ${newest.id}`;
        const lines = [...problems.slice(0, problemsShownMax), ...more, ...(isAcceptable ? [acceptAdvice] : []), good];
        throw new CommandFailure(ExitCode.Error, lines.join("\n"));
      }
      return {
        simple: (page) => {
          for (const { id, latest, objects, hashesCompared, problems } of results) {
            const [state, noEnd] =
              problems.length === 0 ? ["ok", "no complete base"] : ["accepted damage", "nothing restored"];
            const end = latest === undefined ? noEnd : `restored up to ${describeMark(latest)}, HashKV ${latest.hash}`;
            page.line(
              `timeline ${id}: ${state}, ${objects} object(s) read, ${hashesCompared} hash(es) compared, ${end}`,
            );
          }
        },
        json: () => ({
          timelines: results.map(({ id, latest, objects, hashesCompared, problems }) => ({
            id,
            objects,
            hashesCompared,
            ...(problems.length === 0 ? {} : { acceptedDamage: problems.map(({ error }) => error.message) }),
            ...(latest === undefined ? {} : { latest: { ...markJson(latest), hash: latest.hash ?? 0 } }),
          })),
        }),
      };
    }),
});
