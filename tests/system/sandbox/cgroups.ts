// A cgroup in each hierarchy, below that of this process. They become the roots of the sandbox's cgroup namespace.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@quorate/tests-harness";

/** The mounted hierarchies. `controllers` is empty for cgroup v2, and `own` is the cgroup of this process. */
export function hierarchies(): { controllers: string; mountPoint: string; own: string }[] {
  return readFileSync("/proc/self/cgroup", "utf8")
    .trim()
    .split("\n")
    .map((line) => {
      const [, controllers = "", own = ""] = line.split(":");
      return { controllers, mountPoint: join("/sys/fs/cgroup", controllers.replace("name=", "") || "unified"), own };
    })
    .filter(({ mountPoint }) => existsSync(mountPoint));
}

function remove(cgroup: string): void {
  for (const entry of readdirSync(cgroup, { withFileTypes: true })) {
    if (entry.isDirectory()) remove(join(cgroup, entry.name));
  }
  rmdirSync(cgroup);
}

export class Cgroups implements AsyncDisposable {
  readonly #paths: string[] = [];

  create(): void {
    for (const { controllers, mountPoint, own } of hierarchies()) {
      const path = join(mountPoint, own, `quorate-sandbox-${process.pid}`);
      mkdirSync(path);
      this.#paths.push(path);
      for (const file of controllers === "cpuset" ? ["cpuset.cpus", "cpuset.mems"] : []) {
        writeFileSync(join(path, file), readFileSync(join(mountPoint, own, file)));
      }
    }
  }

  /** Shell commands that move their shell into the cgroups. */
  get enter(): string {
    return this.#paths.map((path) => `echo $$ >'${path}/cgroup.procs'`).join("; ");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // A cgroup is busy until the last of its processes has ended.
    for (const path of this.#paths) await eventually(() => remove(path));
  }
}
