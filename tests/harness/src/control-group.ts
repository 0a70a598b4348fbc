// A container's CPU and memory limits for one member: cgroups (v1 or v2) below this process's own.
import { chmodSync, existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";

export type Limits = Readonly<{ memoryBytes?: number | undefined; millicores?: number | undefined }>;

let made = 0;

export class ControlGroup {
  readonly #name = `quorate-${process.pid}-${made++}`;
  /** One for each controller with v1, and a single one with v2. */
  readonly #directories = new Set<string>();

  /** @throws without root, or without a controller that the limits need. */
  constructor(limits: Limits) {
    try {
      this.resize(limits);
    } catch (error) {
      this.remove();
      throw error;
    }
  }

  /** Sets the given limits, also while processes run. */
  resize({ memoryBytes, millicores }: Limits): void {
    if (memoryBytes !== undefined) {
      const { directory, isV1 } = this.#create("memory");
      write(`${directory}/${isV1 ? "memory.limit_in_bytes" : "memory.max"}`, memoryBytes);
      const swap = `${directory}/${isV1 ? "memory.swappiness" : "memory.swap.max"}`;
      if (existsSync(swap)) write(swap, 0);
    }
    if (millicores !== undefined) {
      const { directory, isV1 } = this.#create("cpu");
      write(`${directory}/${isV1 ? "cpu.cfs_quota_us" : "cpu.max"}`, millicores * 100); // of a period of 100 ms
      // Eight times the usual weight, so that the group gets its quota on a busy machine too.
      write(`${directory}/${isV1 ? "cpu.shares" : "cpu.weight"}`, isV1 ? 8192 : 800);
    }
  }

  /** Writes a script that runs `binary` in this group, with the container image's allocator setting. @returns its path. */
  launcher(binary: string, path: string): string {
    const enter = [...this.#directories].map((directory) => `echo $$ >'${directory}/cgroup.procs' && `).join("");
    writeFileSync(path, `#!/bin/sh\nexport MALLOC_ARENA_MAX=1\n${enter}exec '${binary}' "$@"\n`);
    chmodSync(path, 0o755);
    return path;
  }

  /** Processes that the kernel has killed for lack of memory. */
  get kills(): number {
    const file = [...this.#directories]
      .flatMap((directory) => [`${directory}/memory.oom_control`, `${directory}/memory.events`])
      .find(existsSync);
    return file === undefined ? 0 : Number(/^oom_kill (\d+)/m.exec(readFileSync(file, "utf8"))?.[1] ?? 0);
  }

  remove(): void {
    for (const directory of this.#directories) {
      rmdirSync(directory);
      this.#directories.delete(directory);
    }
  }

  #create(controller: "cpu" | "memory"): { directory: string; isV1: boolean } {
    const groups = readFileSync("/proc/self/cgroup", "utf8");
    const v1 = new RegExp(`^\\d+:(?:[^:]*,)?${controller}(?:,[^:]*)?:(.*)$`, "m").exec(groups)?.[1];
    const parent = v1 === undefined ? /^0::(.*)$/m.exec(groups)?.[1] : `/${controller}${v1}`;
    const directory = `/sys/fs/cgroup${parent}/${this.#name}`;
    if (!this.#directories.has(directory)) mkdirSync(directory);
    this.#directories.add(directory);
    return { directory, isV1: v1 !== undefined };
  }
}

function write(path: string, value: number): void {
  writeFileSync(path, String(value), { flag: "r+" });
}
