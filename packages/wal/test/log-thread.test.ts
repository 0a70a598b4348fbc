import { globSync, rmSync, statSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import threads from "node:worker_threads";
import { type LogIndex, silentLogger } from "@quorate/common";
import { expect, it, vi } from "vitest";
import type { WalOptions } from "../src/index.js";
import { append, buildEntry, mustOpen, saveSnapshot, temporaryDirectory } from "./fixtures.js";

const often = { interval: 5 };

/** Opens a log whose thread loads `preload` first. */
async function start(options: Partial<WalOptions> = {}, preload = import.meta.resolve("./failing-writes.ts")) {
  const home = temporaryDirectory();
  const directory = `${home}/wal`;
  const [failure, lines] = [Promise.withResolvers<Error>(), vi.fn()];
  const { Worker } = threads;
  threads.Worker = class extends Worker {
    constructor(file: string | URL, settings?: threads.WorkerOptions) {
      super(file, { ...settings, execArgv: ["--import", preload] });
    }
  };
  syncBuiltinESMExports();
  const ports = { fatal: failure.resolve, logger: { ...silentLogger, info: lines, error: lines } };
  const { wal } = await mustOpen({ directory, thread: true, ...options }, ports).finally(() => {
    threads.Worker = Worker;
    syncBuiltinESMExports();
  });
  const failWith = (code: string): void => writeFileSync(`${home}/failure`, code);
  const segments = (): string[] => globSync(`${directory}/*.wal`);
  return { wal, directory, failWith, segments, failure: failure.promise, lines: lines.mock.calls };
}

it("waits for space, deletes released segments meanwhile, and can be closed while it waits", async () => {
  const { wal, failWith, segments, lines } = await start({ segmentsKept: 0 });
  expect(wal.stats()).toMatchObject({ segments: 1, segmentBytes: 144, isDiskFull: false });
  await append(wal, [buildEntry(1, "x".repeat(1 << 16))]);
  await saveSnapshot(wal, 1, "s");
  await Promise.all([append(wal, [], undefined, false), append(wal, [])]);
  expect(wal.stats()).toMatchObject({ segments: 2, segmentBytes: 216, batches: 2, pendingAppends: 0 });
  failWith("ENOSPC");
  const waiting = append(wal, [buildEntry(2)]);
  await expect.poll(() => wal.stats().isDiskFull, often).toBe(true);
  wal.release(1 as LogIndex);
  await expect.poll(segments, often).toHaveLength(1);
  failWith("");
  await waiting;
  await expect.poll(() => wal.stats().isDiskFull, often).toBe(false);
  failWith("ENOSPC");
  const done = vi.fn();
  wal.append({ entries: [buildEntry(3)], mustSync: true }, done);
  await wal.close();
  expect(done).not.toHaveBeenCalled();
  expect(lines.map(([message]) => message.slice(0, 8))).toEqual(["no space", "the WAL ", "no space"]);
  for (const call of [() => wal.release(2 as LogIndex), () => wal.retireSegments()]) expect(call).toThrow("wal/closed");
});

it.each([
  ["EIO", { fault: { code: "wal/io", operation: "write" }, cause: { message: "EIO" } }],
  ["exit", { fault: { code: "wal/thread-ended", reason: "exit 3" } }],
])("ends the log when a write meets %s, and ignores later calls", async (code, error) => {
  const { wal, failWith, failure } = await start();
  failWith(code);
  wal.append({ entries: [buildEntry(1)], mustSync: true }, () => expect.unreachable());
  expect(await failure).toMatchObject(error);
  wal.append({ entries: [buildEntry(9)], mustSync: true }, () => expect.unreachable());
  wal.saveSnapshot(buildEntry(1), () => expect.unreachable());
  expect(wal.stats().pendingAppends).toBe(1);
  await wal.close();
});

it.each([
  ["new Error('broken')", { message: "broken" }],
  ["'broken'", { code: "wal/thread-failed", message: "broken" }],
])("ends a log that is being closed when its thread throws %s", async (thrown, error) => {
  const { wal, failure } = await start({}, `data:text/javascript,throw ${thrown}`);
  await wal.close();
  expect(await failure).toMatchObject(error);
});

it("notices that its segment was removed before it started", async () => {
  const gate = `${temporaryDirectory()}/gate`;
  const wait = `import { existsSync } from "node:fs"; while (!existsSync(${JSON.stringify(gate)}));`;
  const { directory, failure } = await start({}, `data:text/javascript,${wait}`);
  rmSync(directory, { recursive: true });
  writeFileSync(gate, "");
  expect(await failure).toMatchObject({ code: "wal/removed" });
});

it("prepares 4 MiB once the log is quiet", async () => {
  const { wal, segments } = await start({ segmentBytesMax: 1 << 23 }, "data:text/javascript,");
  await append(wal, [buildEntry(1)]);
  await expect.poll(() => statSync(segments()[0] as string).blocks * 512, often).toBeGreaterThanOrEqual(4 << 20);
  await wal.close();
});
