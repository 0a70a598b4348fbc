// What the commands of `quorateutl backup` do with an archive.
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type Archive,
  ArchiveError,
  planRestore,
  readCatalog,
  restartRevision,
  restorePoint,
  StoreError,
  setDefaultTimeline,
  type Target,
  verifyArchive,
  writeVerification,
} from "@quorate/backup";
import { openReplica, readState, type State } from "./history.js";

export type Rejection = Readonly<{ refusal: string }>;

/** Restores are many and small, so they go to a file system in memory if there is one. */
const scratch = existsSync("/dev/shm") ? "/dev/shm" : tmpdir();

export async function inDirectory<T>(work: (directory: string) => Promise<T>, parent = scratch): Promise<T> {
  const directory = mkdtempSync(join(parent, "quorate-archive-search-"));
  return work(directory).finally(() => rmSync(directory, { recursive: true }));
}

function rejectionOf(error: unknown): Rejection {
  if (error instanceof ArchiveError || error instanceof StoreError) return { refusal: error.message };
  throw error;
}

/** @returns also the first revision of a cluster that is restored with the default bump. */
export function restore(archive: Archive, target: Target, timeline?: string) {
  return inDirectory(async (directory): Promise<State & { bumped: number }> => {
    const catalog = await readCatalog(archive);
    const plan = await planRestore(archive, catalog, target, timeline);
    const { path } = await restorePoint(archive, { plan, directory }, { openReplica });
    return { ...readState(path), bumped: restartRevision(catalog) };
  }).catch(rejectionOf);
}

/** The result is recorded if `nowMs` is given. @returns all the reasons why it fails. */
export function verify(archive: Archive, nowMs?: number, acceptsDamage = false): Promise<readonly string[]> {
  return inDirectory(async (directory) => {
    const verified = await verifyArchive(
      archive,
      { catalog: await readCatalog(archive), directory, acceptsDamage },
      { openReplica },
    );
    if (verified.record !== undefined && nowMs !== undefined)
      await writeVerification(archive, { ...verified.record, timeMs: nowMs });
    return verified.failures;
  }).catch((error: unknown) => [rejectionOf(error).refusal]);
}

export async function setDefault(archive: Archive, timeline: string): Promise<void> {
  await setDefaultTimeline(archive, await readCatalog(archive), timeline);
}
