// A restored cluster must not hand out revisions that clients of an earlier cluster have seen. The archive knows them,
// because each cluster writes a timeline, which is its history, to it.
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type Archive, ArchiveError, planRestore, restorePoint, type Timeline } from "@quorate/backup";
import { type OpenReplica, restoredRevisionKey } from "@quorate/backup/internal";
import { openDatabaseFile } from "@quorate/datadir";
import { CommandFailure } from "../../command-failure.js";
import { ExitCode } from "../../exit-codes.js";

/** The member that is being restored, and the revision at which it would start. */
type Start = Readonly<{ revision: number; member: bigint; hasPeers: boolean }>;

/**
 * Fails if the archive has reached the revision at which a member would start, unless the member completes the cluster
 * that has written those revisions. `directory` is for temporary files.
 * @throws CommandFailure; the store's error.
 */
export async function refuseRepeatedRevisions(
  archive: Archive,
  { catalog, start, directory }: Readonly<{ catalog: readonly Timeline[]; start: Start; directory: string }>,
  openReplica: OpenReplica,
): Promise<void> {
  for (const { id, end } of catalog.filter(({ end }) => end.revision >= start.revision).toReversed()) {
    let doubt = "";
    if (start.hasPeers) {
      const scratch = join(directory, "running");
      mkdirSync(scratch, { mode: 0o700 });
      try {
        const plan = await planRestore(archive, catalog, { kind: "latest" }, id);
        const { path } = await restorePoint(archive, { plan, directory: scratch }, { openReplica });
        if (awaitsMember(path, start)) continue;
      } catch (error) {
        if (!(error instanceof ArchiveError)) throw error;
        doubt = `. If this is a further member of that cluster, try again once its backup can be restored: ${error.message}`;
      } finally {
        rmSync(scratch, { recursive: true, force: true });
      }
    }
    throw new CommandFailure(
      ExitCode.Error,
      `the restored cluster would start at revision ${start.revision}, but timeline ${id} has reached revision ${end.revision}, ` +
        "so clients would see revisions twice; omit --bump-revision, --mark-compacted and --start-revision to start above " +
        `every revision of the archive${doubt}`,
    );
  }
}

/** Whether a database is that of a cluster which was restored to the same revision, and in which the member has never run. */
function awaitsMember(path: string, { revision, member }: Start): boolean {
  const database = openDatabaseFile(path);
  const read = (bucket: string, key: string): string | undefined => {
    const entry = [...database.entries(bucket)].find(([name]) => Buffer.from(name).toString() === key);
    return entry && Buffer.from(entry[1]).toString();
  };
  try {
    const record = read("members", member.toString(16));
    // Release 0.6.0 did not record the revision. A member publishes its client URLs when it first starts.
    const startedAt = Number(read("cluster", restoredRevisionKey) ?? revision);
    return startedAt === revision && record !== undefined && !("clientURLs" in JSON.parse(record));
  } finally {
    database.close();
  }
}
