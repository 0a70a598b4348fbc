import { createHash } from "node:crypto";
import { appendFileSync, createReadStream, lstatSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Clock, silentLogger } from "@quorate/common";
import { openDatabaseFile, writeEtcdFile } from "@quorate/datadir";
import { lockFile, viewForEtcd } from "@quorate/datadir/internal";
import { lockDirectory } from "@quorate/wal";
import type { ProcessIo } from "../../process-io.js";

/**
 * Writes a snapshot in etcd's format. All work happens in a directory beside it, which the next
 * attempt removes if this one is killed, and the file gets its name only when it is complete.
 */
export async function writeSnapshotFile(
  path: string,
  work: Readonly<{
    /** Provides the database to convert, using the empty directory `scratch` if needed. @returns its path. */
    build(scratch: string): Promise<string>;
    throwIfInterrupted(): Promise<void>;
    /** The etcd release that will restore the file, such as 5 for 3.5. */
    etcdMinor?: number | undefined;
  }>,
  { io, clock }: Readonly<{ io: ProcessIo; clock: Clock }>,
): Promise<void> {
  if (lstatSync(path, { throwIfNoEntry: false }) !== undefined)
    throw new Error(`${path} exists, and nothing is overwritten`);
  const stagingDir = `${path}.restore.part`;
  if (lstatSync(stagingDir, { throwIfNoEntry: false }) === undefined) mkdirSync(stagingDir, { mode: 0o700 });
  // The first attempt to lock is made before the call returns, so this never waits.
  const noWait = new AbortController();
  const locking = lockDirectory(stagingDir, { clock, logger: silentLogger, lockFile }, { signal: noWait.signal });
  noWait.abort();
  const lock = await locking.catch((cause: unknown) => {
    throw new Error(`cannot lock ${stagingDir}: is another restore writing to ${path}?`, { cause });
  });
  try {
    const scratch = join(stagingDir, "files");
    rmSync(scratch, { recursive: true, force: true });
    mkdirSync(scratch, { mode: 0o700 });
    const database = openDatabaseFile(await work.build(scratch));
    const file = join(scratch, "snapshot");
    try {
      writeFileSync(file, "", { mode: 0o600 });
      writeEtcdFile(viewForEtcd(database, work.etcdMinor), file);
    } finally {
      database.close();
    }
    const digest = createHash("sha256");
    for await (const bytes of createReadStream(file, { highWaterMark: 1 << 20 })) digest.update(bytes);
    appendFileSync(file, digest.digest(), { flush: true });
    await work.throwIfInterrupted();
    io.renameFile(file, path);
  } finally {
    lock.release();
    rmSync(stagingDir, { recursive: true, force: true });
  }
}
