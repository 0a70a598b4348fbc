import { fstatSync, statSync } from "node:fs";
import { afterEach, expect, it, vi } from "vitest";
import { stepLimits } from "../src/backend/file/write-back.js";
import { WritableFile } from "../src/backend/file/writable-file.js";
import { contentOf, entriesOf, putAll } from "./support/fragment.js";
import { mustOpen, removeScratch } from "./support/open.js";

afterEach(() => {
  vi.restoreAllMocks();
  removeScratch();
});

const mebibyte = 1024 * 1024;

it("has the disk write one step of a new file while the next is copied, and syncs all of it", async () => {
  const store = mustOpen();
  putAll(
    store,
    entriesOf(2000, (data) => ({ value: data.bytes(data.int(100, 20_000)) })),
  );
  await store.checkpoint();
  const content = await contentOf(store);
  const file = { writtenEnd: 0, syncedEnd: 0, overlappedBytes: 0 };
  const most = { queuedBytes: 0, unsyncedBytes: 0 };
  vi.spyOn(WritableFile.prototype, "writeBack").mockImplementation((ranges, mode) => {
    for (const [from, to] of ranges) {
      expect(from).toBe(file.writtenEnd);
      most.queuedBytes = Math.max(most.queuedBytes, to - from);
      if (mode === "start") file.overlappedBytes += to - from;
      else file.writtenEnd = to;
    }
  });
  vi.spyOn(WritableFile.prototype, "sync").mockImplementation(function (this: WritableFile) {
    const { size } = fstatSync(this.descriptor);
    most.unsyncedBytes = Math.max(most.unsyncedBytes, size - file.syncedEnd);
    file.syncedEnd = size;
  });
  await store.defragment();
  vi.restoreAllMocks();
  const { size } = statSync(store.replicaLocation.path);
  expect(file.syncedEnd).toBe(size);
  expect(file.overlappedBytes / size).toBeGreaterThan(0.9);
  expect(most.queuedBytes).toBeLessThanOrEqual(stepLimits.bytes);
  expect(most.unsyncedBytes).toBeLessThan(6 * mebibyte);
  expect(await contentOf(store)).toEqual(content);
  await store.close();
});
