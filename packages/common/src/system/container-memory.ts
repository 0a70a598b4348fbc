import { totalmem } from "node:os";
import { cgroupsOf, type ReadText, readText } from "./cgroup.js";

/**
 * cgroup v1 reports the kernel's memory together with its reclaimable caches, which can grow to the limit. This much
 * covers the page tables and stacks of a member and one command-line tool; the rest is assumed to be cache.
 */
const v1KernelBytesMax = 8 * 1024 * 1024;

/** The memory of this process's cgroups (v1 or v2), as it is at each call. */
type ContainerMemory = Readonly<{
  /** The lowest limit of the machine, the cgroup and its ancestors. */
  limitBytes(): number;
  /**
   * The cgroup's own limit minus the memory of other processes and in-memory files. Infinite without a limit.
   * `ownBytes` is the memory of this process.
   */
  availableBytes(ownBytes: number): number;
  /** What else is charged to the cgroup and cannot be reclaimed: kernel memory and socket buffers. */
  overheadBytes(): number;
  /** The IDs of all processes in the cgroup. */
  processes(): number[];
}>;

export function containerMemory(read: ReadText = readText, machineBytes = totalmem()): ContainerMemory {
  const groups = cgroupsOf("memory", read);
  const lastContents = new Map<string, string | undefined>();
  // A read also fails when file descriptors run out. The last content is used then, so that the limit still holds.
  const text = (path: string): string => {
    lastContents.set(path, read(path) ?? lastContents.get(path));
    return lastContents.get(path) ?? "";
  };
  const field = (stat: string, name: string): number =>
    Number(new RegExp(`^${name} (\\d+)$`, "m").exec(stat)?.[1] ?? 0);
  const hardLimitOf = ({ directory, isV2 }: (typeof groups)[number]): number =>
    Number(text(`${directory}/${isV2 ? "memory.max" : "memory.limit_in_bytes"}`));
  // Usage is read from the innermost cgroup only. Its ancestors also count other containers, which the kernel or the
  // kubelet may kill first.
  const ownGroup = groups.findLast(({ isV2 }) => !isV2) ?? groups.at(-1);
  const processes = (): number[] =>
    (ownGroup && text(`${ownGroup.directory}/cgroup.procs`).match(/\d+/g)?.map(Number)) ?? [];
  return {
    processes,
    limitBytes: () => {
      const limits = groups.flatMap((group) => [hardLimitOf(group), Number(text(`${group.directory}/memory.high`))]);
      // This one includes ancestors that a container cannot see.
      if (ownGroup?.isV2 === false)
        limits.push(field(text(`${ownGroup.directory}/memory.stat`), "hierarchical_memory_limit"));
      return Math.min(machineBytes, ...limits.filter((bytes) => bytes > 0));
    },
    overheadBytes: () => {
      if (ownGroup === undefined) return 0;
      const stat = read(`${ownGroup.directory}/memory.stat`) ?? "";
      const sum = (...names: string[]): number => names.reduce((bytes, name) => bytes + field(stat, name), 0);
      const usage = (kind: string): number => Number(read(`${ownGroup.directory}/memory.${kind}.usage_in_bytes`) ?? 0);
      if (!ownGroup.isV2) return Math.min(usage("kmem"), v1KernelBytesMax) + usage("kmem.tcp");
      // Older kernels report only the parts, which omit pipe buffers.
      const parts = sum("kernel_stack", "pagetables", "percpu", "vmalloc", "slab_unreclaimable");
      return sum("sock") + Math.max(parts, sum("kernel") - sum("slab_reclaimable"));
    },
    availableBytes: (ownBytes) => {
      const limitBytes = ownGroup === undefined ? 0 : hardLimitOf(ownGroup);
      if (ownGroup === undefined || !(limitBytes > 0 && limitBytes < machineBytes)) return Number.POSITIVE_INFINITY;
      const stat = read(`${ownGroup.directory}/memory.stat`) ?? "";
      // The cgroup's usage figure lags, so subtracting `ownBytes` would leave a remainder even with no other process.
      const isAlone = processes().length <= 1;
      const total = (name: string): number => field(stat, ownGroup.isV2 ? name : `total_${name}`);
      // The kernel's LRU lists below hold anonymous memory and in-memory files, but not lazily freed pages.
      // Locked pages, ramfs and a tmpfs with `noswap`, which Kubernetes mounts, are on the list "unevictable".
      const usedBytes = total("active_anon") + total("inactive_anon") + total("unevictable");
      const fileBytes = Math.max(total("shmem"), total("unevictable"));
      return limitBytes - (isAlone ? fileBytes : Math.max(usedBytes - ownBytes, 0));
    },
  };
}
