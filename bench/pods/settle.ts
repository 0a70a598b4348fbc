// Gives stores that take turns the same conditions at the start of each turn.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

const quiet = { ms: 2000, bytesMax: 4 * 2 ** 20, waitsMax: 60 };

/** The bytes that all disks have written or discarded. @see https://docs.kernel.org/admin-guide/iostats.html */
function changedBytes(): number {
  const disks = readFileSync("/proc/diskstats", "utf8").trim().split("\n");
  const fields = disks.map((line) => line.trim().split(/ +/));
  return 512 * fields.reduce((sum, { 9: written, 16: discarded = 0 }) => sum + Number(written) + Number(discarded), 0);
}

/**
 * Waits until the files of the previous turn are written and freed, because that delays the syncs of any store.
 * Then reads the given files, whose pages the machine may have evicted meanwhile.
 */
export async function settle(files: readonly string[]): Promise<void> {
  for (let waits = 0; ; waits++) {
    if (waits === quiet.waitsMax) throw new Error("the disks stay busy; --alternate needs an idle machine");
    const before = changedBytes();
    execFileSync("sync");
    await sleep(quiet.ms);
    if (changedBytes() - before <= quiet.bytesMax) break;
  }
  for (const file of files) execFileSync("cat", [file], { stdio: ["ignore", "ignore", "inherit"] });
}
