import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { describe, expect, it, vi } from "vitest";
import { type Log, openLog } from "../src/index.js";
import { mustOpen, temporaryDirectory } from "./fixtures.js";

const shown = (log: Log, from?: number) => [...log.entries(from)].map(({ index, data }) => `${index}=${data}`);
const segmentsOf = (directory: string) => readdirSync(directory).filter((name) => name.endsWith(".wal"));

describe.each([true, false])("openLog (thread: %s)", (thread) => {
  const options = { thread, segmentBytesMax: 1 << 16 };

  it("numbers entries, shows only those on disk, and continues after a restart", async () => {
    const directory = `${temporaryDirectory()}/a/b`;
    const log = await openLog(directory, options);
    const writes = [log.append("é"), log.append([Buffer.from("b"), ""]), log.append([])];
    expect([log.lastIndex, shown(log)]).toEqual([0, []]);
    await log.close();
    expect(await Promise.all(writes)).toEqual([1, 3, 3]);
    await using again = await openLog(directory, options);
    expect(await again.append("d")).toBe(4);
    expect(shown(again)).toEqual(["1=é", "2=b", "3=", "4=d"]);
    expect([shown(again, 4), shown(again, 5)]).toEqual([["4=d"], []]);
  });

  it("reads across segments, and deletes those that a snapshot covers", async () => {
    const directory = temporaryDirectory();
    const log = await openLog(directory, { ...options, segmentsKept: 0 });
    for (let index = 1; index <= 20; index++) await log.append(Buffer.alloc(20_000, index));
    for (let from = 1; from <= 20; from++) {
      const expected = Array.from({ length: 21 - from }, (_, at) => [from + at, from + at]);
      expect([...log.entries(from)].map(({ index, data }) => [index, data[19_999]])).toEqual(expected);
    }
    const before = segmentsOf(directory).length;
    await log.saveSnapshot(18, "state");
    expect(() => log.entries(18)).toThrow("from must be at least 19");
    await expect(log.saveSnapshot(17)).rejects.toThrow("index must be at least 18");
    await expect(log.saveSnapshot(21)).rejects.toThrow("index must be at most 20");
    await log.close();
    expect(segmentsOf(directory).length).toBeLessThan(before);
    const again = await openLog(directory, options);
    expect([again.snapshot?.index, `${again.snapshot?.data}`]).toEqual([18, "state"]);
    expect([...again.entries()].map(({ index }) => index)).toEqual([19, 20]);
    await Promise.all([again.saveSnapshot(20), again.close()]);
    await using covered = await openLog(directory, options);
    expect([await covered.append("next"), shown(covered)]).toEqual([21, ["21=next"]]);
  });

  it("uses no index for a refused append", async () => {
    await using log = await openLog(temporaryDirectory(), { ...options, pendingBytesMax: 1 << 20 });
    for (const data of [5, { a: 1 }, undefined, ["ok", null], new Uint16Array(1), new Array(2), "\ud800"]) {
      await expect(log.append(data as never)).rejects.toThrow(TypeError);
    }
    await expect(log.append(Buffer.alloc(2 << 20))).rejects.toThrow("wal/too-much-pending");
    expect(await log.append("first")).toBe(1);
  });

  it("rejects writes after a storage failure, without ending the process", async () => {
    const directory = `${temporaryDirectory()}/log`;
    await using log = await openLog(directory, options);
    rmSync(directory, { recursive: true });
    const appendUntilFailure = async () => {
      for (;;) await log.append("lost");
    };
    await expect(appendUntilFailure()).rejects.toThrow("wal/removed");
    await expect(log.append("later")).rejects.toThrow("wal/removed");
  });

  it("refuses use after close", async () => {
    const log = await openLog(temporaryDirectory(), options);
    await log.close();
    await log.close();
    await expect(log.append("a")).rejects.toThrow("wal/closed");
    expect(() => log.entries()).toThrow("wal/closed");
  });
});

it("reports an entry that was damaged after it was written, instead of ending early", async () => {
  const directory = temporaryDirectory();
  await using log = await openLog(directory, { thread: false, segmentBytesMax: 1 << 16 });
  await log.append("intact");
  await log.append("damaged");
  const path = `${directory}/${segmentsOf(directory)[0]}`;
  const bytes = readFileSync(path);
  bytes.write("D", bytes.indexOf("damaged"));
  writeFileSync(path, bytes);
  const fault = { code: "wal/io", file: directory, operation: "read" };
  expect(() => shown(log)).toThrow("entry 2 is damaged");
  expect(() => shown(log)).toThrow(expect.objectContaining({ fault: expect.objectContaining(fault) }));
  rmSync(directory, { recursive: true });
  expect(() => shown(log)).toThrow(`the operation "read" on ${directory} has failed: ENOENT`);
});

it("refuses a log that openWal created, whose entries may have been replaced", async () => {
  const directory = temporaryDirectory();
  await (await mustOpen({ directory })).wal.close();
  await expect(openLog(directory)).rejects.toThrow(/^wal\/foreign: .*open it with openWal/);
  await (await mustOpen({ directory })).wal.close();
});

it("stores the metadata by which every version recognises such a log", async () => {
  const directory = temporaryDirectory();
  await (await mustOpen({ directory, metadata: Buffer.from("append-only") })).wal.close();
  await using log = await openLog(directory, { thread: false });
  expect([log.lastIndex, log.snapshot]).toEqual([0, undefined]);
});

it("traces appends and snapshots", async () => {
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test");
  await using log = await openLog(temporaryDirectory(), { thread: false }, { tracer });
  await log.append(["a", "b"]);
  await log.saveSnapshot(1);
  const spans = exporter.getFinishedSpans().map(({ name, attributes }) => [name, attributes]);
  expect(spans).toEqual([
    ["wal.sync", expect.anything()],
    ["wal.append", { "wal.index": 1, "wal.entries": 2 }],
    ["wal.sync", expect.anything()],
    ["wal.snapshot", {}],
  ]);
});

it("reports a failure to `fatal`, refuses reads afterwards, and frees the directory", async () => {
  const [directory, fatal] = [temporaryDirectory(), vi.fn()];
  await using log = await openLog(directory, { thread: false }, { fatal });
  rmSync(`${directory}/${segmentsOf(directory)[0]}`);
  await expect(log.append("lost")).rejects.toThrow("wal/removed");
  expect(fatal.mock.calls).toMatchObject([[{ code: "wal/removed" }]]);
  expect(() => log.entries()).toThrow("wal/removed");
  await (await openLog(directory, { thread: false })).close();
});
