import { fstatSync } from "node:fs";
import { type FileHandle, open, statfs } from "node:fs/promises";
import { constants } from "node:os";
import type { Clock } from "@quorate/common";
import { loadSystemCalls, type SystemCall } from "@quorate/common/internal";

/** Freed at a time. The disk then has this many times as long for other work. */
export const freedStepBytes = 16 * 1024 * 1024;
const restFactor = 2;
/** The store's other threads close a replaced file after their running reads. */
const closing = { waitMs: 100, waitsMax: 20 };
/** Linux's `F_SETSIG`, `F_SETLEASE`, `F_WRLCK` and `F_UNLCK`. */
const control = { setSignal: 10, setLease: 1024, exclusive: 1, release: 2 };
/** A lease on overlayfs does not see mappings, or programs that have opened the file in the upper directory. */
const overlayFileSystem = 0x794c7630;

let fcntl: SystemCall | undefined;

/** @returns a writable handle if this is a large file that has lost its last name, and `freeInSteps` can work. */
export async function reopenRemoved(descriptor: number): Promise<FileHandle | undefined> {
  try {
    const { nlink, size } = fstatSync(descriptor);
    if (nlink > 0 || size <= freedStepBytes) return undefined;
    const path = `/proc/self/fd/${descriptor}`;
    if ((await statfs(path)).type === overlayFileSystem) return undefined;
    fcntl ??= loadSystemCalls(import.meta.url).call("int fcntl(int, int, int)");
    return await open(path, "r+");
  } catch {
    return undefined; // This is not Linux, or the optional package is missing.
  }
}

/**
 * Shrinks a removed file step by step, and closes it. Freeing gigabytes at once stalls a file system that is
 * mounted with `discard` for seconds. A file that anyone else still has open stays whole. Never rejects.
 */
export async function freeInSteps(file: FileHandle, clock: Clock): Promise<void> {
  const wait = (ms: number): Promise<void> => new Promise((resolve) => clock.after(ms, resolve));
  try {
    for (let waits = 0; !isOnlyOpener(file.fd); await wait(closing.waitMs)) if (++waits > closing.waitsMax) return;
    for (let size = (await file.stat()).size - freedStepBytes; size > 0; size -= freedStepBytes) {
      const startMs = clock.monotonicMs();
      await file.truncate(size);
      await file.datasync();
      await wait(restFactor * (clock.monotonicMs() - startMs));
    }
  } catch {
    // Closing frees the rest.
  } finally {
    await file.close().catch(() => {});
  }
}

/** Linux grants a write lease only to a file's single opener. The signal for its loss must be one that is ignored. */
function isOnlyOpener(descriptor: number): boolean {
  try {
    return (
      fcntl?.(descriptor, control.setSignal, constants.signals.SIGURG) === 0 &&
      fcntl(descriptor, control.setLease, control.exclusive) === 0 &&
      fcntl(descriptor, control.setLease, control.release) === 0
    );
  } catch {
    return false;
  }
}
