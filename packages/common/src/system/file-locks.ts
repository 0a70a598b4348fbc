import { closeSync, constants, fstatSync, openSync, statSync } from "node:fs";
import process from "node:process";
import { inheritOwner } from "./ownership.js";
import { isUnavailable, loadSystemCalls } from "./system-calls.js";

/** Releases a lock. It does nothing the second time. */
export type Unlock = () => void;

type Mode = "shared" | "exclusive" | "none";
type SetLock = (descriptor: number, mode: Mode) => void;

const { O_CREAT, O_NONBLOCK, O_RDONLY, O_RDWR } = constants;
/** O_EXLOCK, with which `open` itself takes the lock. Node has no name for it. */
const exclusiveOpenFlags: Partial<Record<NodeJS.Platform, number>> = { darwin: 0x20, freebsd: 0x20, win32: 0x10000000 };
/** Linux's F_OFD_GETLK and F_OFD_SETLK, with F_RDLCK, F_WRLCK and F_UNLCK. */
const fcntl = { get: 36, set: 37, shared: 0, exclusive: 1, none: 2 } as const;
/** LOCK_SH, LOCK_EX, LOCK_UN and LOCK_NB. */
const flock = { shared: 1, exclusive: 2, none: 8, withoutWaiting: 4 } as const;

/**
 * All file locks. They belong to an open file, so they also exclude other owners in this process, and they end with
 * the process. No method waits: each returns undefined if another owner holds the lock, and throws if it cannot tell.
 */
export class FileLocks {
  readonly #moduleUrl: string;

  /**
   * @param moduleUrl the URL of a module whose package depends on koffi, the FFI package that makes the system calls.
   */
  constructor(moduleUrl: string) {
    this.#moduleUrl = moduleUrl;
  }

  /**
   * Locks an empty file of Quorate's, and creates it if necessary.
   * @param fallback takes an equivalent lock in another way, where the system call is unavailable.
   */
  lockOwn(path: string, fallback?: (path: string) => Unlock | undefined): Unlock | undefined {
    let unlock: Unlock | undefined;
    try {
      const flag = exclusiveOpenFlags[process.platform];
      unlock =
        flag === undefined
          ? openAndLock(path, O_RDWR | O_CREAT, "exclusive", this.#recordLock())
          : openAndLock(path, O_RDWR | O_CREAT | O_NONBLOCK | flag, "exclusive", () => {});
    } catch (error) {
      if (fallback === undefined || !isUnavailable(error)) throw error;
      return fallback(path);
    }
    if (unlock === undefined || statSync(path).size === 0) return unlock;
    unlock();
    throw Object.assign(new Error("the file is not empty, so it is not a lock file"), { code: "wal/not-a-lock-file" });
  }

  /** Takes the lock that bbolt takes on its database. A shared one needs no write permission. */
  lockBoltFile(path: string, mode: "shared" | "exclusive"): Unlock | undefined {
    return openAndLock(path, mode === "shared" ? O_RDONLY : O_RDWR, mode, this.#wholeFileLock());
  }

  /** Takes a shared lock that conflicts with the one that etcd holds on a WAL segment. */
  lockEtcdSegment(path: string): Unlock | undefined {
    return openAndLock(
      path,
      O_RDONLY,
      "shared",
      process.platform === "linux" ? this.#recordLock() : this.#wholeFileLock(),
    );
  }

  /**
   * Whether another process has the database open in SQLite. As a side effect, this process's SQLite locks on it are
   * dropped.
   */
  isOpenInSqlite(path: string): boolean {
    const callFcntl = this.#loadFcntl();
    const descriptor = openSync(path, O_RDONLY);
    try {
      return callFcntl(descriptor, fcntl.get, "exclusive") !== fcntl.none;
    } finally {
      closeSync(descriptor);
    }
  }

  #wholeFileLock(): SetLock {
    const call = loadSystemCalls(this.#moduleUrl).call("int flock(int, int)");
    return (descriptor, mode) => call(descriptor, flock[mode] | flock.withoutWaiting);
  }

  #recordLock(): SetLock {
    const callFcntl = this.#loadFcntl();
    return (descriptor, mode) => callFcntl(descriptor, fcntl.set, mode);
  }

  #loadFcntl(): (descriptor: number, command: number, mode: Mode) => number | undefined {
    if (process.platform !== "linux") {
      throw Object.assign(new Error(`record locks are not supported on ${process.platform}`), { code: "ENOSYS" });
    }
    const call = loadSystemCalls(this.#moduleUrl).call("int fcntl(int, int, ...)");
    return (descriptor, command, mode) => {
      // A `struct flock` begins with the type. Zeros in its other fields select the whole file.
      const request = new Int16Array(new ArrayBuffer(32)).fill(fcntl[mode], 0, 1);
      call(descriptor, command, "void *", request);
      return request[0];
    };
  }
}

function openAndLock(path: string, flags: number, mode: Mode, setLock: SetLock): Unlock | undefined {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, flags, 0o600);
    if ((flags & O_CREAT) !== 0) inheritOwner(path);
    setLock(descriptor, mode);
  } catch (error) {
    if (descriptor !== undefined) closeSync(descriptor);
    const { code } = error as NodeJS.ErrnoException;
    if (code === "EAGAIN" || code === (descriptor === undefined ? "EBUSY" : "EACCES")) return undefined;
    throw error;
  }
  const unlock = (): void => {
    if (descriptor === undefined) return;
    try {
      // A child process that another thread is just starting shares the descriptor, and would prolong the lock.
      setLock(descriptor, "none");
    } catch {
      // Closing releases it too.
    }
    closeSync(descriptor);
    descriptor = undefined;
  };
  // The last owner may have replaced the file between the two calls, as a defragmentation does.
  if (statSync(path, { throwIfNoEntry: false })?.ino === fstatSync(descriptor).ino) return unlock;
  unlock();
  return undefined;
}
