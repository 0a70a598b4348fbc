import { statSync } from "node:fs";
import type { LeaseId } from "@quorate/common";
import Database from "better-sqlite3";
import { afterEach, describe, expect, it } from "vitest";
import type { DataFormat } from "../src/index.js";
import { bytesBeside, contentOf, type Entry, entriesOf, fragment, putAll, removeAll } from "./support/fragment.js";
import { buildPorts, bytes, mustOpen, removeScratch, scratchDirectory } from "./support/open.js";
import { compact, compactFully } from "./support/write.js";

afterEach(removeScratch);

const shapes: Readonly<Record<string, () => Entry[]>> = {
  "tiny values": () => entriesOf(9000, (data) => ({ value: data.bytes(8) })),
  "values of 400 bytes": () => entriesOf(3000, () => ({})),
  "values of just over half a page": () => entriesOf(600, (data) => ({ value: data.bytes(2100) })),
  "a few of those among small ones": () => entriesOf(4000, (data, n) => ({ value: data.bytes(n % 20 ? 60 : 2100) })),
  "values of several pages": () => entriesOf(90, (data) => ({ value: data.bytes(data.int(5000, 60_000)) })),
  "long keys with leases": () =>
    entriesOf(1500, (data) => ({ key: data.bytes(data.int(200, 1500)), lease: BigInt(data.int(1, 9)) as LeaseId })),
  "realistic values": () => entriesOf(900, (data) => ({ value: data.value({ bytesMax: 20_000 }) })),
};

function open(format: DataFormat = 2, ports = buildPorts()) {
  const path = `${scratchDirectory()}/db`;
  return { path, store: mustOpen({ path, format, compactionSleepMs: 0 }, ports) };
}

describe.each([1, 2] as const)("a defragmentation in format %i", (format) => {
  const chosen = format === 1 && process.env.QUORATE_TESTS === "quick" ? ["realistic values"] : Object.keys(shapes);
  it.each(chosen)("leaves the size of a fresh load, as predicted: %s", async (shape) => {
    const { path, store } = open(format);
    const { kept } = await fragment(store, (shapes[shape] as () => Entry[])());
    await compactFully(store, store.revision);
    const predicted = store.size().inUseBytes;
    await store.defragment();
    const { store: fresh } = open(format);
    putAll(fresh, kept);
    await fresh.flush();
    const { size } = statSync(path);
    expect(store.size()).toEqual({ totalBytes: size, inUseBytes: size });
    expect(size / fresh.size().totalBytes).toBeLessThan(1.15);
    expect(Math.abs(predicted / size - 1)).toBeLessThan(0.05);
    expect(store.format).toBe(format);
    await Promise.all([store.close(), fresh.close()]);
  });

  it("waits for the compaction before it, and leaves no compacted value in any file", async () => {
    const { path, store } = open(format);
    const secret = (n: number, length: number) => Buffer.from(`secret-${n}.`.repeat(length));
    await fragment(
      store,
      entriesOf(300, (data, n) => (n % 3 === 0 ? { value: Buffer.concat([secret(n, 3), data.bytes(n * 40)]) } : {})),
    );
    expect(bytesBeside(path).includes("secret-")).toBe(true);
    compact(store, store.revision);
    await store.defragment();
    expect(bytesBeside(path).includes("secret-")).toBe(false);
    await store.close();
  });
});

describe("the size in use", () => {
  it("covers the gaps that writes have left, after a compaction that removes nothing", async () => {
    const { store } = open();
    const descending = entriesOf(2000, (_, n) => ({ key: bytes(`${9999 - n}`.padStart(200, "/")), value: bytes("") }));
    for (let at = 0; at < descending.length; at += 10) {
      putAll(store, descending.slice(at, at + 10));
      await store.flush();
    }
    await compactFully(store, store.revision);
    const before = store.size();
    await store.defragment();
    expect(before.totalBytes / store.size().totalBytes).toBeGreaterThan(1.2);
    expect(before.inUseBytes / store.size().totalBytes).toBeCloseTo(1, 1);
    await store.close();
  });

  it("is known after a restart, is measured in a file that lacks it, and is not inherited by a copy", async () => {
    const { path, store } = open();
    await fragment(
      store,
      entriesOf(3000, () => ({})),
    );
    await compactFully(store, store.revision);
    const { totalBytes, inUseBytes } = store.size();
    expect(inUseBytes).toBeLessThan(totalBytes * 0.8);
    await store.close();
    const restarted = mustOpen({ path });
    expect(restarted.size().inUseBytes).toBe(inUseBytes);
    await restarted.close();

    new Database(path).exec("DROP TABLE slack").close();
    const upgraded = mustOpen({ path });
    await upgraded.whenCompacted();
    expect(upgraded.size().inUseBytes / inUseBytes).toBeCloseTo(1, 1);

    const backup = await upgraded.backup();
    const copy = mustOpen({ path: backup.path as string });
    expect(copy.size().inUseBytes / inUseBytes).toBeCloseTo(1, 1);
    await Promise.all([copy.close(), upgraded.close()]);
  });
});

describe("a compaction that frees half of a large file", () => {
  it("is followed by a full defragmentation", async () => {
    const { path, store } = open();
    const large = entriesOf(70, (data) => ({ value: Buffer.concat([bytes("secret-"), data.bytes(100_000)]) }));
    putAll(store, large);
    removeAll(store, large);
    await fragment(
      store,
      entriesOf(900, () => ({})),
    );
    await compactFully(store, store.revision);
    expect(store.size()).toEqual({ totalBytes: statSync(path).size, inUseBytes: statSync(path).size });
    expect(bytesBeside(path).includes("secret-")).toBe(false);
    await store.close();
  });
});

describe("a defragmentation without space for a second file", () => {
  /** A store on a disk that has so much free space once the data has been loaded and compacted. */
  async function nearlyFull(
    freeBytes: number,
    entries: readonly Entry[],
    removed: readonly Entry[] = [],
    { isCompacted } = { isCompacted: true },
  ) {
    const disk = { bytes: Number.POSITIVE_INFINITY, freeMin: Number.POSITIVE_INFINITY };
    const used = (): number => {
      const files = ["", "-wal", ".backup-0.quorate-tmp"].map((end) => statSync(path + end, { throwIfNoEntry: false }));
      return files.reduce((sum, file) => sum + (file?.size ?? 0), 0);
    };
    const scheduleWrite = (run: () => void): void => {
      disk.freeMin = Math.min(disk.freeMin, disk.bytes - used());
      run();
    };
    const { path, store } = open(2, buildPorts({ freeBytes: () => disk.bytes - used(), scheduleWrite }));
    putAll(store, removed);
    removeAll(store, removed);
    await fragment(store, entries);
    if (isCompacted) await compactFully(store, store.revision);
    await store.close();
    const reopened = mustOpen(
      { path, compactionSleepMs: 0 },
      buildPorts({ freeBytes: () => disk.bytes - used(), scheduleWrite }),
    );
    disk.bytes = used() + freeBytes;
    return { path, store: reopened, disk };
  }

  it("packs the rows in place, and says what it could not do", async () => {
    const { path, store, disk } = await nearlyFull(
      2_000_000,
      entriesOf(9000, () => ({})),
    );
    const [before, content] = [store.size(), await contentOf(store)];
    await expect(store.defragment()).rejects.toMatchObject({
      fault: {
        code: "mvcc/no-space",
        reason: expect.stringMatching(
          /freed [\d.]+ [kM]B, but needs \d+ MB of free disk space to free .* more and to erase/,
        ),
      },
    });
    expect(statSync(path).size).toBeLessThan(before.totalBytes * 0.85);
    expect(store.size().inUseBytes / before.inUseBytes).toBeCloseTo(1, 1);
    expect(disk.freeMin).toBeGreaterThan(0);
    expect(await contentOf(store)).toEqual(content);
    await store.close();
  });

  it("follows a compaction whose usual slices would not fit", async () => {
    const entries = entriesOf(3000, (data) => ({ value: data.bytes(900) }));
    const { path, store, disk } = await nearlyFull(1_000_000, entries, [], { isCompacted: false });
    const before = statSync(path).size;
    compact(store, store.revision);
    await expect(store.defragment()).rejects.toMatchObject({ fault: { code: "mvcc/no-space", isIncomplete: true } });
    expect(disk.freeMin).toBeGreaterThan(0);
    expect(statSync(path).size).toBeLessThan(before * 0.8);
    await store.close();
  });

  it("goes on to a full rewrite once it has freed enough", async () => {
    const large = entriesOf(30, (data) => ({ value: Buffer.concat([bytes("secret-"), data.bytes(100_000)]) }));
    const { path, store, disk } = await nearlyFull(
      900_000,
      entriesOf(900, () => ({})),
      large,
    );
    await store.defragment();
    expect(disk.freeMin).toBeGreaterThan(0);
    expect(statSync(path).size).toBeLessThan(400_000);
    expect(bytesBeside(path).includes("secret-")).toBe(false);
    await store.close();
  });
});
