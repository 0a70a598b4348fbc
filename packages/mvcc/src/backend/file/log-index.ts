import { closeSync, constants, existsSync, ftruncateSync, openSync, realpathSync, statfsSync } from "node:fs";
import { dirname } from "node:path";
import { loadSystemCalls } from "@quorate/common/internal";
import { isOnlyOpener } from "./free-in-steps.js";

const btrfs = 0x9123683e;
/** Linux's `FS_IOC_SETFLAGS` and `FS_NOCOW_FL`. */
const [setFlags, noCopyOnWrite] = [0x40086602, 0x800000];

/**
 * SQLite maps the index of its log into memory. On btrfs each change to it would need new space, and on a full disk
 * that ends the process with SIGBUS. Call this while the process does not have the database open.
 */
export function exemptLogIndexFromCopyOnWrite(path: string): void {
  try {
    const database = existsSync(path) ? realpathSync(path) : path;
    if (statfsSync(dirname(database)).type >>> 0 !== btrfs) return;
    const ioctl = loadSystemCalls(import.meta.url).call("int ioctl(int, unsigned long, void *)");
    const file = openSync(`${database}-shm`, constants.O_RDWR | constants.O_CREAT | constants.O_NOFOLLOW, 0o600);
    isOnlyOpener(file, () => {
      ftruncateSync(file); // Only an empty file takes the flag. SQLite's first connection discards the content anyway.
      ioctl(file, setFlags, Int32Array.of(noCopyOnWrite, 0));
    });
    closeSync(file);
  } catch {
    // SQLite creates the file itself, or reports why it cannot.
  }
}
