import { setDefaultTimeline } from "@quorate/backup";
import { selectTimelines } from "@quorate/backup/internal";
import { badArguments } from "../../commands/message-forms.js";
import { defineCommand } from "../../cli/command.js";
import { archiveFlags, withArchive } from "./open-archive.js";

/** A timeline is one continuous history of a cluster in a backup archive. A base is a full copy of the database. */
export const setDefault = defineCommand({
  name: "set-default",
  usage: "<url>",
  short: "Chooses the timeline that is restored by default",
  long: `Records that --timeline is the history of the intended cluster. An archive has no default after a member has started on an empty or cloned disk,
and restores, verifications and "backup status" fail until it has one. Nothing is deleted: the other timelines can still be restored by name.`,
  flags: { ...archiveFlags, timeline: { kind: "string", help: "the timeline to choose; see backup list" } },
  run: (context) =>
    withArchive(context, async ({ archive, catalog, timelineId }) => {
      if (timelineId === undefined) throw badArguments('--timeline is required; see "backup list"');
      if (selectTimelines(catalog, timelineId)[0]?.ranges.length === 0)
        throw badArguments(`timeline ${timelineId} has no complete base, so it cannot be restored`);
      await setDefaultTimeline(archive, catalog, timelineId);
      return {
        simple: (page) => page.line(`Timeline ${timelineId} is now restored by default`),
        json: () => ({ timeline: timelineId }),
      };
    }),
});
