import { readFileSync, statSync } from "node:fs";

/**
 * The process that has locked one of these files, as far as /proc/locks shows it. Use it only to name a process:
 * the list lacks the locks of other containers, and names other devices on btrfs.
 * @returns undefined when there is none, or where the system does not tell.
 */
export function processUsing(paths: readonly string[]): number | undefined {
  let list: string;
  try {
    list = readFileSync("/proc/locks", "utf8");
  } catch {
    return undefined; // not Linux
  }
  const files = new Set(
    paths.map((path) => statSync(path, { throwIfNoEntry: false })).map((stat) => stat && fileId(stat)),
  );
  for (const line of list.split("\n")) {
    const [, , , , process, file] = line
      .replace(/^\d+:\s+-> /, "0: ")
      .trim()
      .split(/\s+/);
    if (file !== undefined && files.has(file)) return Number(process);
  }
  return undefined;
}

/** A file as /proc/locks names it: device and inode. */
function fileId({ dev, ino }: { dev: number; ino: number }): string {
  // The numbers of a device as Linux packs them.
  const major = ((dev >> 8) & 0xfff) | (Math.floor(dev / 2 ** 32) & ~0xfff);
  const minor = (dev & 0xff) | ((dev >> 12) & 0xfff00);
  const hex = (value: number): string => value.toString(16).padStart(2, "0");
  return `${hex(major)}:${hex(minor)}:${ino}`;
}
