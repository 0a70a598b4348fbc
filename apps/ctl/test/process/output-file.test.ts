import { fsync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import { createFile } from "../../src/process/output-file.js";

vi.mock(import("node:fs"), async (original) => ({ ...(await original()), fsync: vi.fn() as never }));

const largeChunk = Buffer.alloc(8 * 1024 * 1024);

/** A file whose syncs end when the test says so. */
function openFile() {
  const directory = mkdtempSync(join(tmpdir(), "quorate-output-"));
  const path = join(directory, "file");
  const syncs: { bytes: number; end(error: Error | null): void }[] = [];
  vi.mocked(fsync).mockImplementation((_, end) => void syncs.push({ bytes: statSync(path).size, end }));
  const file = createFile(path);
  onTestFinished(() => {
    file.close();
    rmSync(directory, { recursive: true });
  });
  return { file, syncs };
}

it("runs one background sync at a time, and ends with a sync that covers the whole file", async () => {
  const { file, syncs } = openFile();
  for (let i = 0; i < 3; i++) {
    file.write(largeChunk);
    await setImmediate();
  }
  const isDurable = vi.fn();
  void file.sync().then(isDurable);
  syncs[0]?.end(null);
  await setImmediate();
  expect(syncs.map(({ bytes }) => bytes / largeChunk.length)).toEqual([1, 3]);
  expect(isDurable).not.toHaveBeenCalled();
  syncs[1]?.end(null);
  await setImmediate();
  expect(isDurable).toHaveBeenCalled();
});

it("reports the failure of a background sync, although a later sync would succeed", async () => {
  const { file, syncs } = openFile();
  file.write(largeChunk);
  await setImmediate();
  syncs[0]?.end(new Error("a write was lost"));
  vi.mocked(fsync).mockImplementation((_, end) => end(null));
  await setImmediate();
  file.write(largeChunk);
  await expect(file.sync()).rejects.toThrow("a write was lost");
});
