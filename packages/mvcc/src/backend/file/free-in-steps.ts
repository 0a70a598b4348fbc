import { fstatSync } from "node:fs";
import { type FileHandle, open, statfs } from "node:fs/promises";
import { constants } from "node:os";
import type { Clock } from "@quorate/common";
import { loadSystemCalls } from "@quorate/common/internal";

/**
 * The bytes freed in one step. After each, the disk is left to other work for `pauseFactor` times the step's duration.
 */
export const freedStepBytes = 16 * 1024 * 1024;
const pauseFactor = 2;
/** How long to wait for the store's other threads, which close a replaced file after their running reads. */
const closing = { waitMs: 100, waitsMax: 20 };
/** Linux's `F_SETSIG`, `F_SETLEASE`, `F_WRLCK` and `F_UNLCK`. */
const control = { setSignal: 10, setLease: 1024, exclusive: 1, release: 2 };
/**
 * ext4, XFS and btrfs. Elsewhere a file lease (see `isOnlyOpener`) may miss other readers (overlayfs, NFS), or a
 * descriptor may be reopened by its name, which is now that of the new database (FUSE, 9p).
 */
export const safeFileSystems: readonly number[] = [0xef53, 0x58465342, 0x9123683e];

/** @returns a writable handle if the file is large and unlinked, and `freeInSteps` can work on it. */
export async function reopenRemoved(descriptor: number): Promise<FileHandle | undefined> {
  try {
    const { nlink, size, dev, ino } = fstatSync(descriptor);
    if (nlink > 0 || size <= freedStepBytes) return undefined;
    const path = `/proc/self/fd/${descriptor}`;
    if (!safeFileSystems.includes((await statfs(path)).type >>> 0)) return undefined;
    loadSystemCalls(import.meta.url);
    const file = await open(path, "r+");
    const reopened = await file.stat();
    return reopened.nlink === 0 && reopened.dev === dev && reopened.ino === ino ? file : void (await file.close());
  } catch {
    return undefined; // This is not Linux, or the optional package is missing.
  }
}

/**
 * Shrinks a removed file step by step, and closes it. Freeing gigabytes at once stalls a file system that is
 * mounted with `discard` for seconds. A file that anyone else still has open stays whole. Never rejects.
 * @param urgent frees the rest at once.
 */
export async function freeInSteps(file: FileHandle, clock: Clock, urgent?: AbortSignal): Promise<void> {
  const wait = (ms: number): Promise<void> => new Promise((resolve) => clock.after(ms, resolve));
  try {
    for (let waits = 0; !isOnlyOpener(file.fd); await wait(closing.waitMs)) if (++waits > closing.waitsMax) return;
    for (let size = (await file.stat()).size - freedStepBytes; size > 0; size -= freedStepBytes) {
      if (urgent?.aborted === true) return;
      const startMs = clock.monotonicMs();
      await file.truncate(size);
      await file.datasync();
      await wait(pauseFactor * (clock.monotonicMs() - startMs));
    }
  } catch {
    // Closing frees the rest.
  } finally {
    await file.close().catch(() => {});
  }
}

/**
 * Linux grants a write lease only to a file's single opener. The signal for its loss must be one that is ignored.
 * @param meanwhile runs while nobody else can open the file.
 */
export function isOnlyOpener(descriptor: number, meanwhile?: () => void): boolean {
  try {
    const fcntl = loadSystemCalls(import.meta.url).call("int fcntl(int, int, int)");
    fcntl(descriptor, control.setSignal, constants.signals.SIGURG);
    fcntl(descriptor, control.setLease, control.exclusive);
    meanwhile?.();
    fcntl(descriptor, control.setLease, control.release);
    return true;
  } catch {
    return false;
  }
}
