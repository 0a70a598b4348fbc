import { readdirSync, readFileSync } from "node:fs";

/** The number of open file descriptors of this process, and their limit. Both are 0 without `/proc`. */
export function readFileDescriptors(): { used: number; limit: number } {
  return { used: countOpen(), limit: readLimit() };
}

function countOpen(): number {
  try {
    return readdirSync("/proc/self/fd").length;
  } catch {
    return 0; // no /proc here: a gauge of 0 is what etcd shows there
  }
}

function readLimit(): number {
  try {
    const found = /^Max open files\s+(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"));
    return found === null ? 0 : Number(found[1]);
  } catch {
    return 0; // as above
  }
}
