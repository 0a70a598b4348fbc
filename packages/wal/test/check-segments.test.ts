import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import type { LogIndex } from "@quorate/common";
import { describe, expect, it, vi } from "vitest";
import { segmentHeaderBytes } from "../src/format.js";
import { VerifiedRecords } from "../src/verified-records.js";
import { checkSegments } from "../src/index.js";
import { RealDisk } from "../src/real-disk.js";
import { SegmentReader } from "../src/segment-reader.js";
import {
  append,
  buildEntry,
  mustOpen,
  saveSnapshot,
  shown,
  temporaryDirectory,
  text,
  writtenWith,
} from "./fixtures.js";

const segmentsOf = (directory: string): string[] => readdirSync(directory).filter((name) => name.endsWith(".wal"));

function check(directory: string): boolean {
  const batches = checkSegments(directory, { disk: new RealDisk() });
  for (;;) {
    const step = batches.next();
    if (step.done === true) return step.value;
  }
}

describe.each([true, false])("a corrupt log in use, with thread: %s", (thread) => {
  it.each([3, 28])("is found corrupt at entry %i, and outgrows that segment", async (corrupt) => {
    const directory = `${temporaryDirectory()}/wal`;
    const { wal } = await mustOpen({ directory, thread, segmentBytesMax: 2048 });
    for (let index = 1; index <= 30; index++) await append(wal, [buildEntry(index, `entry ${index}.`)], "state");
    expect([check(directory), segmentsOf(directory).length > 1]).toEqual([true, true]);
    for (const path of segmentsOf(directory).map((name) => `${directory}/${name}`)) {
      const altered = readFileSync(path, "latin1").replace(`entry ${corrupt}.`, `Entry ${corrupt}.`);
      writeFileSync(path, altered, { encoding: "latin1", flag: "r+" });
    }
    expect(() => check(directory)).toThrow("wal/corrupt");

    wal.retireSegments();
    await saveSnapshot(wal, 30, "mark");
    await append(wal, [buildEntry(31)]);
    wal.release(30 as LogIndex);
    await vi.waitFor(() => expect(segmentsOf(directory)).toHaveLength(1), { timeout: 30_000 });
    expect(check(directory)).toBe(false);
    await wal.close();
    const again = await mustOpen({ directory });
    expect([text(again.recovered.state), shown(again.recovered.entries)]).toEqual(["state", ["31=entry 31"]]);
    await again.wal.close();
  });
});

describe("a segment", () => {
  async function writeLog(): Promise<{ directory: string; file: string }> {
    const directory = `${temporaryDirectory()}/wal`;
    const { wal } = await mustOpen({ directory, thread: false });
    await append(wal, [buildEntry(1)], "state");
    await wal.close();
    return { directory, file: `${directory}/${segmentsOf(directory)[0]}` };
  }

  it("is corrupt, not foreign or newer, whichever bit of its magic or version has flipped", async () => {
    const { directory, file } = await writeLog();
    const front = readFileSync(file).subarray(0, 12);
    for (let bit = 0; bit < 96; bit++) {
      const altered = front.map((byte, at) => (at === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte));
      writeFileSync(file, altered, { flag: "r+" });
      expect(() => check(directory)).toThrow("wal/corrupt");
    }
  });

  it.each([
    ["end", 32],
    ["checksum", 40],
  ])("is corrupt if the next one expects another %s of it", async (_, at) => {
    const { directory, file } = await writeLog();
    const { wal } = await mustOpen({ directory });
    wal.retireSegments();
    await wal.close();
    const next = `${directory}/${segmentsOf(directory)[1]}`;
    const content = readFileSync(next);
    writeFileSync(next, writtenWith(content, at, content.readUInt8(at) ^ 8));
    const fault = { code: "wal/corrupt", file, reason: "the next segment does not continue this one" };
    expect(() => check(directory)).toThrow(expect.objectContaining({ fault: expect.objectContaining(fault) }));
  });

  it("does not yield an intact batch from another offset than it was written to", async () => {
    const { file } = await writeLog();
    const content = readFileSync(file);
    writeFileSync(file, content.copyWithin(segmentHeaderBytes + 8, segmentHeaderBytes));
    const reader = new SegmentReader(new RealDisk(), file);
    const batch = reader.readBatch(segmentHeaderBytes + 8, reader.firstChecksum, new VerifiedRecords());
    reader.close();
    expect(batch).toMatchObject({ kind: "broken", reason: "a batch lies in another place than it was written to" });
  });

  it.each([1, 2])("is named when its read number %i meets a bad sector, but not for other errors", async (number) => {
    const { directory, file } = await writeLog();
    const failureWith = (code: string): unknown => {
      const disk = new RealDisk();
      const opened = disk.open(file, "read");
      const read = opened.read.bind(opened);
      let reads = 0;
      disk.open = () => opened;
      opened.read = (...words) => {
        if (++reads === number) throw Object.assign(new Error(code), { code });
        return read(...words);
      };
      try {
        return [...checkSegments(directory, { disk })];
      } catch (error) {
        return error;
      }
    };
    expect(failureWith("EIO")).toMatchObject({ fault: { code: "wal/io", file } });
    expect(failureWith("ENOMEM")).toMatchObject({ code: "ENOMEM" });
  });
});
