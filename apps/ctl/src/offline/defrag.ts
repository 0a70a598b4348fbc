import { realpathSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import process from "node:process";
import { type Logger, silentMeter } from "@quorate/common";
import { copyOwnerAndMode, formatGoBytes, formatGoDuration } from "@quorate/common/internal";
import { openDatabaseFile, writeEtcdFile } from "@quorate/datadir";
import { memberPaths } from "@quorate/datadir/internal";
import { MvccError, openMvcc } from "@quorate/mvcc";
import { RealDisk } from "@quorate/wal/internal";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import type { ProcessIo } from "../process-io.js";
import { clockOf, consoleLog } from "./console-log.js";
import { withFileFailures } from "./file-failure.js";
import { requireFlags, lockTimeoutMs } from "./offline-flags.js";
import { inspectDataDir, hasDatabase } from "./inspect-data-dir.js";
import { withDatabaseLock } from "./database-lock.js";

/** Bytes of a database file, and those of them that hold data. */
type Size = Readonly<{ totalBytes: number; inUseBytes: number }>;

export const defrag = defineCommand({
  name: "defrag",
  short: "Defragments the storage of the etcd",
  long: `Rewrites a stopped member's database without its free space and compacted values. For a running member, use quoratectl defrag.`,
  flags: { "data-dir": { kind: "string", help: "data directory of the member (required)" } },
  async run(context) {
    requireFlags(context, "data-dir");
    const { io } = context;
    const dataDir = context.flags["data-dir"];
    const { database } = memberPaths(dataDir);
    if (!hasDatabase(dataDir)) {
      const reason = `stat ${database}: no such file or directory`;
      throw new CommandFailure(ExitCode.Error, `Failed to defragment etcd data[${dataDir}] (${reason})`);
    }
    const log = consoleLog(io);
    await withFileFailures(() =>
      withDatabaseLock(
        database,
        // On a lock timeout, `etcdPanic` imitates the log lines and the panic of etcdutl.
        { io, timeoutMs: lockTimeoutMs(context), etcdPanic: "logged", isExclusive: true },
        async () => {
          const { kind } = inspectDataDir(dataDir, "");
          await (kind === "quorate"
            ? defragmentSqlite(database, io, log)
            : defragmentBbolt(realpathSync(database), io, log));
        },
      ),
    );
    return undefined;
  },
});

async function defragmentSqlite(path: string, io: ProcessIo, log: Logger): Promise<void> {
  let failure: Error | undefined;
  const fatal = (error: Error): void => {
    failure ??= error;
  };
  const store = openMvcc(
    { path, storeThread: false, lock: false, compactionSleepMs: 0 },
    { clock: clockOf(io), logger: log, meter: silentMeter, fatal },
  );
  try {
    await withSizeLog(
      { path, io, log },
      () => store.size(),
      () => store.defragment(),
    );
  } catch (error) {
    if (!(error instanceof MvccError) || error.fault.code !== "mvcc/no-space") throw error;
    throw new CommandFailure(ExitCode.Error, `no space left beside ${path}: ${error.fault.reason}`, { cause: error });
  } finally {
    await store.close();
  }
  if (failure !== undefined) throw failure;
}

/**
 * Defragments an etcd (bbolt) database: writes a compact copy, and renames it over the original once it is complete.
 */
async function defragmentBbolt(path: string, io: ProcessIo, log: Logger): Promise<void> {
  const temporaryPath = `${path}.tmp.defrag`;
  const size = (): Size => ({ totalBytes: statSync(path).size, inUseBytes: statSync(path).size });
  try {
    await withSizeLog({ path, io, log }, size, async () => {
      writeFileSync(temporaryPath, "", { mode: 0o600 });
      const database = openDatabaseFile(path);
      try {
        writeEtcdFile(database, temporaryPath);
      } finally {
        database.close();
      }
      copyOwnerAndMode(temporaryPath, path);
      const { uid } = statSync(path);
      if (process.geteuid?.() === 0 && statSync(temporaryPath).uid !== uid) {
        const message = `the new file cannot be given to user ${uid}, so ${path} is unchanged: run the command as that user`;
        throw new CommandFailure(ExitCode.Error, message);
      }
      renameSync(temporaryPath, path);
      new RealDisk().syncDirectory(dirname(path));
    });
  } finally {
    rmSync(temporaryPath, { force: true });
  }
}

async function withSizeLog(
  { path, io, log }: { path: string; io: ProcessIo; log: Logger },
  size: () => Size,
  work: () => Promise<void>,
): Promise<void> {
  const before = size();
  const startMs = io.clock.nowMs();
  log.info("defragmenting", { path, ...sizeFields(before) });
  await work();
  const after = size();
  log.info("finished defragmenting directory", {
    path,
    "current-db-size-bytes-diff": after.totalBytes - before.totalBytes,
    "current-db-size-in-use-bytes-diff": after.inUseBytes - before.inUseBytes,
    ...sizeFields(after),
    took: formatGoDuration(io.clock.nowMs() - startMs),
  });
}

function sizeFields({ totalBytes, inUseBytes }: Size) {
  return {
    "current-db-size-bytes": totalBytes,
    "current-db-size": formatGoBytes(totalBytes),
    "current-db-size-in-use-bytes": inUseBytes,
    "current-db-size-in-use": formatGoBytes(inUseBytes),
  };
}
