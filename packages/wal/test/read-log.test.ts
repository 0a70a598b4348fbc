import { silentLogger } from "@quorate/common";
import { systemError } from "@quorate/testkit/internal";
import { describe, expect, it, vi } from "vitest";
import { putUint32 } from "../src/format.js";
import { checkSegments } from "../src/index.js";
import { readLog, readMetadata } from "../src/read-log.js";
import { scanEntries } from "../src/entry-scanner.js";
import { sealRecords } from "../src/write-position.js";
import { bytes, shown, text, writtenWith } from "./fixtures.js";
import { directory, entry, type HandRecord, metadata, reset, snapshot, WatchedDisk } from "./watched-disk.js";

/** The batch with the metadata ends here, and a batch with one short entry takes 72 bytes. */
const second = 144;

function read(disk: WatchedDisk, options: { isWhole?: boolean; includesCovered?: boolean } = {}) {
  try {
    return readLog({ directory, ...options }, { disk, logger: silentLogger });
  } finally {
    expect(disk.openFiles.size).toBe(0);
  }
}

function check(disk: WatchedDisk, afterBatch = (): void => {}): { sizes: number[]; isWhole: boolean } {
  const batches = checkSegments(directory, { disk });
  const sizes: number[] = [];
  for (let step = batches.next(); ; step = batches.next()) {
    if (step.done) {
      expect(disk.openFiles.size).toBe(0);
      return { sizes, isWhole: step.value };
    }
    sizes.push(step.value);
    afterBatch();
  }
}

const indexes = (reading: ReturnType<typeof read>) => reading?.entries.map(({ index }) => index);
const corrupt = (file: string, offset: number, reason: string) =>
  expect.objectContaining({ fault: { code: "wal/corrupt", file, offset, reason } });
const flip = (at: number) => (contents: Uint8Array) => contents.with(at, (contents[at] as number) ^ 1);

describe("readLog", () => {
  it.each<[reason: string, offset: number, batches: HandRecord[][]]>([
    ["the segment has no metadata", 64, [[entry(1)]]],
    ["the segment's first batch is missing or damaged", 64, []],
    ["a record has the unknown type 9", second, [[metadata()], [[9, 0, ""]]]],
    ["a record has the unknown type 2", second, [[metadata()], [metadata()]]],
    ["entry 2 follows entry 0", second, [[metadata()], [entry(2)]]],
    ["entry 0 follows entry 1", second, [[metadata()], [entry(1), entry(0)]]],
  ])("refuses intact batches if %s", (reason, offset, batches) => {
    const disk = new WatchedDisk();
    const file = disk.addSegment(0, ...batches);
    expect(() => read(disk)).toThrow(corrupt(file, offset, reason));
  });

  const resealed = (at: number, value: number) => (contents: Uint8Array) => {
    const batch = contents.subarray(second, second + 72);
    putUint32(batch, at, value);
    sealRecords(batch.subarray(0, 48), 48, new DataView(batch.buffer, batch.byteOffset).getUint32(32, true));
    return contents;
  };
  it.each<[reason: string, offset: number, change: (contents: Uint8Array) => Uint8Array]>([
    ["the segment's header is damaged", 0, flip(20)],
    ["the segment has another segment's name", 0, (contents) => writtenWith(contents, 16, 1)],
    ["the batch ends before its front does", second, (contents) => contents.slice(0, second + 47)],
    ["a batch goes past the end of its file", second, (contents) => contents.slice(0, second + 48)],
    ["a batch's front is damaged", second, flip(second + 12)],
    ["a batch does not go on from the one before it", second, resealed(32, 5)],
    ["a record goes past the end of its batch", second + 48, resealed(28, 56)],
    ["a record goes past the end of its batch", second + 48, flip(second + 53)],
    ["a record's checksum does not match", second + 48, flip(second + 68)],
    ["the segment is not what the one after it goes on from", second, (contents) => contents.slice(0, second)],
  ])("says of an earlier segment that %s (%#)", (reason, offset, change) => {
    const disk = new WatchedDisk();
    const file = disk.addSegment(0, [metadata()], [entry(1)]);
    disk.addSegment(2, [metadata()], [entry(2)]);
    disk.change(file, change);
    expect(() => read(disk)).toThrow(corrupt(file, offset, reason));
  });

  it("refuses a segment that continues another one of the same length", () => {
    const [disk, other] = [new WatchedDisk(), new WatchedDisk()];
    const file = disk.addSegment(0, [metadata()], [entry(1, "a")]);
    disk.addSegment(2, [metadata()]);
    disk.setContents(file, other.contents(other.addSegment(0, [metadata()], [entry(1, "b")])));
    expect(() => read(disk)).toThrow("the segment is not what the one after it goes on from");
  });

  it("refuses a segment with other metadata", () => {
    const disk = new WatchedDisk();
    disk.addSegment(0, [metadata()], [entry(1)]);
    const file = disk.addSegment(2, [metadata("other")]);
    expect(() => read(disk)).toThrow(corrupt(file, 64, "the segment belongs to another log"));
  });

  it("finds no log in a missing or empty directory, and warns only of files that are not the log's own", () => {
    const [disk, warn] = [new WatchedDisk(), vi.fn()];
    for (const name of ["next.tmp", "owner.lock", "notes"]) disk.put(`${directory}/${name}`, bytes(""));
    const ports = { disk, logger: { ...silentLogger, warn } };
    expect([readLog({ directory: "/none" }, ports), readLog({ directory }, ports)]).toEqual([undefined, undefined]);
    expect(warn.mock.calls).toEqual([["ignored file in WAL directory", { path: "notes" }]]);
  });

  it("reads only the header of a segment that the snapshot covers entirely", () => {
    const build = (covered: number): WatchedDisk => {
      const disk = new WatchedDisk();
      disk.change(disk.addSegment(0, [metadata()], [entry(1), entry(2)]), flip(second + 68));
      disk.addSegment(3, [metadata()], [entry(3), snapshot(covered)]);
      return disk;
    };
    expect(indexes(read(build(2)))).toEqual([3]);
    expect(() => read(build(1))).toThrow("wal/corrupt");
    expect(() => read(build(2), { isWhole: true })).toThrow("wal/corrupt");
  });

  it("returns covered entries on request, and says whether they begin with the first", () => {
    const disk = new WatchedDisk();
    const first = disk.addSegment(0, [metadata()], [entry(1)]);
    disk.addSegment(2, [metadata()], [entry(2), entry(3), entry(4), snapshot(3)]);
    const all = () =>
      [{}, { isWhole: true }, { includesCovered: true }].map((options) => {
        const reading = read(disk, options);
        return `${indexes(reading)} ${reading?.isWhole}`;
      });
    expect(all()).toEqual(["4 false", "1,2,3,4 true", "1,2,3,4 true"]);
    disk.remove(first);
    expect(all()).toEqual(["4 false", "4 false", "2,3,4 false"]);
  });

  it.each<[records: HandRecord[], kept: number[], lastIndex: number]>([
    [[entry(1), entry(2), snapshot(2)], [1, 2], 2],
    [[entry(1), entry(2), snapshot(3), entry(4)], [4], 4],
    [[entry(1), entry(2), reset(1)], [], 1],
    [[entry(1), entry(2), entry(2)], [1, 2], 2],
    [[entry(1), entry(2), entry(1)], [1], 1],
  ])("keeps the entries that no later record has replaced (%#)", (records, kept, lastIndex) => {
    const disk = new WatchedDisk();
    disk.addSegment(0, [metadata()], records);
    const reading = read(disk, { includesCovered: true });
    expect([indexes(reading), reading?.tail.lastIndex]).toEqual([kept, lastIndex]);
  });

  it("describes a torn batch, and where the log is known to be synced", () => {
    const disk = new WatchedDisk();
    const file = disk.addSegment(0, [metadata()], [entry(1)], [entry(2)]);
    disk.change(file, (contents) => new Uint8Array(Buffer.concat([contents.subarray(0, -3)], 600_000)));
    expect(read(disk)).toMatchObject({
      torn: { file, offset: second + 72, bytes: 69, reason: "a record's checksum does not match" },
      synced: { offset: second },
      tail: { offset: second + 72, batchNumber: 1, lastIndex: 1 },
    });
  });

  it("keeps no view of the file's bytes in the metadata, the state or the snapshot", () => {
    const disk = new WatchedDisk();
    disk.addSegment(0, [metadata()], [[4, 0, "state"], snapshot(1)]);
    const tail = read(disk)?.tail;
    const kept = [tail?.metadata, tail?.state, tail?.snapshot?.data, readMetadata(directory, disk)];
    expect(kept.map((data) => data?.buffer.byteLength)).toEqual([8, 5, 1, 8]);
  });
});

describe("readMetadata", () => {
  it("takes the first segment that has intact metadata", () => {
    const disk = new WatchedDisk();
    expect([readMetadata("/none", disk), readMetadata(directory, disk)]).toEqual([undefined, undefined]);
    const stray = new WatchedDisk();
    disk.put(`${directory}/0.tmp`, stray.contents(stray.addSegment(0, [metadata("stray")])));
    disk.change(disk.addSegment(0, [metadata("bad header")]), flip(20));
    disk.change(disk.addSegment(1, [metadata("bad batch")]), flip(70));
    disk.addSegment(1, [entry(1)]);
    disk.addSegment(2, [metadata("good")]);
    expect([text(readMetadata(directory, disk)), disk.openFiles.size]).toEqual(["good", 0]);
  });

  it("passes on an error of the disk", () => {
    const disk = new WatchedDisk();
    disk.makeDirectory(`${directory}/0000000000000000-0000000000000000.wal`);
    expect(() => readMetadata(directory, disk)).toThrow("EISDIR");
  });
});

describe("scanEntries", () => {
  function build() {
    const disk = new WatchedDisk();
    disk.put(`${directory}/owner.lock`, bytes(""));
    const first = disk.addSegment(0, [metadata()], [entry(1)], [entry(2)]);
    const last = disk.addSegment(3, [metadata()], [entry(3), reset(7), entry(8), snapshot(8)]);
    const scan = (options: Omit<Parameters<typeof scanEntries>[0], "directory">) => [
      ...scanEntries({ directory, ...options }, { disk }),
    ];
    const places = (options: Parameters<typeof scan>[0]) =>
      scan(options).map(({ position }) => `${position.sequence}:${position.offset}`);
    return { disk, first, last, scan, places };
  }

  it("yields each batch with its size, and without the entries before a reset", () => {
    const { disk, scan } = build();
    expect(
      scan({ from: 1, chunkBytes: 16 }).map((batch) => [batch.bytes, batch.isReset, shown(batch.entries)]),
    ).toEqual([
      [80, false, []],
      [72, false, ["1=e"]],
      [72, false, ["2=e"]],
      [80, false, []],
      [144, true, ["8=e"]],
    ]);
    expect(disk.openFiles.size).toBe(0);
  });

  it("begins in the segment of the entry, at the given place only if that is in the segment", () => {
    const { scan, places } = build();
    const position = scan({ from: 1 })[2]?.position;
    expect(places({ from: 2, position })).toEqual(["0:216", "1:64", "1:144"]);
    expect(places({ from: 3, position })).toEqual(["1:64", "1:144"]);
  });

  it("ends at an incomplete batch, and yields nothing from a deleted segment", () => {
    const { disk, first, places } = build();
    disk.change(first, (contents) => contents.slice(0, -1));
    expect(places({ from: 1 })).toEqual(["0:64", "0:144"]);
    disk.remove(first);
    expect(places({ from: 2 })).toEqual([]);
  });
});

describe("checkSegments", () => {
  it("yields the size of each batch, and says whether the log has every entry since the first", () => {
    const disk = new WatchedDisk();
    expect(check(disk)).toEqual({ sizes: [], isWhole: false });
    disk.addSegment(0, [metadata()], [entry(1), snapshot(1)]);
    expect(check(disk)).toEqual({ sizes: [80, 96], isWhole: true });
    disk.addSegment(2, [metadata()], [entry(2), reset(5)]);
    expect(check(disk)).toEqual({ sizes: [80, 96, 80, 96], isWhole: false });
  });

  it("skips a segment that is deleted during the check", () => {
    const disk = new WatchedDisk();
    const [, middle = ""] = [1, 2, 3].map((index) => disk.addSegment(index, [metadata(), entry(index)]));
    const remove = (): void => void (disk.exists(middle) && disk.remove(middle));
    expect(check(disk, remove)).toEqual({ sizes: [104, 104], isWhole: false });
  });

  it("tolerates an incomplete batch only at the end of the last segment", () => {
    const disk = new WatchedDisk();
    const file = disk.addSegment(0, [metadata()], [entry(1)]);
    disk.change(file, flip(second + 68));
    expect(check(disk)).toEqual({ sizes: [80], isWhole: true });
    disk.addSegment(2, [metadata()]);
    expect(() => check(disk)).toThrow(corrupt(file, second + 48, "a record's checksum does not match"));
    expect(disk.openFiles.size).toBe(0);
  });

  it.each(["completed", "deleted"])("tolerates a batch that is %s after it was read", (event) => {
    const disk = new WatchedDisk();
    const file = disk.addSegment(0, [metadata()], [entry(1)], [entry(2)]);
    disk.change(file, flip(second + 68));
    const write = (): void => (event === "deleted" ? disk.remove(file) : disk.change(file, flip(second + 68)));
    expect(check(disk, write).sizes).toEqual([80]);
  });

  it("names the file and the operation of a bad sector", () => {
    const disk = new WatchedDisk();
    const file = disk.addSegment(0, [metadata()]);
    const cause = systemError("EIO", file);
    disk.open = () => {
      throw cause;
    };
    const fault = { code: "wal/io", file, operation: "read", reason: cause.message };
    expect(() => check(disk)).toThrow(expect.objectContaining({ fault, cause }));
  });
});
