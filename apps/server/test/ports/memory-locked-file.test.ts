import { appendFileSync, readFileSync, renameSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { silentLogger } from "@quorate/common";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { MemoryLockedFile } from "../../src/ports/memory-locked-file.js";
import { scratchDirectory } from "../lifecycle/process/scratch.js";

/** Kilobytes that this process has locked, as the system counts them. */
const lockedNow = (): number => Number(/VmLck:\s+(\d+)/.exec(readFileSync("/proc/self/status", "utf8"))?.[1]);

// The system shows only on Linux what a process has locked.
describe.skipIf(process.platform !== "linux")("ResidentFile", () => {
  it("locks all of a file, what it grows by, and the file that takes its place", async () => {
    const path = join(scratchDirectory(), "db");
    writeFileSync(path, Buffer.alloc(1_048_576, 1));
    const clock = new SimulatedClock();
    const before = lockedNow();
    const file = await MemoryLockedFile.lock(path, { clock, logger: silentLogger });
    expect(lockedNow() - before).toBe(1024);

    const becomes = async (kilobytes: number): Promise<void> => {
      await clock.step();
      await expect.poll(() => lockedNow() - before).toBe(kilobytes);
    };
    appendFileSync(path, Buffer.alloc(1_048_576, 1));
    await becomes(2048);
    truncateSync(path, 4096);
    await becomes(4);
    writeFileSync(`${path}.new`, Buffer.alloc(65_536, 1));
    renameSync(`${path}.new`, path);
    await becomes(64);
    file.stop();
    // What was about to be locked is let go when it has been.
    await expect.poll(() => lockedNow()).toBe(before);
  });

  it("says that there is no such file", async () => {
    const ports = { clock: new SimulatedClock(), logger: silentLogger };
    await expect(MemoryLockedFile.lock("/nowhere/db", ports)).rejects.toThrow("ENOENT");
  });
});
