import { cpSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { collectGarbage, type LogIndex } from "@quorate/common";
import type { WalError } from "../src/index.js";
import { append, buildEntry, mustOpen, saveSnapshot, shown, temporaryDirectory, text } from "./fixtures.js";

const lastSegment = (directory: string): string =>
  `${directory}/${readdirSync(directory)
    .filter((name) => name.endsWith(".wal"))
    .sort()
    .at(-1)}`;

const removals: Record<string, (directory: string) => void> = {
  "its directory is removed": (directory) => rmSync(directory, { recursive: true }),
  "its directory is renamed": (directory) => renameSync(directory, `${directory}.old`),
  "its directory is replaced by a copy": (directory) => {
    renameSync(directory, `${directory}.old`);
    cpSync(`${directory}.old`, directory, { recursive: true });
  },
  "an empty directory takes its place, as after an unmount": (directory) => {
    renameSync(directory, `${directory}.old`);
    mkdirSync(directory);
  },
  "its last segment is removed": (directory) => rmSync(lastSegment(directory)),
};

describe.each([true, false])("a log with thread: %s", (thread) => {
  it.each(Object.entries(removals))("ends and acknowledges nothing more when %s", async (_, remove) => {
    const directory = `${temporaryDirectory()}/wal`;
    const failures: WalError[] = [];
    const fatal = (error: Error): void => void failures.push(error as WalError);
    const { wal } = await mustOpen({ directory, thread }, { fatal });
    await append(wal, [buildEntry(1)]);
    remove(directory);
    await new Promise((resolve) => setTimeout(resolve, 10)); // The name is checked once in 5 ms at most.
    const acknowledged: number[] = [];
    wal.append({ entries: [buildEntry(2)], mustSync: true }, () => acknowledged.push(2));
    await wal.close();
    expect(failures.map(({ fault }) => fault.code)).toEqual(["wal/removed"]);
    expect(failures[0]?.message).toContain("removed, renamed, replaced or unmounted");
    expect(acknowledged).toEqual([]);
  });

  it("goes on when somebody has deleted a segment that is no longer needed", async () => {
    const directory = `${temporaryDirectory()}/wal`;
    const settings = { directory, thread, segmentBytesMax: 1000, segmentsKept: 1 };
    const { wal } = await mustOpen(settings);
    const first = lastSegment(directory);
    await append(wal, [buildEntry(1, "x".repeat(1000))]);
    await saveSnapshot(wal, 1, "one");
    rmSync(first);
    wal.release(1 as LogIndex);
    await append(wal, [buildEntry(2)]);
    await wal.close();
    const { wal: again, recovered } = await mustOpen(settings);
    await again.close();
    expect([text(recovered.snapshot?.data), ...shown(recovered.entries)]).toEqual(["one", "2=entry 2"]);
  });
});

describe("the log thread", () => {
  it("notices a removed log while nothing is appended", async () => {
    const directory = `${temporaryDirectory()}/wal`;
    const failure = Promise.withResolvers<Error>();
    const { wal } = await mustOpen({ directory, thread: true }, { fatal: failure.resolve });
    await append(wal, [buildEntry(1)]);
    rmSync(lastSegment(directory));
    expect(await failure.promise).toMatchObject({ fault: { code: "wal/removed" } });
  });

  it("keeps the order of single appends and bursts, across segments", async () => {
    const step = fc.record({ appends: fc.constantFrom(1, 1, 1, 1, 2, 9), bytes: fc.constantFrom(10, 300, 40_000) });
    await fc.assert(
      fc.property(fc.array(step, { minLength: 20, maxLength: 60 }), async (steps) => {
        const settings = { directory: `${temporaryDirectory()}/wal`, thread: true, segmentBytesMax: 300_000 };
        const { wal } = await mustOpen(settings);
        const lengths: number[] = [];
        for (const { appends, bytes } of steps) {
          const waiting: Promise<void>[] = [];
          for (let i = 0; i < appends; i++) {
            lengths.push(bytes);
            waiting.push(append(wal, [buildEntry(lengths.length, "x".repeat(bytes))]));
          }
          await Promise.all(waiting);
        }
        await wal.close();
        const { wal: again, recovered } = await mustOpen(settings);
        await again.close();
        expect(recovered.repairedBytes).toBe(0);
        expect(recovered.entries.map((entry) => entry.data.length)).toEqual(lengths);
      }),
      { seed: 11, numRuns: 4 },
    );
  }, 60_000);

  it("gathers what arrives while it is busy", async () => {
    const { wal } = await mustOpen({
      directory: `${temporaryDirectory()}/wal`,
      thread: true,
      segmentBytesMax: 1 << 22,
    });
    const all: Promise<void>[] = [];
    for (let index = 1; index <= 5000; index++) all.push(append(wal, [buildEntry(index)]));
    await Promise.all(all);
    const { batches, syncs, entries, pendingAppends } = wal.stats();
    await wal.close();
    expect([entries, pendingAppends]).toEqual([5000, 0]);
    expect(syncs).toBe(batches);
    expect(batches).toBeLessThan(2500);
  });

  it("frees the buffers of large batches without further appends", async () => {
    const { wal } = await mustOpen({ directory: `${temporaryDirectory()}/wal`, thread: true });
    const data = new Uint8Array(12 << 20);
    const bufferBytes = () => {
      collectGarbage("all");
      return process.memoryUsage().arrayBuffers;
    };
    const before = bufferBytes();
    for (let index = 1; index <= 4; index++) await append(wal, [{ ...buildEntry(index), data }]);
    await expect.poll(() => bufferBytes() - before).toBeLessThan(data.length);
    await wal.close();
  });

  it("is over when the log is closed, also when nothing was ever appended, and closing twice is no harm", async () => {
    const { wal } = await mustOpen({ directory: `${temporaryDirectory()}/wal`, thread: true });
    await wal.close();
    await wal.close();
    expect(() => wal.append({ entries: [], mustSync: true }, () => {})).toThrow("wal/closed");
  });
});
