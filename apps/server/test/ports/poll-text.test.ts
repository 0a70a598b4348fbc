import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { createPoller, keptFilesMax } from "../../src/ports/poll-text.js";

function createFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "poll-text-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** A reader that has kept the file open does not see this. */
function replace(path: string, text: string): void {
  writeFileSync(`${path}.new`, text);
  renameSync(`${path}.new`, path);
}

describe("createPoller", () => {
  it("finds a file that appears later, and reads each of its changes", () => {
    const [poll, path] = [createPoller(), join(createFolder(), "cpu.max")];
    expect(poll(path)).toBeUndefined();
    for (const text of ["50000 100000\n", "max\n", "a line\n".repeat(1000)]) {
      writeFileSync(path, text);
      expect(poll(path)).toBe(text);
    }
  });

  it("opens a file again after a read has failed", () => {
    const [poll, path] = [createPoller(), join(createFolder(), "memory.max")];
    mkdirSync(path);
    expect(poll(path)).toBeUndefined();
    rmSync(path, { recursive: true });
    writeFileSync(path, "max\n");
    expect(poll(path)).toBe("max\n");
  });

  it("keeps only a limited number of files open, and no list of processes", () => {
    const [poll, folder] = [createPoller(), createFolder()];
    const names = ["cgroup.procs", ...Array.from({ length: keptFilesMax + 1 }, (_, i) => `cpu.cfs_${i}`)];
    const kept = names.filter((name) => {
      const path = join(folder, name);
      writeFileSync(path, "old");
      expect(poll(path)).toBe("old");
      replace(path, "new");
      return poll(path) === "old";
    });
    expect(kept).toEqual(names.slice(1, -1));
  });
});
