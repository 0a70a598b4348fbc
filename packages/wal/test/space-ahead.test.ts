import { globSync, statSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { RealDisk } from "../src/index.js";
import { nextSegmentFile, SpaceAhead } from "../src/space-ahead.js";
import { mustOpen, temporaryDirectory } from "./fixtures.js";

const mib = 1024 * 1024;
const segmentBytesMax = 16 * mib;

/** A log that has been written up to `offset`, with a new segment. */
function buildLog(): { ahead: SpaceAhead; allocated(file: string): number } {
  const directory = temporaryDirectory();
  const disk = new RealDisk();
  const file = disk.open(`${directory}/current`, "create");
  file.allocate(segmentBytesMax);
  const ahead = new SpaceAhead({ directory, segmentBytesMax, fillAhead: true }, disk);
  ahead.begin(file, `${directory}/current`, 0);
  return { ahead, allocated: (name) => statSync(`${directory}/${name}`).blocks * 512 };
}

/** Prepares all that a quiet log wants. @returns how many slices that took. */
function prepareAll(ahead: SpaceAhead, offset: number): number {
  let slices = 0;
  while (ahead.prepareSlice(offset)) slices += 1;
  return slices;
}

describe("SpaceAhead", () => {
  it("prepares a little of a log that nobody writes to, not the whole segment", () => {
    const { ahead, allocated } = buildLog();
    expect(prepareAll(ahead, 0)).toBe(16);
    expect(allocated("current")).toBe(4 * mib);
    expect(ahead.isShort(0)).toBe(false);
    expect(ahead.isShort(3 * mib + 1)).toBe(true);
  });

  it("has space in the next segment before this one ends", () => {
    const { ahead, allocated } = buildLog();
    for (let offset = 0; offset < segmentBytesMax; offset += mib / 8) {
      if (ahead.isShort(offset)) ahead.prepareSlice(offset);
    }
    expect(allocated("current")).toBe(segmentBytesMax);
    expect(allocated(nextSegmentFile)).toBeGreaterThan(4 * mib);
  });

  it("writes no zeros while batches are longer than what it writes at a time", () => {
    const { ahead, allocated } = buildLog();
    ahead.wrote(mib);
    expect(ahead.isShort(mib)).toBe(false);
    expect(prepareAll(ahead, mib)).toBe(0);
    expect(allocated("current")).toBe(0);
    ahead.wrote(88); // says only how far the log is committed
    expect(prepareAll(ahead, mib)).toBe(0);
    ahead.wrote(4096);
    expect(ahead.isShort(mib)).toBe(true);
    expect(prepareAll(ahead, mib)).toBe(16);
  });
});

it("a log with a thread has space for its first batches when it opens", async () => {
  const directory = temporaryDirectory();
  const { wal } = await mustOpen({ directory, thread: true, segmentBytesMax });
  const [allocated] = globSync(`${directory}/*.wal`).map((path) => statSync(path).blocks * 512);
  await wal.close();
  expect(allocated).toBeGreaterThanOrEqual(mib / 4);
});
