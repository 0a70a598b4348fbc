import { containerMemory, readText } from "@quorate/common/internal";

/** For the code that is running, and for what this process and the member allocate between two checks. */
const reservedBytes = 4 * 1024 * 1024;
/** The usual size of the page tables and stacks of a member and a command, for a cgroup that does not report it. */
const overheadBytesMin = 4 * 1024 * 1024;

let container: ReturnType<typeof containerMemory> | undefined;

/** A member's name may end in a version or a platform. Scripts and tools such as `etcd-backup.sh` are not members. */
export function isMemberName(name: string): boolean {
  return /^(quorate|etcd)($|[-_]v?\d|[-_]linux)/.test(name.trim());
}

/** The memory that this process can still take without getting a member in its container killed; infinite if there is none. */
export function spareBytesBesideMember(): number {
  container ??= containerMemory();
  const unusedBytes = container.roomBytes(0);
  const isMember = (pid: number): boolean => isMemberName(readText(`/proc/${pid}/comm`) ?? "");
  return Number.isFinite(unusedBytes) && container.processes().some(isMember)
    ? unusedBytes - Math.max(container.overheadBytes(), overheadBytesMin) - reservedBytes
    : Number.POSITIVE_INFINITY;
}
