// A memory cgroup (v1 or v2) below this process's own, for one member.
import { chmodSync, existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";

let made = 0;

export class MemoryGroup {
  readonly #directory: string;
  readonly #isV1: boolean;

  /** @throws without root or without the memory controller. */
  constructor(limitBytes: number) {
    const groups = readFileSync("/proc/self/cgroup", "utf8");
    const v1 = /^\d+:memory:(.*)$/m.exec(groups)?.[1];
    const parent = v1 === undefined ? `/sys/fs/cgroup${/^0::(.*)$/m.exec(groups)?.[1]}` : `/sys/fs/cgroup/memory${v1}`;
    this.#isV1 = v1 !== undefined;
    this.#directory = `${parent}/quorate-${process.pid}-${made++}`;
    mkdirSync(this.#directory);
    try {
      this.#write(this.#isV1 ? "memory.limit_in_bytes" : "memory.max", limitBytes);
      const swap = this.#isV1 ? "memory.swappiness" : "memory.swap.max";
      if (existsSync(`${this.#directory}/${swap}`)) this.#write(swap, 0);
    } catch (error) {
      this.remove();
      throw error;
    }
  }

  /** Writes a script that runs `binary` in this group. @returns its path. */
  launcher(binary: string, path: string): string {
    writeFileSync(path, `#!/bin/sh\necho $$ >'${this.#directory}/cgroup.procs' && exec '${binary}' "$@"\n`);
    chmodSync(path, 0o755);
    return path;
  }

  /** Processes that the kernel has killed for lack of memory. */
  get kills(): number {
    const events = readFileSync(`${this.#directory}/${this.#isV1 ? "memory.oom_control" : "memory.events"}`, "utf8");
    return Number(/^oom_kill (\d+)/m.exec(events)?.[1] ?? 0);
  }

  remove(): void {
    rmdirSync(this.#directory);
  }

  #write(name: string, value: number): void {
    writeFileSync(`${this.#directory}/${name}`, String(value), { flag: "r+" });
  }
}
