import { containerMemory, readText } from "@quorate/common/internal";

/** A reserve for the running code, and for the allocations of this process and the member between two checks. */
const reservedBytes = 4 * 1024 * 1024;
/** The usual size of the page tables and stacks of a member and a command, for a cgroup that does not report it. */
const overheadBytesMin = 4 * 1024 * 1024;

let container: ReturnType<typeof containerMemory> | undefined;

/** A member's name may end in a version or a platform. Scripts and tools such as `etcd-backup.sh` are not members. */
export function isMemberName(name: string): boolean {
  return /^(quorate|etcd)($|[-_]v?\d|[-_]linux)/.test(name.trim());
}

/**
 * The memory that this process can still allocate without getting a member in its container OOM-killed. It is infinite
 * without such a member or without a memory limit.
 */
export function availableMemoryBesideMember(): number {
  container ??= containerMemory();
  const unusedBytes = container.availableBytes(0);
  const isMember = (pid: number): boolean => isMemberName(readText(`/proc/${pid}/comm`) ?? "");
  return Number.isFinite(unusedBytes) && container.processes().some(isMember)
    ? unusedBytes - Math.max(container.overheadBytes(), overheadBytesMin) - reservedBytes
    : Number.POSITIVE_INFINITY;
}
