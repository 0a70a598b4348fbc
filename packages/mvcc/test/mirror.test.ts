import { writeFileSync } from "node:fs";
import type { Revision } from "@quorate/common";
import { afterEach, describe, expect, it, vi } from "vitest";
import { Mirror, type Mvcc, type RangeQuery } from "../src/index.js";
import { FileGuard } from "../src/backend/file/file-guard.js";
import { decodeUpdate } from "../src/read-replica/replica-update.js";
import { buildPorts, mustOpen, removeScratch, scratchDirectory, text } from "./support/open.js";
import { compactFully, everything, oneKey, put, remove } from "./support/write.js";
import { ReplicaFile } from "../src/read-replica/replica-file.js";

afterEach(removeScratch);

const mirrorOf = (mvcc: Mvcc): Mirror => new Mirror(mvcc.replicaLocation, { cacheBytes: 1_000_000 }, buildPorts());
const updateFor = (mvcc: Mvcc, mirror: Mirror): Uint8Array => Buffer.concat(mvcc.news(mirror.state));

const asOf = (revision: Revision): RangeQuery => ({ range: oneKey("a"), revision });

/** Has a mirror take news until it can be read. @returns how often it did. */
function follow(mvcc: Mvcc, mirror: Mirror): number {
  for (let taken = 1; taken < 100; taken++) if (mirror.applyUpdate(updateFor(mvcc, mirror))) return taken;
  throw new Error("the mirror never gets there");
}

/** All keys as a mirror has them, which lets go of the file afterwards. */
function keysIn(mirror: Mirror): string[] {
  const { records } = mirror.range({ range: everything, keysOnly: true });
  mirror.releaseSnapshot();
  return records.map((record) => text(record.subarray(2, 2 + (record[1] as number))) as string);
}

describe("a mirror", () => {
  it("opens the file with the first news, and needs one message each time after that", () => {
    const mvcc = mustOpen();
    put(mvcc, "a", "1");
    const mirror = mirrorOf(mvcc);
    expect(follow(mvcc, mirror)).toBe(2);
    expect(keysIn(mirror)).toEqual(["a"]);
    put(mvcc, "b", "1");
    remove(mvcc, oneKey("a"));
    expect(follow(mvcc, mirror)).toBe(1);
    expect(keysIn(mirror)).toEqual(["b"]);
    mirror.close();
  });

  it("is told of each change once", () => {
    const mvcc = mustOpen();
    const mirror = mirrorOf(mvcc);
    follow(mvcc, mirror);
    put(mvcc, "a", "1");
    expect(decodeUpdate(updateFor(mvcc, mirror)).batch.length).toBeGreaterThan(0);
    follow(mvcc, mirror);
    const update = updateFor(mvcc, mirror);
    expect([decodeUpdate(update).batch.length, update.length]).toEqual([0, 56]);
    mirror.close();
  });

  it("takes much that has happened in several pieces", () => {
    const mvcc = mustOpen();
    const mirror = mirrorOf(mvcc);
    follow(mvcc, mirror);
    for (let i = 10; i < 60; i++) put(mvcc, `k${i}`, "x".repeat(100_000));
    expect(follow(mvcc, mirror)).toBe(5);
    expect(keysIn(mirror).length).toBe(50);
    mirror.close();
  });

  it("follows flushes that it has not seen, and opens the file anew after too many of them", async () => {
    const mvcc = mustOpen();
    const mirror = mirrorOf(mvcc);
    follow(mvcc, mirror);
    for (const { flushes, messages } of [
      { flushes: 16, messages: 1 },
      { flushes: 17, messages: 2 },
    ]) {
      for (let i = 0; i < flushes; i++) {
        put(mvcc, `${flushes}-${i % 10}`, "1");
        await mvcc.flush();
      }
      expect(follow(mvcc, mirror)).toBe(messages);
      expect(mirror.range({ range: everything, countOnly: true }).count).toBe(mvcc.keyCount());
      mirror.releaseSnapshot();
    }
    mirror.close();
  });

  it("takes news that were asked for before others were taken", async () => {
    const mvcc = mustOpen();
    const mirror = mirrorOf(mvcc);
    const { state: unopened } = mirror;
    follow(mvcc, mirror);
    const { state } = mirror;
    for (let round = 0; round < 3; round++) {
      for (let i = 0; i < 700; i++) put(mvcc, `k${(i * 37) % 700}/${round}`, "1");
      put(mvcc, "last", "1");
      await mvcc.flush();
      expect(mirror.applyUpdate(Buffer.concat(mvcc.news(state)))).toBe(true);
      expect(keysIn(mirror).length).toBe(700 * (round + 1) + 1);
      expect(mirror.range({ range: everything, countOnly: true }).count).toBe(700 * (round + 1) + 1);
      mirror.releaseSnapshot();
    }
    put(mvcc, "more", "1");
    // Nothing in this answer is of use to somebody who has opened the file since.
    expect(mirror.applyUpdate(Buffer.concat(mvcc.news(unopened)))).toBe(false);
    follow(mvcc, mirror);
    expect(keysIn(mirror)).toContain("more");
    mirror.close();
  });

  it("makes nothing of news for an earlier mirror that knew more", async () => {
    const mvcc = mustOpen();
    const earlier = mirrorOf(mvcc);
    follow(mvcc, earlier);
    for (let i = 0; i < 5; i++) put(mvcc, `k${i}`, "1");
    follow(mvcc, earlier);
    const { state } = earlier;
    earlier.close();
    const mirror = mirrorOf(mvcc);
    mirror.applyUpdate(updateFor(mvcc, mirror));
    put(mvcc, "after", "1");
    expect(mirror.applyUpdate(Buffer.concat(mvcc.news(state)))).toBe(false);
    await mvcc.flush();
    put(mvcc, "last", "1");
    expect(follow(mvcc, mirror)).toBe(1);
    expect(keysIn(mirror).length).toBe(7);
    mirror.close();
  });

  it("keeps no old state of the file while it rests", async () => {
    const mvcc = mustOpen();
    put(mvcc, "a", "1");
    const mirror = mirrorOf(mvcc);
    follow(mvcc, mirror);
    keysIn(mirror);
    for (let i = 0; i < 100; i++) put(mvcc, `k${i}`, "1");
    await mvcc.checkpoint();
    expect(mvcc.durable).toEqual(mvcc.applied);
    mirror.close();
  });

  it("waits for news of what it finds in the file", async () => {
    const mvcc = mustOpen();
    const mirror = mirrorOf(mvcc);
    follow(mvcc, mirror);
    mirror.releaseSnapshot();
    const old = updateFor(mvcc, mirror);
    put(mvcc, "a", "1");
    await mvcc.flush();
    expect(mirror.applyUpdate(old)).toBe(false);
    follow(mvcc, mirror);
    expect(keysIn(mirror)).toEqual(["a"]);
    mirror.close();
  });

  it("knows of a compaction that was carried out after the news were made", async () => {
    const mvcc = mustOpen();
    const old = put(mvcc, "a", "old");
    for (let i = 0; i < 20; i++) put(mvcc, "a", `${i}`);
    await mvcc.flush();
    const mirror = mirrorOf(mvcc);
    follow(mvcc, mirror);
    const update = updateFor(mvcc, mirror);
    expect(mirror.range(asOf(old)).count).toBe(1);
    mirror.releaseSnapshot();
    await compactFully(mvcc, old + 10);
    expect(mirror.applyUpdate(update)).toBe(true);
    expect(() => mirror.range(asOf(old))).toThrow("mvcc/compacted");
    expect(mirror.range({ range: oneKey("a") }).count).toBe(1);
    mirror.close();
  });

  it("goes on in a file that takes the place of the old one", async () => {
    const source = mustOpen();
    put(source, "new", "1");
    const path = `${scratchDirectory()}/received`;
    const backup = await source.backup();
    for await (const chunk of backup.chunks(1_000_000)) writeFileSync(path, chunk, { flag: "a" });
    backup.close();
    const mvcc = mustOpen();
    put(mvcc, "old", "1");
    const mirror = mirrorOf(mvcc);
    follow(mvcc, mirror);
    expect(keysIn(mirror)).toEqual(["old"]);
    await mvcc.install(path);
    expect(follow(mvcc, mirror)).toBe(2);
    expect(keysIn(mirror)).toEqual(["new"]);
    mirror.close();
  });

  it("does not open a file that is being replaced", () => {
    const mvcc = mustOpen();
    const mirror = mirrorOf(mvcc);
    const guard = new FileGuard(mvcc.replicaLocation.guard);
    guard.hold();
    expect(mirror.applyUpdate(updateFor(mvcc, mirror))).toBe(false);
    expect(mirror.state.file).toBe(-1);
    guard.release();
    follow(mvcc, mirror);
    expect(keysIn(mirror)).toEqual([]);
    mirror.close();
  });
});

it("a mirror closes its file before it opens it anew, and cannot be read without one", async () => {
  const [mvcc, close] = [mustOpen(), vi.spyOn(ReplicaFile.prototype, "close")];
  const mirror = mirrorOf(mvcc);
  expect(() => keysIn(mirror)).toThrow("a mirror is read after it has taken news");
  const opening = updateFor(mvcc, mirror);
  for (const _ of [1, 2]) mirror.applyUpdate(opening);
  expect(close).toHaveBeenCalledOnce();
  for (const _ of [1, 2]) mirror.close();
  mirror.releaseSnapshot();
  expect([close.mock.calls.length, mirror.state]).toEqual([2, { file: -1, flushedRowId: 0, lastRowId: 0 }]);
  await mvcc.close();
});

it("a mirror estimates whether a range is larger than some bytes", async () => {
  const mvcc = mustOpen();
  for (const key of "abc") put(mvcc, key, "1");
  await mvcc.flush();
  const mirror = mirrorOf(mvcc);
  follow(mvcc, mirror);
  const recordBytes = mvcc.uncompressedBytes() / 3;
  const isLarger = (fields: Partial<RangeQuery>, records: number) =>
    mirror.isLargerThan({ range: everything, ...fields }, records * recordBytes);
  expect([
    isLarger({}, 2.9),
    isLarger({ limit: 2 }, 2),
    isLarger({ limit: 1, sort: { order: "descend", target: "key" } }, 2),
  ]).toEqual([true, true, true]);
  const small = [
    isLarger({}, 3.1),
    isLarger({ limit: 1, sort: { order: "ascend", target: "key" } }, 2),
    isLarger({ countOnly: true }, 0),
    isLarger({ range: oneKey("a") }, 0),
  ];
  expect(small).toEqual([false, false, false, false]);
  mirror.close();
  await mvcc.close();
});
