import { statSync } from "node:fs";
import { formatGoBytes, formatId } from "@quorate/common/internal";
import { restoreSnapshot, statusOf } from "@quorate/datadir";
import { checkIntegrity, checkTarget } from "@quorate/datadir/internal";
import { CommandFailure } from "../command-failure.js";
import { badArguments } from "../commands/message-forms.js";
import { restoreSpec, statusSpec } from "../commands/offline-commands.js";
import { ExitCode } from "../exit-codes.js";
import { type CommandContext, defineCommand } from "../cli/command.js";
import { checkOutputFormat } from "../output/forms.js";
import { Progress } from "../output/progress.js";
import { clockOf, consoleLog } from "./console-log.js";
import { withFileFailures } from "./file-failure.js";
import { revisionBumpOf, deriveIdentity, memberRecordOf, targetDirectoriesOf } from "./new-member.js";
import { offlineValues } from "./offline-flags.js";
import { readDatabase } from "./readable-file.js";
import { withDefaults } from "./service/environment-file.js";
import { restoreService, serviceSettingsOf } from "./service/restore-service.js";
import { snapshotConvert } from "./snapshot-convert.js";
import { withDatabaseLock } from "./database-lock.js";

const status = defineCommand({
  ...statusSpec,
  async run(context) {
    const [path = ""] = context.args;
    if (context.args.length !== 1) throw badArguments("snapshot status requires exactly one argument");
    checkOutputFormat(offlineValues(context)["write-out"]);
    const found = await withFileFailures(() => {
      checkFile(path);
      return withDatabaseLock(path, { io: context.io, timeoutMs: undefined }, () => read(path));
    });
    const { hash, revision, totalKeys, bytes } = found;
    const version = found.storageVersion ?? "";
    return {
      simple: (page) =>
        page.line(`${hash.toString(16)}, ${revision}, ${totalKeys}, ${formatGoBytes(bytes)}, ${version}`),
      fields: (page) =>
        page
          .field("Hash", hash)
          .field("Revision", revision)
          .field("Keys", totalKeys)
          .field("Size", bytes)
          .field("Version", version),
      json: () => ({ hash, revision, totalKey: totalKeys, totalSize: bytes, version }),
      table: () => ({
        header: ["hash", "revision", "total keys", "total size", "version"],
        rows: [[hash.toString(16), String(revision), String(totalKeys), formatGoBytes(bytes), version]],
      }),
    };
  },
});

function read(path: string) {
  return readDatabase(path, (database, openedPath) => {
    checkIntegrity(path, openedPath);
    return { ...statusOf(database), bytes: database.dataBytes };
  });
}

/** Rejects files that cannot be databases, with etcdutl's messages. @throws CommandFailure */
function checkFile(path: string): void {
  const stat = statSync(path, { throwIfNoEntry: false });
  if (stat === undefined) throw new CommandFailure(ExitCode.Error, `stat ${path}: no such file or directory`);
  if (stat.isFile() && stat.size === 0) throw new CommandFailure(ExitCode.Error, `write ${path}: bad file descriptor`);
  if (!stat.isFile() || stat.size < databaseBytesMin) throw new CommandFailure(ExitCode.Error, "invalid database");
}

/** Both SQLite and bbolt files have several pages of at least this many bytes. */
const databaseBytesMin = 512;

const restore = defineCommand({
  ...restoreSpec,
  async run(context) {
    if (context.args.length !== 1) throw badArguments("snapshot restore requires exactly one argument");
    const settings = serviceSettingsOf(context);
    if (settings === undefined) await restoreMember(context);
    else await restoreService(context, settings, (defaults) => restoreMember(withDefaults(context, defaults)));
    if (settings?.["backup-url"] !== undefined)
      context.warn("Give ETCD_BACKUP_URL a new value on all hosts, because the archive belongs to the old cluster.");
    return undefined;
  },
});

async function restoreMember({
  args: [path = ""],
  flags,
  io,
}: CommandContext<typeof restoreSpec.flags>): Promise<void> {
  const bump = revisionBumpOf(flags);
  const target = targetDirectoriesOf(flags);
  const log = consoleLog(io);
  const progress = new Progress(io);
  const identity = await deriveIdentity(flags, log);
  await withFileFailures(async () => {
    checkTarget(target);
    const logFields = {
      path,
      "wal-dir": target.walDir ?? `${target.dataDir}/member/wal`,
      "data-dir": target.dataDir,
      "snap-dir": `${target.dataDir}/member/snap`,
      "initial-memory-map-size": Number(flags["initial-memory-map-size"]),
    };
    log.info("restoring snapshot", logFields);
    const restored = await restoreSnapshot(
      {
        ...target,
        snapshot: path,
        member: identity.member,
        cluster: identity.cluster,
        members: identity.members.map(memberRecordOf),
        skipsDigest: flags["skip-hash-check"],
        bumpRevision: bump > 0 ? bump : undefined,
        onProgress: (changes) => progress.show(() => `${changes} changes restored`),
      },
      { clock: clockOf(io), logger: log },
    ).finally(() => progress.end());
    log.info("Trimming membership information from the backend...");
    for (const { id, peerUrls } of identity.members) {
      log.info("added member", {
        "cluster-id": formatId(identity.cluster),
        "local-member-id": "0",
        "added-peer-id": formatId(id),
        "added-peer-peer-urls": peerUrls,
        "added-peer-is-learner": false,
      });
    }
    if (bump > 0) {
      const latest = restored.revision - bump;
      log.info("bumping latest revision", {
        "latest-revision": latest,
        "bump-amount": bump,
        "new-latest-revision": restored.revision,
      });
      log.info("marking revision compacted", { revision: restored.revision });
    }
    log.info("restored snapshot", logFields);
  });
}

export const snapshot = defineCommand({
  name: "snapshot",
  short: "Manages etcd node snapshots",
  commands: [snapshotConvert, restore, status],
});
