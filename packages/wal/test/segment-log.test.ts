import { type LogIndex, silentLogger } from "@quorate/common";
import { describe, expect, it, vi } from "vitest";
import { BatchBuffer } from "../src/batch-buffer.js";
import { parseSegmentName } from "../src/format.js";
import type { WalOptions } from "../src/index.js";
import { type LogReadResult, readLog } from "../src/read-log.js";
import { rewriteTail } from "../src/rewrite-tail.js";
import { SegmentLog, type SegmentLogPorts } from "../src/segment-log.js";
import { buildEntry, bytes, mustOpen } from "./fixtures.js";
import { directory, entry, metadata, snapshot, WatchedDisk } from "./watched-disk.js";

const sequences = (disk: WatchedDisk) => disk.list(directory).flatMap((name) => parseSegmentName(name)?.sequence ?? []);
const mustRead = (disk: WatchedDisk) => readLog({ directory }, { disk, logger: silentLogger }) as LogReadResult;

async function start(disk: WatchedDisk, options: Partial<WalOptions> = {}) {
  const { clock } = disk;
  const [fatal, lines] = [vi.fn(), vi.fn()];
  const logger = { ...silentLogger, info: lines, error: lines };
  const opening = mustOpen({ directory, segmentBytesMax: 1000, ...options }, { disk, clock, fatal, logger });
  opening.catch(() => {});
  await clock.advance(5);
  const { wal } = await opening;
  const append = (index: number, mustSync = true, data = "e") => {
    const done = vi.fn();
    wal.append({ entries: [buildEntry(index, data)], mustSync }, done);
    return done;
  };
  return { wal, append, fatal, lines: lines.mock.calls, settle: () => clock.advance(5) };
}

/** Segments 0 to `count` - 1 hold one entry each, and the last has a snapshot. */
function buildSegments(count: number, covered = count): WatchedDisk {
  const disk = new WatchedDisk();
  for (let index = 1; index < count; index++) disk.addSegment(index, [metadata()], [entry(index)]);
  disk.addSegment(count, [metadata()], [entry(count), snapshot(covered)]);
  return disk;
}

describe("release", () => {
  it.each([
    [{ kept: undefined, covered: 7, upTo: 7 }, [2, 3, 4, 5, 6]],
    [{ kept: 0, covered: 7, upTo: 7 }, [6]],
    [{ kept: 0, covered: 7, upTo: 4 }, [4, 5, 6]],
    [{ kept: 0, covered: 5, upTo: 7 }, [5, 6]],
  ])("with %o keeps the segments %o", async ({ kept, covered, upTo }, left) => {
    const disk = buildSegments(7, covered);
    const { wal, settle } = await start(disk, { segmentsKept: kept });
    wal.release(upTo as LogIndex);
    await settle();
    expect([sequences(disk), wal.stats().segments]).toEqual([left, left.length]);
  });

  it("deletes a segment at the next cut, also after a lower release", async () => {
    const disk = buildSegments(2);
    const { wal, append, settle } = await start(disk, { segmentsKept: 2 });
    for (const upTo of [2, 0]) {
      wal.release(upTo as LogIndex);
      await settle();
    }
    append(3, true, "x".repeat(688));
    await settle();
    expect([sequences(disk), disk.openFiles.size]).toEqual([[1, 2], 1]);
  });

  it.each([
    ["remove", "EIO", [0, 1, 2], 1],
    ["remove", "ENOSPC", [0, 1, 2], 0],
    ["syncDirectory", "EIO", [1, 2], 1],
  ])("stops when %s fails with %s", async (failing, code, left, failures) => {
    const disk = buildSegments(3);
    const { wal, fatal, settle } = await start(disk, { segmentsKept: 0 });
    disk.failWhen(({ kind }) => (kind === failing ? code : undefined));
    wal.release(3 as LogIndex);
    await settle();
    const error = { fault: { code: "wal/io", operation: "remove" }, cause: { code } };
    expect([sequences(disk), fatal.mock.calls]).toMatchObject([left, Array(failures).fill([error])]);
  });

  it("frees space while a batch waits for it, and the log reports both changes once", async () => {
    const disk = buildSegments(2);
    const { wal, append, lines, settle } = await start(disk, { segmentsKept: 0 });
    disk.failWhen(({ kind }) => (kind === "write" && sequences(disk).length > 1 ? "ENOSPC" : undefined));
    const done = append(3);
    await disk.clock.advance(300);
    wal.release(2 as LogIndex);
    await disk.clock.advance(100);
    await settle();
    expect(done).toHaveBeenCalledOnce();
    expect(lines).toEqual([
      ["no space left for the WAL; nothing is acknowledged until space is freed", { path: directory }],
      ["the WAL is written again", { path: directory }],
    ]);
  });
});

describe("a WAL", () => {
  it.each(["close", "empty append"])("syncs what was only written at the next %s", async (step) => {
    const disk = buildSegments(1);
    const { wal, append, settle } = await start(disk);
    const kinds: string[] = [];
    disk.failWhen(({ kind }) => void kinds.push(kind));
    append(2, false);
    await settle();
    wal.append({ entries: [], mustSync: false }, () => kinds.push("unsynced"));
    await settle();
    if (step === "close") void wal.close().then(() => kinds.push("done"));
    else wal.append({ entries: [], mustSync: true }, () => kinds.push("done"));
    await settle();
    expect([kinds, disk.openFiles.size]).toEqual([["write", "unsynced", "sync", "done"], step === "close" ? 0 : 1]);
    expect(wal.stats()).toMatchObject({ batches: 1, entries: 1, bytes: 72, segmentBytes: 312 });
  });

  it.each(["ENOSPC", "EIO"])("closes although the last batch meets %s", async (code) => {
    const disk = buildSegments(1);
    const { wal, append, fatal } = await start(disk);
    disk.failWhen(() => code);
    const done = append(2);
    await wal.close();
    expect([done.mock.calls.length, fatal.mock.calls.length]).toEqual([0, code === "EIO" ? 1 : 0]);
    if (code === "ENOSPC") expect(disk.openFiles.size).toBe(0);
  });

  it("refuses every call after `close`", async () => {
    const { wal } = await start(buildSegments(1));
    await Promise.all([wal.close(), wal.close()]);
    const calls = [
      () => wal.saveSnapshot(buildEntry(1), () => {}),
      () => wal.release(1 as LogIndex),
      () => wal.retireSegments(),
    ];
    for (const call of calls) expect(call).toThrow("wal/closed");
  });
});

describe("a start", () => {
  it("logs a repair, removes a leftover segment and allocates the last one", async () => {
    const disk = new WatchedDisk();
    const path = disk.addSegment(0, [metadata()], [entry(1)]);
    disk.change(path, (contents) => contents.slice(0, -8));
    disk.put(`${directory}/next.tmp`, bytes("half"));
    const { lines } = await start(disk);
    const error = "a batch goes past the end of its file";
    expect(lines).toEqual([["repaired WAL", { path, "wal.repaired.bytes": 61, "wal.offset": 144, error }]]);
    expect([disk.list(directory).length, disk.contents(path).length]).toEqual([1, 1000]);
  });

  it("creates a log beside a missing directory, without what an earlier attempt has left", async () => {
    const disk = new WatchedDisk();
    for (const directory of ["/new.quorate-tmp", "/new.tmp"]) {
      disk.makeDirectory(directory);
      disk.put(`${directory}/leftover`, bytes(""));
    }
    await start(disk, { directory: "/new" });
    expect([disk.list("/"), disk.list("/new").length]).toEqual([["new", "new.tmp", "wal"], 1]);
    expect(disk.list("/new.tmp")).toEqual(["leftover"]);
  });

  it.each([0, 1])("that fails with %i segments leaves no file open", async (count) => {
    const disk = count === 0 ? new WatchedDisk() : buildSegments(count);
    disk.failWhen(({ kind }) => (kind === "allocate" ? "EIO" : undefined));
    await expect(start(disk)).rejects.toThrow("wal/io");
    expect(disk.openFiles.size).toBe(0);
  });

  it("fails if the end of the log changes between two reads", async () => {
    const disk = new WatchedDisk();
    const path = disk.addSegment(0, [metadata()], [entry(1)]);
    disk.failWhen(({ kind }) => void (kind === "allocate" && disk.change(path, (contents) => contents.fill(0, 200))));
    const cause = { code: "wal/write-failed", message: expect.stringContaining("not the same when it is read again") };
    await expect(start(disk)).rejects.toMatchObject({ cause });
  });

  it.each([
    [10_000, 4096],
    [1000, 1000],
  ])("rewrites the last batch of a file of %i bytes up to offset %i", (size, end) => {
    const disk = new WatchedDisk();
    const file = disk.open(disk.addSegment(0, [metadata()], [entry(1)]), "write");
    file.allocate(size);
    const [{ synced, tail }, before] = [mustRead(disk), disk.writtenBytes];
    expect([rewriteTail(file, synced, tail), disk.writtenBytes - before]).toEqual([true, end - 144]);
  });
});

it("accepts the entry after a snapshot, but none that would leave a gap", async () => {
  const { wal, append } = await start(buildSegments(3));
  wal.saveSnapshot(buildEntry(1), () => {});
  append(4);
  wal.saveSnapshot(buildEntry(9), () => {});
  append(10);
  const reset = { entries: [buildEntry(5)], reset: buildEntry(5), mustSync: true };
  expect(() => wal.append(reset, () => {})).toThrow("index 5 does not fit the log, whose next index is 6");
  wal.append({ ...reset, entries: [] }, () => {});
  expect(() => append(7)).toThrow("index 7 does not fit the log, whose next index is 6");
});

describe("SegmentLog", () => {
  function build(identify: SegmentLogPorts["identify"], preallocates = false) {
    const disk = new WatchedDisk();
    const file = disk.open(disk.addSegment(0, [metadata()]), "write");
    const time = { nowMs: 100, stepMs: 0 };
    const monotonicMs = (): number => {
      time.nowMs += time.stepMs;
      return time.nowMs;
    };
    const failed = vi.fn();
    const options = { directory, segmentBytesMax: 1000, segmentsKept: 0, unsafeNoSync: false, preallocates };
    const unused = { waitForSpace: () => expect.unreachable(), spaceChanged: () => expect.unreachable() };
    const ports = { disk, identify, failed, monotonicMs, randomUint32: () => 1, ...unused };
    const log = new SegmentLog(options, ports, mustRead(disk).tail, { file, preallocatedUpTo: 0 });
    const batch = new BatchBuffer({ pendingBytesMax: 1000 }, () => new Uint8Array(1000));
    batch.add({ entries: [buildEntry(1, "e")], mustSync: true });
    const done = vi.fn();
    return { disk, log, time, done, failures: failed.mock.calls, write: () => log.write(batch, true, done, () => {}) };
  }

  it("times the write and the sync separately", async () => {
    const { disk, time, done, write } = build(undefined);
    time.stepMs = 2;
    write();
    time.stepMs = 7;
    await disk.clock.advance(1);
    expect(done.mock.calls).toEqual([[{ bytes: 72, writeMs: 2, syncMs: 7 }]]);
  });

  it("looks its file up once in 5 ms, and survives a lookup that fails", () => {
    const identify = vi.fn(() => "same");
    const { log, time, failures } = build(identify);
    identify.mockClear().mockImplementation(() => expect.unreachable("EACCES"));
    for (time.nowMs = 100; time.nowMs <= 110; time.nowMs++) log.checkSegmentPath();
    expect([identify.mock.calls.length, failures]).toEqual([3, []]);
  });

  it.each(["write", "retire"])("reports a removed file once, in place of a full disk or a new segment: %s", (step) => {
    let identity = "first";
    const { disk, log, failures, write } = build(() => identity);
    identity = "second";
    disk.isFull = step === "write";
    if (step === "write") write();
    else log.retire(() => expect.unreachable());
    log.checkSegmentPath();
    log.sync(() => expect.unreachable());
    const fault = { code: "wal/removed", reason: expect.stringMatching(/in use; put it back before the next start/) };
    expect([failures, sequences(disk)]).toMatchObject([[[{ fault }]], [0]]);
  });

  it("prepares space until that fails, and closes the files that it opened for it", () => {
    const { disk, log, failures } = build(undefined, true);
    expect([log.isPreallocationBehind, log.needsPreallocation]).toEqual([true, true]);
    disk.failWhen(() => "EIO");
    expect(log.preallocateSlice()).toBe(false);
    disk.failWhen(() => expect.unreachable());
    expect([log.preallocateSlice(), failures]).toMatchObject([false, [[{ fault: { operation: "prepare" } }]]]);
    log.close();
    expect(disk.openFiles.size).toBe(0);
  });

  it("acknowledges nothing once it is closed", async () => {
    const { disk, log, done, write } = build(undefined);
    write();
    log.close();
    await disk.clock.advance(1);
    expect(done).not.toHaveBeenCalled();
  });
});
