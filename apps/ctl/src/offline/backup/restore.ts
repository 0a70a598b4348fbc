// Point-in-time restore from a backup archive. A timeline is one continuous history of a cluster. The restore takes one
// of its bases (a full copy of the database) and replays the archived Raft log up to the requested point. A mark
// describes such a point by its log index, revision and time.
import { type Mark, type Plan, planRestore, restorePoint } from "@quorate/backup";
import { describeMark, restoredFromKey, restoredRevisionKey, timelineNameOf } from "@quorate/backup/internal";
import { checkTarget, restoreBuiltDatabase } from "@quorate/datadir/internal";
import { changeBuckets } from "@quorate/mvcc/internal";
import { badArguments } from "../../commands/message-forms.js";
import { restoreServiceHelp, restoreSpec } from "../../commands/offline-commands.js";
import { type CommandContext, defineCommand } from "../../cli/command.js";
import type { Forms } from "../../output/forms.js";
import { clockOf, consoleLog } from "../console-log.js";
import { parseEtcdVersion } from "../etcd-version-flag.js";
import { deriveIdentity, memberRecordOf, targetDirectoriesOf } from "../new-member.js";
import { type ServiceSettings, withDefaults } from "../service/environment-file.js";
import { restoreService, serviceSettingsOf } from "../service/restore-service.js";
import { archiveFlags, loadReplicaOpener, markJson, type OpenArchive, withArchive } from "./open-archive.js";
import { StepProgress } from "./replay-progress.js";
import { refuseRepeatedRevisions } from "./repeated-revisions.js";
import { writeSnapshotFile } from "./snapshot-file.js";
import { type RevisionRule, revisionFlags, revisionRuleOf } from "./start-revision.js";
import { restoreTargetOf, targetFlags } from "./target.js";

const flags = {
  ...restoreSpec.flags,
  ...revisionFlags,
  "skip-hash-check": { kind: "bool", help: "ignored: the checksums of an archive are always checked" },
  ...archiveFlags,
  ...targetFlags,
  output: { kind: "string", help: "write a snapshot file in etcd's format instead of a data directory" },
  "etcd-version": { kind: "string", help: "with --output: version of etcd that will restore the file, 3.4 to 3.7" },
} as const;

type Context = CommandContext<typeof flags>;

export const restore = defineCommand({
  name: "restore",
  usage: "[<url>]",
  short: "Restores the latest point of an archive, a revision or a time",
  long: `Creates the data directory for a member of a new cluster, or a snapshot file, from s3://bucket/prefix or file:///path.

--environment-file also gives the archive's URL, key and credentials.
${restoreServiceHelp}

Otherwise restore each member with its own --name, the same --initial-cluster, and the point that the first restore prints. Members restored to different
states refuse to form a cluster.

A data directory starts at a revision above all that the archive has reached, so that running clients notice the restore. The command fails, and
names the choices, if it is in doubt about the intended cluster or the requested state. It refuses a --start-revision, or a --bump-revision other
than 0, that would repeat revisions of the archive.

The directory must be empty or absent. Nothing is overwritten. After an interruption, run the same command again.`,
  flags,
  async run(context) {
    restoreTargetOf(context);
    const memberFlag = Object.keys({ ...restoreSpec.flags, ...revisionFlags }).find(
      (name) => name !== "environment-file" && context.isGiven(name),
    );
    if (context.isGiven("output") && context.flags.output === "") throw badArguments("--output needs a file name");
    if (context.isGiven("output") && memberFlag !== undefined) {
      throw badArguments(
        `--output writes a snapshot, not a member: pass --${memberFlag} to "snapshot restore" afterwards`,
      );
    }
    etcdMinorOf(context);
    const settings = serviceSettingsOf(context);
    if (settings === undefined) return restoreArchive(context);
    const archive = withServiceArchive(context, settings);
    if (context.isGiven("output")) return restoreArchive(archive);
    return restoreService(context, settings, (defaults) => restoreArchive(withDefaults(archive, defaults)));
  },
});

function withServiceArchive(context: Context, settings: ServiceSettings): Context {
  const url = settings["backup-url"];
  if (context.args.length === 0 && url === undefined)
    throw badArguments("the environment file has no ETCD_BACKUP_URL: give the archive's URL as an argument");
  const defaults = {
    "key-file": settings["backup-key-file"],
    "s3-endpoint": settings["backup-s3-endpoint"],
    "s3-region": settings["backup-s3-region"],
    "s3-addressing": settings["backup-s3-addressing"],
  };
  return withDefaults(context, defaults, context.args.length === 0 ? [url as string] : context.args);
}

function restoreArchive(context: Context): Promise<Forms> {
  return withArchive(context, async (opened) => {
    const rule = revisionRuleOf(context, opened.catalog);
    const plan = await planRestore(opened.archive, opened.catalog, restoreTargetOf(context), opened.timelineId);
    return restorePlan(context, opened, plan, rule);
  });
}

function etcdMinorOf(context: Context): number | undefined {
  if (!context.isGiven("etcd-version")) return undefined;
  if (!context.isGiven("output")) throw badArguments("--etcd-version needs --output");
  return parseEtcdVersion(context.flags["etcd-version"]);
}

/** Carries out a plan. `rule` decides by how much the revision of a restored member is raised. */
async function restorePlan(
  context: Context,
  { archive, catalog, throwIfInterrupted }: OpenArchive,
  plan: Plan,
  rule: RevisionRule,
): Promise<Forms> {
  const { flags, io } = context;
  const progress = new StepProgress(io);
  const clock = clockOf(io);
  const writesDataDir = flags.output === "";
  const directories = targetDirectoriesOf(flags);
  // The point that the restore reaches. `build` replaces this initial value.
  let reached = plan.range.to;
  const bumpRevision = () => rule.bumpFrom(reached.revision) || undefined;
  // Restores the database into a scratch directory, and returns its path.
  const build = async (directory: string): Promise<string> => {
    const point = await restorePoint(
      archive,
      { plan, directory },
      {
        openReplica: await loadReplicaOpener(io),
        onProgress: progress.onReplayProgress,
        onSkipped: (error) => context.warn(`Using other objects, which give the same state, because ${error.message}.`),
      },
    );
    reached = point.reached;
    // Recording the source cluster lets the new cluster write to the same archive, even with another cluster ID.
    if (writesDataDir)
      changeBuckets(point.path, [
        { bucket: "cluster", key: restoredFromKey, value: Buffer.from(plan.timeline.cluster) },
        {
          bucket: "cluster",
          key: restoredRevisionKey,
          value: Buffer.from(String(reached.revision + (bumpRevision() ?? 0))),
        },
      ]);
    await throwIfInterrupted();
    progress.show("write", writesDataDir ? "writing the data directory" : "writing the snapshot");
    return point.path;
  };
  try {
    if (!writesDataDir) {
      await writeSnapshotFile(
        flags.output,
        { build, throwIfInterrupted, etcdMinor: etcdMinorOf(context) },
        { io, clock },
      );
      return report(plan, reached, { path: flags.output, revision: reached.revision, hasPeers: false });
    }
    const logger = consoleLog(io);
    const { member, cluster, members } = await deriveIdentity(flags, logger);
    const hasPeers = members.length > 1;
    checkTarget(directories);
    const options = {
      ...directories,
      snapshot: `the backup of timeline ${plan.timeline.id}`,
      member,
      cluster,
      members: members.map(memberRecordOf),
      bumpRevision: undefined,
      onProgress: (changes: number) => progress.show("write", `writing the data directory: ${changes} changes`),
    };
    const buildMember = async (directory: string): Promise<string> => {
      const path = await build(directory);
      const bump = bumpRevision();
      if (bump !== undefined) {
        const start = { revision: reached.revision + bump, member, hasPeers };
        await refuseRepeatedRevisions(archive, { catalog, start, directory }, await loadReplicaOpener(io));
      }
      return path;
    };
    const { revision } = await restoreBuiltDatabase(
      options,
      { build: buildMember, bumpRevision, confirm: throwIfInterrupted },
      { clock, logger },
    );
    return report(plan, reached, {
      path: directories.dataDir,
      revision,
      hasPeers,
      memberFlags: hasPeers ? rule.flags : [],
    });
  } finally {
    progress.end();
  }
}

/** Returns the printers of the result, with the flags that restore the same point again. */
function report(
  plan: Plan,
  reached: Mark,
  result: { path: string; revision: number; hasPeers: boolean; memberFlags?: readonly string[] },
): Forms {
  const { timeline, target } = plan;
  const point = [
    `--timeline=${timelineNameOf(plan)}`,
    // One entry can create several revisions, and several entries can share one, so neither flag can replace the other.
    target.kind === "revision" ? `--to-revision=${target.value}` : `--to-index=${reached.index}`,
    ...(result.memberFlags ?? []),
  ].join(" ");
  const json = {
    timeline: timeline.id,
    ...markJson(reached),
    startRevision: result.revision,
    path: result.path,
    point,
  };
  return {
    simple: (page) => {
      page.line(`Restored ${describeMark(reached)} of timeline ${timeline.id} to ${result.path}`);
      if (result.revision !== reached.revision)
        page.line(`The revision is bumped to ${result.revision} and marked compacted`);
      page.line(
        result.hasPeers ? `Restore the other members with: ${point}` : `To restore the same point again: ${point}`,
      );
    },
    json: () => json,
    fields: (page) =>
      page
        .field("Timeline", timeline.id)
        .field("Revision", reached.revision)
        .field("Time", json.time)
        .field("Index", reached.index),
    table: () => ({
      header: ["timeline", "revision", "time", "index"],
      rows: [[timeline.id, reached.revision, json.time, reached.index].map(String)],
    }),
  };
}
