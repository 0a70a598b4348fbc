import { readFileSync } from "node:fs";
import { totalmem } from "node:os";
import { posix } from "node:path";

/** The text of a file, or undefined when it cannot be read. */
type ReadText = (path: string) => string | undefined;

/** The memory that this process may use: the machine's, or less if a cgroup limits it. */
export function availableMemoryBytes(): number {
  return Math.min(totalmem(), cgroupLimitBytes(readText));
}

/** The lowest memory limit of this process's cgroup (v1 or v2) and its ancestors; infinite without one. */
export function cgroupLimitBytes(read: ReadText): number {
  const groups = read("/proc/self/cgroup") ?? "";
  const limits = (read("/proc/self/mountinfo") ?? "").split("\n").flatMap((line) => {
    const [, root = "", mountPoint = "", type, options = ""] =
      /^(?:\S+ ){3}(\S+) (\S+) .*- (cgroup2?) \S+ (\S+)$/.exec(line) ?? [];
    const isV2 = type === "cgroup2";
    if (!isV2 && !options.split(",").includes("memory")) return [];
    const group = (isV2 ? /^0::(.*)$/m : /^\d+:(?:[^:]*,)?memory(?:,[^:]*)?:(.*)$/m).exec(groups)?.[1];
    if (group === undefined) return [];
    return directoriesOf(group, { root, mountPoint }).flatMap((directory) =>
      isV2
        ? [read(`${directory}/memory.max`), read(`${directory}/memory.high`)]
        : [
            read(`${directory}/memory.limit_in_bytes`),
            // This one includes ancestors that a container cannot see.
            /^hierarchical_memory_limit (\d+)$/m.exec(read(`${directory}/memory.stat`) ?? "")?.[1],
          ],
    );
  });
  return Math.min(...limits.map(Number).filter((bytes) => bytes > 0));
}

/** The directories of a group and of its visible ancestors. A container's mount begins at its own group. */
function directoriesOf(group: string, { root, mountPoint }: { root: string; mountPoint: string }): string[] {
  const below = posix.relative(root, group);
  const names = below === "" || below.startsWith("..") ? [] : below.split("/");
  return [mountPoint, ...names.map((_, at) => posix.join(mountPoint, ...names.slice(0, at + 1)))];
}

function readText(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return undefined; // no such controller, or not Linux
  }
}
