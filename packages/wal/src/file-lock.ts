import { closeSync, constants, fstatSync, openSync } from "node:fs";
import { createRequire } from "node:module";
import { getSystemErrorName } from "node:util";
import { withCode } from "@quorate/common";

/**
 * Tries to lock a file against all other owners, and creates it if necessary. The operating system
 * must release the lock when the process ends.
 * @returns the function that releases the lock, or undefined if another owner holds it.
 */
export type LockFile = (path: string) => (() => void) | undefined;

const createFlags = constants.O_RDWR | constants.O_CREAT;

/** O_EXLOCK, with which `open` itself takes the lock. Node has no name for it. */
const exclusiveOpenFlags: Partial<Record<NodeJS.Platform, number>> = { darwin: 0x20, freebsd: 0x20, win32: 0x10000000 };

/** Linux's F_OFD_SETLK, F_WRLCK and F_UNLCK. */
const [setLockCommand, writeLock, noLock] = [37, 1, 2];

/** Locks a whole file with a system call. The lock conflicts with SQLite's, which the server and version 0.1.0 take. */
export const lockFileNatively: LockFile = (path) => {
  const descriptor = process.platform === "linux" ? openAndLock(path) : openExclusively(path);
  if (descriptor === undefined) return undefined;
  let isHeld = true;
  const release = (): void => {
    if (!isHeld) return;
    isHeld = false;
    // A child process that another thread is just starting shares the descriptor, and would prolong the lock.
    if (process.platform === "linux") setLock(descriptor, noLock);
    closeSync(descriptor);
  };
  if (fstatSync(descriptor).size === 0) return release;
  release();
  throw withCode("wal/not-a-lock-file", new Error("the file is not empty, so it is not a lock file"));
};

function openExclusively(path: string): number | undefined {
  const flag = exclusiveOpenFlags[process.platform];
  if (flag === undefined)
    throw withCode("wal/lock-unsupported", new Error(`file locks are not supported on ${process.platform}`));
  try {
    return openSync(path, createFlags | flag | constants.O_NONBLOCK, 0o600);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "EAGAIN" || code === "EBUSY") return undefined;
    throw error;
  }
}

function openAndLock(path: string): number | undefined {
  const descriptor = openSync(path, createFlags, 0o600);
  let isLocked = false;
  try {
    const failure = setLock(descriptor, writeLock);
    isLocked = failure === undefined;
    if (isLocked) return descriptor;
    if (failure === "EAGAIN" || failure === "EACCES") return undefined;
    throw withCode("wal/lock-failed", new Error(`fcntl failed with ${failure}`));
  } finally {
    if (!isLocked) closeSync(descriptor);
  }
}

type Fcntl = (descriptor: number, command: number, argument: Int16Array) => string | undefined;
let fcntl: Fcntl | undefined;

/**
 * The lock belongs to the open file, not to the process, so it also excludes other owners in this process.
 * @returns the name of the system's error, if the call fails.
 */
function setLock(descriptor: number, type: number): string | undefined {
  fcntl ??= loadFcntl();
  // A `struct flock` begins with the type. Zeros in its other fields select the whole file.
  const request = new Int16Array(16);
  request[0] = type;
  return fcntl(descriptor, setLockCommand, request);
}

function loadFcntl(): Fcntl {
  // Loaded on first use, so that a program with its own `lockFile` port does not need it.
  const koffi = createRequire(import.meta.url)("koffi") as typeof import("koffi");
  const call = koffi.load(null).func("int fcntl(int, int, ...)");
  return (descriptor, command, argument) =>
    call(descriptor, command, "void *", argument) === 0 ? undefined : getSystemErrorName(-koffi.errno());
}
