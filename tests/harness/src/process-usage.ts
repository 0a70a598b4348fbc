// What another process has used, from /proc. These throw once it has ended.
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

const field = (pid: number | undefined, file: string, name: string): number =>
  Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(readFileSync(`/proc/${pid}/${file}`, "utf8"))?.[1] ?? 0);

export const anonymousBytesOf = (pid: number | undefined): number => 1024 * field(pid, "status", "RssAnon");
export const writtenBytesOf = (pid: number | undefined): number => field(pid, "io", "write_bytes");

/** Of all threads, including those that have ended. */
export function cpuSecondsOf(pid: number | undefined): number {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  const [user, system] = stat
    .slice(stat.lastIndexOf(")") + 2)
    .split(" ")
    .slice(11, 13);
  return (Number(user) + Number(system)) / 100;
}

/** The size of the files below a directory. They may change meanwhile. */
export function directoryBytesOf(directory: string): number {
  const names = readdirSync(directory, { recursive: true, encoding: "utf8" });
  return names.reduce((sum, name) => sum + (statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0), 0);
}
