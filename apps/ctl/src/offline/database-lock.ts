import { accessSync, constants } from "node:fs";
import { dirname, resolve } from "node:path";
import { silentLogger } from "@quorate/common";
import { lockFile, tryLockDatabase } from "@quorate/datadir/internal";
import { type DirectoryLock, lockDirectory, WalError } from "@quorate/wal";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { timerDelayMs } from "../timer-delay.js";
import type { ProcessIo } from "../process-io.js";
import { clockOf, consoleLog } from "./console-log.js";

const retryMs = 50;
const timedOut = Symbol("the time to wait is over");

/** How a command waits for files that a member may have open. */
export type LockOptions = Readonly<{
  io: ProcessIo;
  /** If undefined, the command waits without a limit. */
  timeoutMs: number | undefined;
  /** Imitates the panic of the same etcdutl command on a timeout: "logged" with its log lines, "bare" without them. */
  etcdPanic?: "logged" | "bare";
  /** The work replaces the file, so programs that only read it are kept out too. */
  isExclusive?: boolean;
}>;

/**
 * Waits until no member has the database open, and runs `work` while holding the locks that keep members out.
 * @throws CommandFailure with exit code 2 after the timeout.
 */
export async function withDatabaseLock<T>(
  database: string,
  lockOptions: LockOptions,
  work: () => Promise<T> | T,
): Promise<T> {
  const { io, timeoutMs, isExclusive } = lockOptions;
  const limit = timeoutMs === undefined ? undefined : AbortSignal.timeout(timerDelayMs(timeoutMs));
  // There are two locks: `lock` is on the member's directory, and `unlock` releases the one on the database file.
  let lock: DirectoryLock | undefined;
  let unlock: (() => void) | undefined;
  try {
    lock = await lockMemberDirectory(database, io, limit);
    for (;;) {
      unlock = tryLockDatabase({ database, isExclusive });
      if (unlock !== undefined) break;
      if (limit?.aborted === true) throw timedOut;
      await new Promise<void>((wake) => io.clock.after(retryMs, wake));
    }
  } catch (error) {
    lock?.release();
    if (error !== timedOut && !isAborted(error)) throw error;
    throw lockTimeoutFailure(database, lockOptions);
  }
  try {
    return await work();
  } finally {
    unlock();
    lock.release();
  }
}

/**
 * Takes the lock that a Quorate member holds on the directory above `snap/db`. A file at any other path belongs to no
 * member, and needs no such lock.
 */
async function lockMemberDirectory(
  database: string,
  io: ProcessIo,
  signal: AbortSignal | undefined,
): Promise<DirectoryLock> {
  const path = resolve(database);
  const member = dirname(dirname(path));
  if (!path.endsWith("/snap/db") || !isLockable(`${member}/lock`)) return { path: database, release: () => {} };
  return lockDirectory(member, { clock: clockOf(io), logger: silentLogger, lockFile }, { signal });
}

/** On a read-only mount no lock can be taken, and no member can start. */
function isLockable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

function isAborted(error: unknown): boolean {
  return error instanceof WalError && error.fault.code === "wal/lock-aborted";
}

function lockTimeoutFailure(path: string, { io, etcdPanic }: LockOptions): CommandFailure {
  if (etcdPanic === undefined) {
    const advice = "stop the member first, or use quoratectl while it runs";
    return new CommandFailure(ExitCode.BadConnection, `a member is using ${path}: ${advice}`);
  }
  if (etcdPanic === "logged") {
    const log = consoleLog(io);
    log.error(`failed to lock db file (${path}), readonly: false, error: timeout`);
    log.panic("failed to open database", { path, error: "timeout" });
  }
  io.stderr.write("panic: failed to open database\n");
  return new CommandFailure(ExitCode.BadConnection, "a member has the database open", { display: "silent" });
}
