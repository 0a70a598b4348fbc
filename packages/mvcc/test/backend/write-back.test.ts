import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { Pacing } from "@quorate/common/internal";
import Database from "better-sqlite3";
import * as fc from "fast-check";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { BackendExecutor } from "../../src/backend/executor.js";
import { type ByteRange, stepLimits, stepsOfPages, WriteBack } from "../../src/backend/file/write-back.js";
import { WritableFile } from "../../src/backend/file/writable-file.js";
import { MvccTelemetry } from "../../src/jobs/telemetry.js";
import { contentOf, entriesOf, putAll } from "../support/fragment.js";
import { buildPorts, mustOpen, realClock, removeScratch, scratchDirectory } from "../support/open.js";

afterEach(() => {
  vi.restoreAllMocks();
  removeScratch();
});

const entries = entriesOf(800, (data) => ({ value: data.bytes(3000) }));

it("puts each dirty page into one step, within the limits on operations and bytes", async () => {
  const pageBytes = 16_384;
  const largest = { operations: 0, bytes: 0 };
  const runs = fc.array(fc.tuple(fc.nat(20_000), fc.constantFrom(1, 1, 1, 1, 1, 1, 2, 3, 90)), {
    maxLength: 100,
    size: "max",
  });
  await fc.assert(
    fc.property(runs, (drawn) => {
      const pages = Uint32Array.from(
        drawn.flatMap(([at, length]) => Array.from({ length }, (_, i) => at + i + 1)),
      ).sort();
      const dirty = [...new Set(pages)];
      const steps = [...stepsOfPages(pages, pageBytes)].map(([from, to]) =>
        dirty.filter((page) => page * pageBytes > from && page * pageBytes <= to),
      );
      expect(steps.flat()).toEqual(dirty);
      for (const step of steps) {
        largest.operations = Math.max(largest.operations, step.filter((page, i) => step[i - 1] !== page - 1).length);
        largest.bytes = Math.max(largest.bytes, step.length * pageBytes);
      }
    }),
  );
  expect(largest).toEqual(stepLimits);
});

it("writes the pages of a checkpoint back, and leaves its completion and sync to SQLite", () => {
  const path = `${scratchDirectory()}/db`;
  const executor = new BackendExecutor({ path, pageBytes: 4096, cacheBytes: 1e6 });
  const reader = new Database(path);
  reader.exec("CREATE TABLE filler AS SELECT randomblob(3000000); BEGIN; SELECT * FROM meta");
  const calls: ByteRange[][] = [];
  vi.spyOn(WritableFile.prototype, "writeBack").mockImplementation((ranges) => void calls.push([...ranges]));
  const { size } = executor.run({ kind: "write-back", isBeforeCheckpoint: true });
  expect(calls.map((steps) => steps.length)).toEqual([3, 3]);
  expect(calls[1]?.at(-1)?.[1]).toBe(statSync(path).size);
  expect([size.walBytes > 0, size.walBytes < 50_000, size.unusedPages]).toEqual([true, true, undefined]);
  reader.close();
  expect(executor.run({ kind: "checkpoint" }).isComplete).toBe(true);
  executor.close();
});

it("keeps one step of the log in flight during flushes, and begins again with the log", () => {
  const path = `${scratchDirectory()}/db`;
  const db = new Database(path).exec("PRAGMA journal_mode = WAL; CREATE TABLE a AS SELECT randomblob(2500000)");
  const writeBack = new WriteBack(db, path);
  const calls: string[] = [];
  vi.spyOn(WritableFile.prototype, "writeBack").mockImplementation(([range], mode = "complete") => {
    calls.push(`${mode} ${Math.floor((range?.[0] ?? -1) / stepLimits.bytes)}`);
  });
  const flush = (steps: number) => {
    const step = writeBack.logStepper();
    for (let i = 0; i < steps; i++) step();
    return calls.splice(0).join();
  };
  expect([flush(2), flush(5)]).toEqual(["start 0,complete 0,start 1", "complete 1,start 2"]);
  db.pragma("wal_checkpoint");
  expect(flush(1)).toBe("");
  db.exec("CREATE TABLE b AS SELECT randomblob(500000)");
  expect(flush(2)).toBe("start 0");
  db.close();
  writeBack.close();
});

it("precedes the large checkpoints of a paced store, also in a new file", async () => {
  const path = `${scratchDirectory()}/db`;
  const ports = buildPorts({ clock: realClock, pacing: new Pacing({ clock: realClock }) });
  const store = mustOpen({ path, storeThread: true }, ports);
  const jobs = vi.spyOn(MvccTelemetry.prototype, "countJob");
  for (const [count, expected] of [
    [800, true],
    [1, false],
    [800, true],
  ] as const) {
    await store.defragment();
    jobs.mockClear();
    putAll(store, entries.slice(0, count));
    await store.checkpoint();
    expect(
      jobs.mock.calls
        .map(([, kind]) => kind)
        .join()
        .includes("write-back,checkpoint"),
    ).toBe(expected);
  }
  copyFileSync(path, `${path}-alone`);
  const alone = mustOpen({ path: `${path}-alone` });
  expect(await contentOf(alone)).toEqual(await contentOf(store));
  await Promise.all([store.close(), alone.close()]);
});

it("recovers the pages that a failed sync has lost, although the store was closed after it", async () => {
  const path = `${scratchDirectory()}/db`;
  const fatal = vi.fn();
  const store = mustOpen({ path }, buildPorts({ fatal }));
  putAll(store, entries);
  const expected = await contentOf(store);
  const { run } = BackendExecutor.prototype;
  vi.spyOn(BackendExecutor.prototype, "run").mockImplementationOnce(function (this: BackendExecutor) {
    run.call(this, { kind: "write-back", isBeforeCheckpoint: true });
    writeFileSync(path, readFileSync(path).fill(0, 1_000_000, 1_100_000));
    throw Object.assign(new Error("disk I/O error"), { code: "SQLITE_IOERR_FSYNC" });
  });
  await expect(store.checkpoint()).rejects.toThrow("disk I/O error");
  expect(fatal).toHaveBeenCalledOnce();
  await store.close();
  const reopened = mustOpen({ path });
  expect(await contentOf(reopened)).toEqual(expected);
  await reopened.close();
});

it.each(["before", "after"])(
  "recovers lost pages when another process closes the file %s the restart",
  async (when) => {
    const path = `${scratchDirectory()}/db`;
    const store = mustOpen({ path }, buildPorts({ fatal: () => {} }));
    putAll(store, entries);
    const expected = await contentOf(store);
    const script = `const db = require("better-sqlite3")(process.argv[1]);
    console.log(db.pragma("user_version"));
    process.stdin.resume().on("end", () => db.close());`;
    const other = spawn(process.execPath, ["-e", script, path], { cwd: import.meta.dirname });
    onTestFinished(() => void other.kill());
    await once(other.stdout, "data");
    const { run } = BackendExecutor.prototype;
    vi.spyOn(BackendExecutor.prototype, "run").mockImplementationOnce(function (this: BackendExecutor) {
      return run.call(this, { kind: "write-back", isBeforeCheckpoint: true });
    });
    vi.spyOn(WritableFile.prototype, "writeBack")
      .mockReturnValueOnce()
      .mockImplementationOnce(() => {
        writeFileSync(path, readFileSync(path).fill(0, 1_000_000, 1_100_000));
        throw new Error("disk I/O error");
      });
    await expect(store.checkpoint()).rejects.toThrow("disk I/O error");
    await store.close();
    if (when === "before") await Promise.all([once(other, "exit"), other.stdin.end()]);
    const reopened = mustOpen({ path });
    await reopened.checkpoint();
    expect(await contentOf(reopened)).toEqual(expected);
    await reopened.close();
  },
);

it("reports a corrupt table of slack, and still checkpoints", async () => {
  const path = `${scratchDirectory()}/db`;
  const first = mustOpen({ path });
  await first.defragment();
  await first.close();
  const db = new Database(path);
  const page = db.prepare("SELECT rootpage FROM sqlite_schema WHERE name = 'slack'").pluck().get() as number;
  db.close();
  writeFileSync(path, readFileSync(path).fill(0, (page - 1) * 4096, page * 4096));
  const [fatal, corrupt] = [vi.fn(), vi.fn()];
  const ports = buildPorts({ clock: realClock, pacing: new Pacing({ clock: realClock }), fatal, damaged: corrupt });
  const store = mustOpen({ path, storeThread: true }, ports);
  putAll(store, entries);
  await store.checkpoint();
  expect(corrupt).toHaveBeenCalled();
  expect(fatal).not.toHaveBeenCalled();
  await store.close();
});

// Only Linux has the call.
it.runIf(process.platform === "linux")("reports a failure of the system call", () => {
  const path = `${scratchDirectory()}/db`;
  new Database(path).close();
  const file = new WritableFile(path);
  file.writeBack([[0, 4096]]);
  file.close();
  expect(() => file.writeBack([[0, 4096]])).toThrow("sync_file_range failed with EBADF");
});
