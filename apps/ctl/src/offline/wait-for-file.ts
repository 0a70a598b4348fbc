import { accessSync, constants } from "node:fs";
import { dirname, resolve } from "node:path";
import { silentLogger } from "@quorate/common";
import { lockFile, tryLockDatabase } from "@quorate/datadir/internal";
import { type DirectoryLock, lockDirectory, WalError } from "@quorate/wal";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { timerDelayMs } from "../timer-delay.js";
import type { World } from "../world.js";
import { clockOf, consoleLog } from "./console-log.js";

const retryMs = 50;
const timedOut = Symbol("the time to wait is over");

/** How a command waits for files that a member may have open. */
export type Waiting = Readonly<{
  world: World;
  /** Undefined: as long as it takes. */
  timeoutMs: number | undefined;
  /** For a command that etcdutl has too: it gives up with etcdutl's panic, with or without its log lines. */
  etcdPanic?: "logged" | "bare";
  /** The work replaces the file, so programs that only read it are kept out too. */
  isExclusive?: boolean;
}>;

/**
 * Runs work on a database when no member has it open, and keeps members out meanwhile.
 * @throws CommandFailure when the time is over, with exit code 2.
 */
export async function whenFree<T>(database: string, waiting: Waiting, work: () => Promise<T> | T): Promise<T> {
  const { world, timeoutMs, isExclusive } = waiting;
  const limit = timeoutMs === undefined ? undefined : AbortSignal.timeout(timerDelayMs(timeoutMs));
  let lock: DirectoryLock | undefined;
  let unlock: (() => void) | undefined;
  try {
    lock = await lockOwn(database, world, limit);
    for (;;) {
      unlock = tryLockDatabase({ database, isExclusive });
      if (unlock !== undefined) break;
      if (limit?.aborted === true) throw timedOut;
      await new Promise<void>((wake) => world.clock.after(retryMs, wake));
    }
  } catch (error) {
    lock?.release();
    if (error !== timedOut && !isAborted(error)) throw error;
    throw inVain(database, waiting);
  }
  try {
    return await work();
  } finally {
    unlock();
    lock.release();
  }
}

/**
 * Members of ours lock the directory above their database. A file that lies anywhere else is
 * nobody's.
 */
async function lockOwn(database: string, world: World, signal: AbortSignal | undefined): Promise<DirectoryLock> {
  const path = resolve(database);
  const member = dirname(dirname(path));
  if (!path.endsWith("/snap/db") || !isLockable(`${member}/lock`)) return { path: database, release: () => {} };
  return lockDirectory(member, { clock: clockOf(world), logger: silentLogger, lockFile }, { signal });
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

function inVain(path: string, { world, etcdPanic }: Waiting): CommandFailure {
  if (etcdPanic === undefined) {
    const advice = "stop the member first, or use quoratectl while it runs";
    return new CommandFailure(ExitCode.BadConnection, `a member is using ${path}: ${advice}`);
  }
  if (etcdPanic === "logged") {
    const log = consoleLog(world);
    log.error(`failed to lock db file (${path}), readonly: false, error: timeout`);
    log.panic("failed to open database", { path, error: "timeout" });
  }
  world.stderr.write("panic: failed to open database\n");
  return new CommandFailure(ExitCode.BadConnection, "a member has the database open", { shown: "silent" });
}
