import { deleteTimeline } from "@quorate/backup";
import { defaultTimeline, isCandidate, selectTimelines } from "@quorate/backup/internal";
import { badArguments } from "../../commands/message-forms.js";
import { defineCommand } from "../../cli/command.js";
import { archiveFlags, withArchive } from "./open-archive.js";

/** A timeline is one continuous history of a cluster in a backup archive. A restore, for example, starts a new one. */
export const deleteCommand = defineCommand({
  name: "delete",
  usage: "<url>",
  short: "Deletes one timeline of an archive",
  long: `Deletes the timeline that --timeline names. A cluster applies retention only to its own timeline, so those of lost, replaced and copied clusters
stay until they are deleted with this command. After an interruption, run it again.`,
  flags: {
    ...archiveFlags,
    timeline: { kind: "string", help: "the timeline to delete; see backup list" },
    force: { kind: "bool", help: "delete it even if it is, or could be, the timeline that is restored by default" },
  },
  run: (context) =>
    withArchive(context, async ({ archive, catalog, timelineId }) => {
      if (timelineId === undefined) throw badArguments('--timeline is required; see "backup list"');
      const deleted = catalog.find(({ id }) => id === timelineId);
      if (deleted !== undefined && deleted === defaultTimeline(catalog) && !context.flags.force) {
        throw badArguments(`timeline ${timelineId} is the one that is restored by default; --force deletes it anyway`);
      }
      // A candidate is a timeline that is neither a copy nor replaced, and so may be the intended one.
      if (deleted !== undefined && isCandidate(deleted) && !context.flags.force) {
        throw badArguments(
          `timeline ${timelineId} may be the intended one; choose another with "backup set-default" first, or pass --force`,
        );
      }
      // If there was nothing to delete, this throws and names the timelines that exist.
      if (!(await deleteTimeline(archive, timelineId))) selectTimelines(catalog, timelineId);
      return {
        simple: (page) => page.line(`Deleted timeline ${timelineId}`),
        json: () => ({ timeline: timelineId }),
      };
    }),
});
