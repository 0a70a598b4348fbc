import type { LogIndex } from "@quorate/common";
import { silentLogger } from "@quorate/common";
import { SimulatedClock, SimulatedDisk, SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { WalError, type WalFault } from "../src/index.js";
import { type LogReadResult, readLog } from "../src/read-log.js";
import { batchRecordBytes, putBatchHeader, recordHeaderBytes } from "../src/format.js";
import { sealRecords } from "../src/write-position.js";
import { bytes, mustOpen, shown, text, writtenWith } from "./fixtures.js";

const directory = "/wal";

/** What the log says when its last segment is used up to `end`, for each batch in it. */
type Stage = Readonly<{ end: number; contents: string }>;
type Log = { disk: SimulatedDisk; names: readonly string[]; stages: readonly Stage[] };

/** A log of three segments. */
async function buildLog(lastData = "x".repeat(200), seed = 11): Promise<Log> {
  const clock = new SimulatedClock();
  const random = new SimulatedRandom(seed);
  const disk = new SimulatedDisk({}, { clock, random });
  const { wal } = await advancing(
    clock,
    mustOpen({ directory, segmentBytesMax: 900, segmentsKept: 99 }, { disk, clock, random }),
  );
  const append = async (from: number, datas: readonly string[], state?: string): Promise<void> => {
    const entries = datas.map((data, at) => ({ index: (from + at) as LogIndex, data: Buffer.from(data, "latin1") }));
    wal.append({ entries, mustSync: true, ...(state === undefined ? {} : { state: bytes(state) }) }, () => {});
    await clock.advance(5);
  };
  await append(1, ["one", "two"], "s1");
  await append(3, ["three", "x".repeat(700)], "s2");
  await append(4, ["four again"]);
  wal.saveSnapshot({ index: 2 as LogIndex, data: bytes("snap") }, () => {});
  await append(5, ["y".repeat(700)], "s3");
  const stages: Stage[] = [];
  const look = (): void => {
    const reading = mustRead(disk);
    stages.push({ end: reading.tail.offset, contents: contentsOf(reading) });
  };
  look();
  await append(6, ["six"]);
  look();
  await append(7, ["z".repeat(10)]);
  look();
  await append(8, [lastData], "s4");
  look();
  await advancing(clock, wal.close());
  return { disk, names: disk.list(directory), stages };
}

/** Lets time pass until the promise has settled. */
async function advancing<Value>(clock: SimulatedClock, promise: Promise<Value>): Promise<Value> {
  let isOver = false;
  const over = promise.finally(() => {
    isOver = true;
  });
  while (!isOver) await clock.advance(1);
  return over;
}

function mustRead(disk: SimulatedDisk): LogReadResult {
  const reading = readLog({ directory }, { disk, logger: silentLogger });
  if (reading === undefined) throw new Error("there is a log");
  return reading;
}

function contentsOf({ entries, tail }: LogReadResult): string {
  const { state, snapshot, metadata } = tail;
  return JSON.stringify([shown(entries), text(state), snapshot?.index, text(snapshot?.data), text(metadata)]);
}

type Outcome = { kind: "read"; contents: string; isTorn: boolean } | { kind: "refused"; fault: WalFault };

function read(disk: SimulatedDisk): Outcome {
  try {
    const reading = mustRead(disk);
    return { kind: "read", contents: contentsOf(reading), isTorn: reading.torn !== undefined };
  } catch (error) {
    if (error instanceof WalError) return { kind: "refused", fault: error.fault };
    throw error;
  }
}

type Corruption = Readonly<{ at: number; end: number; bytes: Uint8Array }>;
type Counts = { refused: number; repaired: number; shortened: number };

/**
 * Changes each file in each way, and checks that it is refused, or that only batches at the end are missing: the last one because it looks
 * torn, or more because the last one's front is gone as well, so that nothing shows that there was more.
 */
async function corruptionAll(corruptions: (bytes: Uint8Array, used: number) => Iterable<Corruption>): Promise<Counts> {
  const { disk, names, stages } = await buildLog();
  expect(names.length).toBe(3);
  const counts = { refused: 0, repaired: 0, shortened: 0 };
  for (const [position, name] of names.entries()) {
    const path = `${directory}/${name}`;
    const original = disk.contents(path);
    const isLast = position === names.length - 1;
    for (const corruption of corruptions(original, original.findLastIndex((byte) => byte !== 0) + 1)) {
      disk.setContents(path, corruption.bytes);
      const outcome = read(disk);
      const where = `${name} at ${corruption.at}`;
      if (outcome.kind === "refused") {
        counts.refused += 1;
        if (outcome.fault.code === "wal/corrupt") expect(outcome.fault.file, where).toMatch(/^\/wal\/0000/);
        continue;
      }
      expect(isLast, `${where} is in the last segment`).toBe(true);
      const whole = stages.findLast((stage) => stage.end <= corruption.at);
      expect(outcome.contents, where).toBe(whole?.contents);
      const isLastBatch = whole === stages.at(-2);
      expect(corruption.end, `${where} reaches into the last batch`).toBeGreaterThan(stages.at(-2)?.end ?? 0);
      if (isLastBatch) counts.repaired += 1;
      else counts.shortened += 1;
    }
    disk.setContents(path, original);
  }
  return counts;
}

describe("damage to a log", () => {
  it("of any single bit is refused with its place", async () => {
    const counts = await corruptionAll(function* (original, used) {
      for (let bit = 0; bit < used * 8; bit++) {
        const at = bit >> 3;
        yield { at, end: at + 1, bytes: original.with(at, (original[at] as number) ^ (1 << (bit & 7))) };
      }
    });
    expect(counts.refused).toBeGreaterThan(12_000);
    // A longer length of the last batch takes it past the end of what was written.
    expect(counts.repaired).toBeLessThan(40);
    expect(counts.shortened).toBe(0);
  });

  it("of any single byte, zeroed, is refused or looks torn in the last batch", async () => {
    const counts = await corruptionAll(function* (original, used) {
      for (let at = 0; at < used; at++) if (original[at] !== 0) yield { at, end: at + 1, bytes: original.with(at, 0) };
    });
    expect(counts.refused).toBeGreaterThan(1000);
    expect(counts.repaired).toBeLessThan(10);
    expect(counts.shortened).toBe(0);
  });

  it("of any run of zeros is refused, looks torn in the last batch, or takes the end away", async () => {
    const counts = await corruptionAll(function* (original, used) {
      for (let at = 0; at < used; at += 4) {
        for (const length of [16, 64, 512]) {
          const end = Math.min(at + length, used);
          const changed = original.slice().fill(0, at, end);
          if (Buffer.compare(changed, original) !== 0) yield { at, end, bytes: changed };
        }
      }
    });
    expect(counts.refused).toBeGreaterThan(1000);
    expect(counts.repaired).toBeGreaterThan(10);
  });

  it("by a file that is too short is refused unless it is the last, whose end is gone then", async () => {
    const counts = await corruptionAll(function* (original, used) {
      for (let at = 0; at < used; at++) yield { at, end: used, bytes: original.slice(0, at) };
    });
    expect(counts.refused).toBeGreaterThan(1000);
    expect(counts.shortened).toBeGreaterThan(100);
  });

  it("by bytes behind the last batch is refused, unless they end like a batch that was not finished", async () => {
    const { disk, names, stages } = await buildLog();
    const path = `${directory}/${names.at(-1)}`;
    const { end, contents } = stages.at(-1) as Stage;
    const original = disk.contents(path).slice(0, end);
    disk.setContents(path, Uint8Array.of(...original, ...new Uint8Array(104).fill(7)));
    expect(read(disk)).toMatchObject({ kind: "refused", fault: { code: "wal/corrupt", file: path, offset: end } });
    disk.setContents(path, Uint8Array.of(...original, 7, 7, 7));
    expect(read(disk)).toEqual({ kind: "read", contents, isTorn: true });
  });

  it("does not take what a client wrote for a batch that proves that an earlier one was synced", async () => {
    // The first sector of the last batch is lost; the second one holds a value that looks like a batch, made for the place where it lies.
    const probe = await buildLog(" ".repeat(200), 21);
    const lastAt = (probe.stages.at(-2) as Stage).end;
    const valueAt = 520;
    const padding = "p".repeat(valueAt - lastAt - batchRecordBytes - recordHeaderBytes);
    const forged = new Uint8Array(48);
    const head = { number: 99, durableOffset: lastAt + 8, batchBytes: 48, previousChecksum: 5, offset: valueAt };
    for (const isSaltKnown of [false, true]) {
      const salt = isSaltKnown ? mustRead(probe.disk).tail.salt : 0;
      putBatchHeader(forged, 0, head, salt);
      sealRecords(forged, forged.length, head.previousChecksum);
      const { disk, names, stages } = await buildLog(`${padding}${Buffer.from(forged).toString("latin1")}`, 21);
      const path = `${directory}/${names.at(-1)}`;
      expect(disk.contents(path).subarray(valueAt, valueAt + 48)).toEqual(forged);
      disk.setContents(path, disk.contents(path).fill(0, lastAt, 512));
      // With the salt the forgery works, which shows that this test tests something.
      if (isSaltKnown) expect(read(disk).kind).toBe("refused");
      else expect(read(disk)).toEqual({ kind: "read", contents: stages.at(-2)?.contents, isTorn: true });
    }
  });
});

describe("segments that are missing or in the wrong place", () => {
  it("refuses a gap in the middle, and a missing beginning that no snapshot covers", async () => {
    const { disk, names } = await buildLog();
    const [first, second, third] = names as [string, string, string];
    const secondBytes = disk.contents(`${directory}/${second}`);
    disk.remove(`${directory}/${second}`);
    expect(read(disk)).toMatchObject({
      fault: { code: "wal/missing-segment", file: `${directory}/${third}`, sequence: 1 },
    });
    disk.open(`${directory}/${second}`, "create");
    disk.setContents(`${directory}/${second}`, secondBytes);
    disk.remove(`${directory}/${first}`);
    const file = `${directory}/${second}`;
    expect(read(disk)).toMatchObject({ fault: { code: "wal/missing-segment", file, sequence: 0 } });
  });

  it("refuses a segment under another's name, and one of another log", async () => {
    const { disk, names } = await buildLog();
    const [, second] = names as [string, string, string];
    disk.rename(`${directory}/${second}`, `${directory}/0000000000000001-00000000000000ff.wal`);
    expect(read(disk)).toMatchObject({ fault: { code: "wal/corrupt", offset: 0 } });
    disk.rename(`${directory}/0000000000000001-00000000000000ff.wal`, `${directory}/${second}`);
    const other = await buildLog("another");
    const last = `${directory}/${names.at(-1)}`;
    disk.setContents(last, other.disk.contents(last));
    expect(read(disk).kind).toBe("read");
    const elsewhere = other.disk.contents(last);
    disk.setContents(last, elsewhere.with(44, (elsewhere[44] as number) ^ 1));
    expect(read(disk)).toMatchObject({ fault: { code: "wal/corrupt", file: last, offset: 0 } });
  });

  it("names a foreign and a newer file, also among those it need not read", async () => {
    const { disk, names } = await buildLog();
    const path = `${directory}/${names[0]}`;
    const original = disk.contents(path);
    disk.setContents(path, bytes("\x04\0\0\0\0\0\0\0etcd"));
    expect(read(disk)).toMatchObject({ fault: { code: "wal/foreign", file: path } });
    disk.setContents(path, writtenWith(original, 8, 9));
    expect(read(disk)).toMatchObject({ fault: { code: "wal/newer-version", file: path, version: 9, supported: 1 } });
  });
});
