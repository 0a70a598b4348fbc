import { existsSync, readFileSync } from "node:fs";
import { posix } from "node:path";

/** The text of a file, or undefined when it cannot be read. */
export type ReadText = (path: string) => string | undefined;

/** The directories of this process's cgroup (v1 or v2) and of its visible ancestors, which all limit it. */
export function cgroupsOf(controller: "cpu" | "memory", read: ReadText): { directory: string; isV2: boolean }[] {
  const groups = read("/proc/self/cgroup") ?? "";
  return (read("/proc/self/mountinfo") ?? "").split("\n").flatMap((line) => {
    const [, root = "", mountPoint = "", type, options = ""] =
      /^(?:\S+ ){3}(\S+) (\S+) .*- (cgroup2?) \S+ (\S+)$/.exec(line) ?? [];
    const isV2 = type === "cgroup2";
    if (!isV2 && !options.split(",").includes(controller)) return [];
    const pattern = isV2 ? /^0::(.*)$/m : new RegExp(`^\\d+:(?:[^:]*,)?${controller}(?:,[^:]*)?:(.*)$`, "m");
    const group = pattern.exec(groups)?.[1];
    if (group === undefined) return [];
    return directoriesOf(group, { root, mountPoint }).map((directory) => ({ directory, isV2 }));
  });
}

/** The directories of a group and of its visible ancestors. A container's mount begins at its own group. */
function directoriesOf(group: string, { root, mountPoint }: { root: string; mountPoint: string }): string[] {
  const below = posix.relative(root, group);
  const names = below === "" || below.startsWith("..") ? [] : below.split("/");
  return [mountPoint, ...names.map((_, at) => posix.join(mountPoint, ...names.slice(0, at + 1)))];
}

export function readText(path: string): string | undefined {
  try {
    // Files that are polled are often absent, and an exception costs far more than this check.
    return existsSync(path) ? readFileSync(path, "utf8") : undefined;
  } catch {
    return undefined; // no such controller, or not Linux
  }
}
