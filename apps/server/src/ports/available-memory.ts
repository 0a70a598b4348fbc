import { totalmem } from "node:os";
import { cgroupsOf, type ReadText, readText } from "./cgroup.js";

/** The memory that this process may use: the machine's, or less if a cgroup limits it. */
export function availableMemoryBytes(): number {
  return Math.min(totalmem(), cgroupLimitBytes(readText));
}

/** The lowest memory limit of this process's cgroup (v1 or v2) and its ancestors; infinite without one. */
export function cgroupLimitBytes(read: ReadText): number {
  const limits = cgroupsOf("memory", read).flatMap(({ directory, isV2 }) =>
    isV2
      ? [read(`${directory}/memory.max`), read(`${directory}/memory.high`)]
      : [
          read(`${directory}/memory.limit_in_bytes`),
          // This one includes ancestors that a container cannot see.
          /^hierarchical_memory_limit (\d+)$/m.exec(read(`${directory}/memory.stat`) ?? "")?.[1],
        ],
  );
  return Math.min(...limits.map(Number).filter((bytes) => bytes > 0));
}
