import { globSync, statSync } from "node:fs";
import type { Disk, DiskFile } from "@quorate/common";
import { systemError } from "@quorate/testkit/internal";
import { describe, expect, it } from "vitest";
import { RealDisk } from "../src/real-disk.js";
import { nextSegmentFile, Preallocator } from "../src/preallocator.js";
import { mustOpen, temporaryDirectory } from "./fixtures.js";

const mib = 1024 * 1024;
const segmentBytesMax = 16 * mib;

/** A log that has been written up to `offset`, with a new segment. */
function buildLog(): { ahead: Preallocator; allocated(file: string): number } {
  const directory = temporaryDirectory();
  const disk = new RealDisk();
  const file = disk.open(`${directory}/current`, "create");
  file.allocate(segmentBytesMax);
  const ahead = new Preallocator({ directory, segmentBytesMax, preallocates: true }, disk);
  ahead.begin(file, `${directory}/current`, 0);
  return { ahead, allocated: (name) => statSync(`${directory}/${name}`).blocks * 512 };
}

/** Prepares all that a quiet log wants. @returns how many slices that took. */
function prepareAll(ahead: Preallocator, offset: number): number {
  let slices = 0;
  while (ahead.prepareSlice(offset)) slices += 1;
  return slices;
}

describe("Preallocator", () => {
  it("prepares a little of a log that nobody writes to, not the whole segment", () => {
    const { ahead, allocated } = buildLog();
    expect(prepareAll(ahead, 0)).toBe(16);
    expect(allocated("current")).toBe(4 * mib);
    expect(ahead.isBehind(0)).toBe(false);
    expect(ahead.isBehind(3 * mib + 1)).toBe(true);
  });

  it("has space in the next segment before this one ends", () => {
    const { ahead, allocated } = buildLog();
    for (let offset = 0; offset < segmentBytesMax; offset += mib / 8) {
      if (ahead.isBehind(offset)) ahead.prepareSlice(offset);
    }
    expect(allocated("current")).toBe(segmentBytesMax);
    expect(allocated(nextSegmentFile)).toBeGreaterThan(4 * mib);
  });

  it("writes no zeros while batches are longer than what it writes at a time", () => {
    const { ahead, allocated } = buildLog();
    ahead.recordBatch(mib);
    expect(ahead.isBehind(mib)).toBe(false);
    expect(prepareAll(ahead, mib)).toBe(0);
    expect(allocated("current")).toBe(0);
    ahead.recordBatch(88); // says only how far the log is committed
    expect(prepareAll(ahead, mib)).toBe(0);
    ahead.recordBatch(4096);
    expect(ahead.isBehind(mib)).toBe(true);
    expect(prepareAll(ahead, mib)).toBe(16);
  });
});

/** A disk that only notes the calls that it gets. */
function buildRecorded(bytesMax = segmentBytesMax, preallocates = true) {
  const calls: string[] = [];
  const failures: Record<string, string> = {};
  const note = (kind: string, text: string): Error | undefined => {
    calls.push(`${kind} ${text}`);
    const error = failures[kind] === undefined ? undefined : systemError(failures[kind], text);
    if (error !== undefined && kind !== "sync") throw error;
    return error;
  };
  const open = (path: string, mode: string) => {
    note(mode === "write" ? "open" : mode, path);
    const file: Partial<DiskFile> = {
      write: (position, [chunk]) => note("write", `${path} ${position}+${chunk?.length}`),
      allocate: (length) => note("allocate", `${path} ${length}`),
      sync: (done) => done(note("sync", path)),
      close: () => note("close", path),
    };
    return file as DiskFile;
  };
  const disk: Partial<Disk> = { open, exists: () => "stale" in failures, remove: (path) => note("remove", path) };
  const ahead = new Preallocator({ directory: "", segmentBytesMax: bytesMax, preallocates }, disk as Disk);
  const begin = (spaceUpTo: number) => ahead.begin({} as DiskFile, "a", spaceUpTo);
  begin(0);
  return { ahead, begin, failures, taken: () => calls.splice(0) };
}

describe("the calls of Preallocator", () => {
  it("fill a short segment page by page behind the batches, and then the next one", () => {
    const { ahead, taken } = buildRecorded(10_000);
    expect(prepareAll(ahead, 5000)).toBe(1);
    expect(taken()).toEqual(["open a", "write a 5000+4096", "write a 9096+904", "sync a"]);
    expect([ahead.filledUpTo, ahead.isBehind(5000), ahead.isBehind(5001)]).toEqual([10_000, false, true]);
    expect(prepareAll(ahead, 5001)).toBe(1);
    expect(taken()).toEqual([
      "create /next.tmp",
      "allocate /next.tmp 10000",
      "write /next.tmp 0+4096",
      "write /next.tmp 4096+4096",
      "write /next.tmp 8192+1808",
      "sync /next.tmp",
    ]);
    expect([ahead.isBehind(20_000), ahead.hasWork(20_000)]).toEqual([false, false]);
    const { path, file } = ahead.takeNext();
    ahead.begin(file, "b", 100);
    expect([path, ahead.filledUpTo, taken()]).toEqual(["/next.tmp", 10_000, ["close a"]]);
    expect(ahead.isBehind(5001)).toBe(true);
    ahead.close();
    expect(taken()).toEqual([]);
  });

  it.each([
    [600, 12_000, "write a 0+4096", 64],
    [8192, 8192, "write a 0+4096", 64],
    [12_000, 600, "write a 0+16384", 16],
  ])("after many batches of %i bytes and one of %i begin with %s", (usualBytes, lastBytes, first, count) => {
    const { ahead, taken } = buildRecorded();
    for (let batch = 0; batch < 100; batch++) ahead.recordBatch(usualBytes);
    ahead.recordBatch(lastBytes);
    ahead.prepareSlice(0);
    const writes = taken().filter((call) => call.startsWith("write"));
    expect([writes[0], writes.length]).toEqual([first, count]);
  });

  it("keep 1 MiB ahead of a busy log and 4 MiB ahead of a quiet one", () => {
    const { ahead, begin } = buildRecorded();
    begin(4 * mib);
    expect([ahead.hasWork(0), ahead.hasWork(1), ahead.isBehind(3 * mib)]).toEqual([false, true, false]);
    begin(segmentBytesMax);
    expect([prepareAll(ahead, 8 * mib), prepareAll(ahead, 9 * mib)]).toEqual([0, 24]);
    expect([ahead.isBehind(11 * mib), ahead.isBehind(11 * mib + 1)]).toEqual([false, true]);
  });

  it("stop while batches are long on average, and without `preallocates`", () => {
    const { ahead } = buildRecorded();
    const after = (batchBytes: number): boolean => {
      ahead.recordBatch(batchBytes);
      return ahead.hasWork(0);
    };
    expect([mib / 4, mib / 4, 95, 96, 96].map(after)).toEqual([true, false, false, false, false]);
    expect(Array.from({ length: 9 }, () => after(96)).indexOf(true)).toBe(8);
    const never = buildRecorded(segmentBytesMax, false).ahead;
    expect([never.isBehind(0), never.hasWork(0)]).toEqual([false, false]);
  });

  it.each(["resume", "takeNext"] as const)("stop on a full disk until %s", (method) => {
    const { ahead, failures } = buildRecorded();
    failures.write = "ENOSPC";
    expect([ahead.prepareSlice(0), ahead.hasWork(0), ahead.isBehind(0)]).toEqual([false, false, false]);
    ahead[method]();
    expect(ahead.hasWork(0)).toBe(true);
  });

  it("pass on a failed sync, and close both files at the end", () => {
    const { ahead, failures, taken } = buildRecorded();
    failures.sync = "EIO";
    expect(() => ahead.prepareSlice(0)).toThrow("EIO");
    ahead.takeNext();
    taken();
    ahead.close();
    expect([ahead.filledUpTo, taken()]).toEqual([0, ["close a", "close /next.tmp"]]);
  });

  it("replace a leftover next segment, and close one that cannot be allocated", () => {
    const { ahead, failures, taken } = buildRecorded(100);
    Object.assign(failures, { stale: "", allocate: "EIO" });
    expect(() => ahead.takeNext()).toThrow("EIO");
    expect(taken()).toEqual(["remove /next.tmp", "create /next.tmp", "allocate /next.tmp 100", "close /next.tmp"]);
  });
});

it("a log with a thread has space for its first batches when it opens", async () => {
  const directory = temporaryDirectory();
  const { wal } = await mustOpen({ directory, thread: true, segmentBytesMax });
  const [allocated] = globSync(`${directory}/*.wal`).map((path) => statSync(path).blocks * 512);
  await wal.close();
  expect(allocated).toBeGreaterThanOrEqual(mib / 4);
});
