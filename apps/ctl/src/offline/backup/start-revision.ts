import { restartRevision, type Timeline } from "@quorate/backup";
import { badArguments } from "../../commands/message-forms.js";
import type { CommandContext } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { revisionBumpOf, type MemberFlags } from "../new-member.js";

export const revisionFlags = {
  "bump-revision": {
    kind: "uint",
    help: "increase the revision by this amount instead; 0 keeps the revision and the history",
  },
  "start-revision": {
    kind: "uint",
    help: "start at this revision, marked as compacted (default: far above every revision in the archive)",
  },
} as const satisfies FlagTable;

type Context = Pick<CommandContext<typeof revisionFlags>, "flags" | "isGiven"> & Readonly<{ flags: MemberFlags }>;

/**
 * Chooses the revision of a restored member. `bumpFrom` returns the amount to add to the restored revision, and `flags`
 * are the arguments that give other members the same revision.
 */
export type RevisionRule = Readonly<{ bumpFrom(revision: number): number; flags: readonly string[] }>;

/**
 * @param catalog the histories in the backup archive. By default, the member starts above all of their revisions.
 * @throws CommandFailure, also from `bumpFrom`.
 */
export function revisionRuleOf(context: Context, catalog: readonly Timeline[]): RevisionRule {
  const { flags } = context;
  if (context.isGiven("bump-revision")) {
    if (context.isGiven("start-revision"))
      throw badArguments("only one of --bump-revision and --start-revision can be given");
    const bump = revisionBumpOf(flags);
    return { bumpFrom: () => bump, flags: [`--bump-revision=${bump}`, ...(bump > 0 ? ["--mark-compacted"] : [])] };
  }
  // The default changes once the restored cluster has written to the archive, so it is passed on as a number.
  const start = context.isGiven("start-revision") ? Number(flags["start-revision"]) : restartRevision(catalog);
  const bumpFrom = (revision: number): number => {
    if (start <= revision) throw badArguments(`--start-revision must be above the restored revision, ${revision}`);
    return start - revision;
  };
  return { bumpFrom, flags: [`--start-revision=${start}`] };
}
