import { randomBytes } from "node:crypto";
import { once } from "node:events";
import Database from "better-sqlite3";
import { afterEach, describe, expect, it, onTestFinished } from "vitest";
import type { Backend, BackendJob, BackendResult } from "../../src/backend/jobs.js";
import { openThreadBackend } from "../../src/backend/threads/thread-backend.js";
import { openMvcc } from "../../src/index.js";
import { buildPorts, mustOpen, realClock, removeScratch, scratchDirectory } from "../support/open.js";
import { oneKey, put } from "../support/write.js";

afterEach(removeScratch);

/** Runs a job. @returns its result, and whether it was there at once. */
async function run(body: Backend, job: BackendJob): Promise<{ isAtOnce: boolean; result: BackendResult }> {
  let isReturned = false;
  const ran = new Promise<{ isAtOnce: boolean; result: BackendResult }>((resolve, reject) =>
    body.run(job, (result) => resolve({ isAtOnce: !isReturned, result }), reject),
  );
  isReturned = true;
  return ran;
}

/** Like the store, it keeps a reader open: SQLite would delete its log when the body changes threads. */
function openBackend(): { body: Backend; failures: Error[] } {
  const settings = { path: `${scratchDirectory()}/db`, pageBytes: 4096, cacheBytes: 1 << 20 };
  const failures: Error[] = [];
  const body = openThreadBackend(settings, { fatal: (error) => failures.push(error) });
  const reader = new Database(settings.path, { readonly: true });
  reader.pragma("schema_version");
  onTestFinished(() => void reader.close());
  return { body, failures };
}

describe("openThreadBackend", () => {
  it("runs no job in the caller's thread, however small", async () => {
    const { body, failures } = openBackend();
    const checkpoint: BackendJob = { kind: "checkpoint" };
    expect(await run(body, checkpoint)).toMatchObject({ isAtOnce: false, result: { isComplete: true } });
    expect(await run(body, { kind: "release-pages" })).toMatchObject({ isAtOnce: false });
    expect(await run(body, { kind: "vacuum", pages: 1 })).toMatchObject({ isAtOnce: false });
    expect(await run(body, checkpoint)).toMatchObject({ isAtOnce: false, result: { isComplete: true } });
    expect(await run(body, { kind: "release-pages" })).toMatchObject({ isAtOnce: false });
    await body.close();
    expect(failures).toEqual([]);
  });

  it("keeps few of the buffers that its jobs have dropped", async () => {
    const started = once(process, "worker");
    const mvcc = mustOpen({ storeThread: true, threadYoungBytes: 4 << 20 }, buildPorts({ clock: realClock }));
    let peakBytes = 0;
    for (let round = 0; round < 12; round++) {
      for (let i = 0; i < 8; i++) put(mvcc, `${round}/${i}`.padEnd(300_000), "");
      await mvcc.flush();
      // The thread collects after it has answered. It has done so when it answers the next job.
      put(mvcc, "next", "");
      await mvcc.flush();
      const [worker] = await started;
      peakBytes = Math.max(peakBytes, (await worker.getHeapStatistics()).external_memory);
    }
    await mvcc.close();
    expect(peakBytes).toBeLessThan(20 << 20);
  });

  it("returns the garbage of its start when it releases its pages", async () => {
    const started = once(process, "worker");
    const { body } = openBackend();
    await run(body, { kind: "checkpoint" });
    const [worker] = await started;
    const heapBytes = async (): Promise<number> => (await worker.getHeapStatistics()).total_physical_size;
    const bytesAtStart = await heapBytes();
    await run(body, { kind: "release-pages" });
    await run(body, { kind: "checkpoint" }); // The thread collects after it has responded.
    expect(await heapBytes()).toBeLessThan(bytesAtStart - 2 ** 20);
    await body.close();
  });

  it("can be closed while its thread starts", async () => {
    const { body, failures } = openBackend();
    body.run(
      { kind: "vacuum", pages: 1 },
      () => {},
      () => {},
    );
    await body.close();
    expect(failures).toEqual([]);
  });

  it("loses nothing when the thread takes over, in the file or in a backup", async () => {
    const path = `${scratchDirectory()}/db`;
    const store = mustOpen({ path, storeThread: true }, buildPorts({ clock: realClock }));
    const keys = Array.from({ length: 20 }, (_, i) => `key${i}`);
    let saved = 0;
    for (const key of keys) {
      put(store, key, randomBytes(8000).toString("latin1"));
      await store.flush();
      if (key !== "key5" && key !== "key15") continue;
      const backup = await store.backup();
      for await (const chunk of backup.chunks(1 << 20)) saved += chunk.length;
      backup.close();
    }
    expect(saved).toBeGreaterThan(22 * 8000);
    await store.close();
    const again = openMvcc({ path, storeThread: false }, buildPorts());
    expect(again.flushed.index).toBe(keys.length);
    const found = keys.filter((key) => again.range({ range: oneKey(key) }).count === 1);
    await again.close();
    expect(found).toEqual(keys);
  });
});
