// Emulates `transparent_hugepage=always` for chosen processes, without changing the machine's setting.
// With that setting, a page fault or khugepaged turns each aligned 2 MiB of anonymous memory that is partly in use into
// one huge page. MADV_COLLAPSE does the same on request, and likewise respects a process that has opted out.
// It needs root and Linux 6.1. It misses the stacks of threads, which get huge pages only before Linux 6.7.
import assert from "node:assert/strict";
import { closeSync, readFileSync, writeFileSync } from "node:fs";
import { loadSystemCalls } from "../../packages/common/dist/system/system-calls.js";

const hugePageBytes = 2n ** 21n;
const [pidfdOpen, processMadvise, madviseCollapse] = [434, 440, 25];
const syscall = loadSystemCalls(import.meta.url).call(
  "long syscall(long number, long first, const void *second, long third, long fourth, long fifth)",
);

export function hugeBytesOf(pid: number | undefined): number {
  return 1024 * Number(/^AnonHugePages:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, "utf8"))?.[1]);
}

/** Writes a script that runs `binary` in a mount namespace of its own, where the setting reads "always". @returns its path. */
export function launcherThatShowsAlways(binary: string, path: string): string {
  writeFileSync(`${path}.setting`, "[always] madvise never\n");
  const mount = `mount --bind "${path}.setting" /sys/kernel/mm/transparent_hugepage/enabled`;
  writeFileSync(path, `#!/bin/sh\nexec unshare -m sh -c '${mount} && exec "$@"' sh '${binary}' "$@"\n`, {
    mode: 0o755,
  });
  return path;
}

/** Gives a process every huge page that the kernel could give it now. */
export function collapse(pid: number): void {
  const maps = readFileSync(`/proc/${pid}/maps`, "utf8");
  const descriptor = syscall(pidfdOpen, pid, null, 0, 0, 0);
  for (const [, from, to] of maps.matchAll(/^(\w+)-(\w+) rw.p 0+ 00:00 0 *(\[heap\]|\[anon:.*)?$/gm)) {
    const start = ((BigInt(`0x${from}`) + hugePageBytes - 1n) / hugePageBytes) * hugePageBytes;
    // The kernel stops at the first page that it cannot collapse, so each has its own call.
    for (let at = start; at + hugePageBytes <= BigInt(`0x${to}`); at += hugePageBytes) {
      try {
        syscall(processMadvise, descriptor, BigUint64Array.of(at, hugePageBytes), 1, madviseCollapse, 0);
      } catch {
        // The range is unused, has changed, or does not fit under the limit.
      }
    }
  }
  closeSync(descriptor);
}

/** Collapses the memory of the processes until it is disposed. @throws if that has no effect on this process. */
export function emulateHugePages(pids: () => readonly (number | undefined)[]): Disposable {
  const touched = Buffer.alloc(3 * Number(hugePageBytes), 1);
  collapse(process.pid);
  assert.ok(hugeBytesOf(process.pid) > 0, `${touched.length} bytes in use got no huge page`);
  const timer = setInterval(() => {
    for (const pid of pids()) {
      try {
        if (pid !== undefined) collapse(pid);
      } catch {
        // The process has ended.
      }
    }
  }, 250);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}
