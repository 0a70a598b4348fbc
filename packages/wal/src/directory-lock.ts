import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { checkNodeVersion, type Clock, type Logger, withDefaultPorts } from "@quorate/common";
import { checkOptions, checkPath, messageOf } from "@quorate/common/internal";
import { type LockFile, lockFileNatively } from "./file-lock.js";
import { WalError } from "./wal-error.js";

/** The interval between attempts to take the lock. */
const retryMs = 50;
/** A wait that lasts this long is logged. */
const reportAfterMs = 10_000;
const lockFileName = "lock";

/** Exclusive use of a directory, until it is released or the process ends. */
export interface DirectoryLock {
  /** The file that carries the lock. It stays when the lock is released. */
  readonly path: string;
  /** Releases the lock. Further calls do nothing. */
  release(): void;
}

export type LockOptions = Readonly<{
  /** Ends the wait. */
  signal?: AbortSignal | undefined;
  /** False: fail with "wal/locked" instead of waiting for another owner. Default true. */
  wait?: boolean | undefined;
  /** The path to name in the log line about a long wait, such as the database file. Default: the lock file. */
  reportedPath?: string | undefined;
}>;

/**
 * Locks a directory for exclusive use, through the empty file `lock` in it. The operating system releases the lock when
 * the process ends. While another owner holds the lock, this function waits without blocking the thread, and reports
 * the wait after ten seconds: to the logger, or else as a process warning.
 * @param directory exists and can be written to.
 * @throws WalError "wal/lock-aborted" when the signal came first, "wal/lock-failed" when the directory cannot be locked at all.
 */
export async function lockDirectory(
  directory: string,
  givenPorts: { clock?: Clock; logger?: Logger; lockFile?: LockFile | undefined } = {},
  options: LockOptions = {},
): Promise<DirectoryLock> {
  checkNodeVersion("@quorate/wal");
  checkPath(directory, "directory");
  checkOptions(options, "options", { wait: "boolean" });
  const ports = withDefaultPorts(givenPorts);
  const path = `${directory}/${lockFileName}`;
  if (options.wait === false) return lockNow(path, givenPorts.lockFile);
  const { signal } = options;
  const startedMs = ports.clock.monotonicMs();
  let isReported = false;
  return new Promise((resolve, reject) => {
    const aborted = (): void => {
      timer?.cancel();
      reject(new WalError({ code: "wal/lock-aborted", path }, { cause: signal?.reason }));
    };
    let timer: { cancel(): void } | undefined;
    const attempt = (): void => {
      let lock: DirectoryLock | undefined;
      try {
        lock = tryLock(path, givenPorts.lockFile);
      } catch (error) {
        signal?.removeEventListener("abort", aborted);
        reject(error);
        return;
      }
      if (lock !== undefined) {
        signal?.removeEventListener("abort", aborted);
        resolve(lock);
        return;
      }
      const waitedMs = ports.clock.monotonicMs() - startedMs;
      if (waitedMs >= reportAfterMs && !isReported) {
        isReported = true;
        const fields = { path: options.reportedPath ?? path, took: `${waitedMs / 1000}s` };
        ports.logger.info("db file is flocked by another process, or taking too long", fields);
        if (givenPorts.logger === undefined)
          process.emitWarning(`lockDirectory is waiting for another owner of ${path}`);
      }
      timer = ports.clock.after(retryMs, attempt);
    };
    if (signal?.aborted === true) {
      aborted();
      return;
    }
    signal?.addEventListener("abort", aborted, { once: true });
    attempt();
  });
}

/** @returns undefined when another owner has the lock. */
function tryLock(path: string, lockFile: LockFile = lockFileNatively): DirectoryLock | undefined {
  try {
    const release = lockFile(path);
    return release && { path, release };
  } catch (error) {
    const message = messageOf(error);
    const reason = existsSync(dirname(path)) ? message : `the directory ${dirname(path)} does not exist`;
    throw new WalError({ code: "wal/lock-failed", path, reason }, { cause: error });
  }
}

/** Locks a file without waiting. @throws WalError "wal/locked", "wal/lock-failed". */
export function lockNow(path: string, lockFile: LockFile | undefined): DirectoryLock {
  const lock = tryLock(path, lockFile);
  if (lock !== undefined) return lock;
  throw new WalError({
    code: "wal/locked",
    path,
    reason: "the directory is already in use, in this process or another",
  });
}
