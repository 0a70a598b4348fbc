import { readdirSync } from "node:fs";
import { dirname } from "node:path";
import { expect, it, vi } from "vitest";
import { parseSegmentName } from "../src/format.js";
import { RealDisk } from "../src/real-disk.js";
import { Preallocator } from "../src/preallocator.js";
import { append, buildEntry, mustOpen, saveSnapshot, temporaryDirectory } from "./fixtures.js";

function failWith(code: string): never {
  throw Object.assign(new Error(code), { code });
}

/** Opens a log whose parent directory cannot be synced. */
function openBelow(code: string, directory: string) {
  const disk = new RealDisk();
  disk.syncDirectory = (path) => (path === dirname(directory) ? failWith(code) : undefined);
  return mustOpen({ directory }, { disk });
}

it.each(["EACCES", "EPERM"])("opens a log below a directory that refuses a sync with %s", async (code) => {
  const { wal, recovered } = await openBelow(code, temporaryDirectory());
  await wal.close();
  expect(recovered.isNew).toBe(true);
});

it("names the step of a start that fails", async () => {
  const directory = temporaryDirectory();
  const failure = (operation: string) => ({ fault: { code: "wal/io", operation, reason: "EIO" } });
  await expect(openBelow("EIO", directory)).rejects.toMatchObject(failure("create"));
  await expect(openBelow("EIO", directory)).rejects.toMatchObject(failure("repair"));
  const disk = Object.assign(new RealDisk(), { list: () => failWith("EIO") });
  await expect(mustOpen({ directory }, { disk })).rejects.toMatchObject(failure("read"));
  vi.spyOn(Preallocator.prototype, "prepareSlice").mockImplementation(() => failWith("EIO"));
  await expect(mustOpen({ directory, thread: true })).rejects.toMatchObject(failure("prepare"));
});

it("names a segment after the next index, which a snapshot can raise but not lower", async () => {
  const directory = temporaryDirectory();
  const { wal } = await mustOpen({ directory });
  await append(
    wal,
    [1, 2, 3].map((index) => buildEntry(index)),
  );
  for (const index of [2, 9]) {
    await saveSnapshot(wal, index, "snapshot");
    wal.retireSegments();
  }
  await wal.close();
  const names = readdirSync(directory).sort();
  expect(names.flatMap((name) => parseSegmentName(name)?.firstIndex ?? [])).toEqual([0, 4, 10]);
});
