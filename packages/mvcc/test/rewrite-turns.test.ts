import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { filesBeside } from "./support/fragment.js";
import { buildPorts, ManualClock, mustOpen, removeScratch } from "./support/open.js";
import { compact, put } from "./support/write.js";

afterEach(removeScratch);

describe("a compaction that copies keep waiting", () => {
  it("comes before further copies for clients after a minute", async () => {
    const clock = new ManualClock();
    const mvcc = mustOpen({ storeThread: true, compactionSleepMs: 0 }, buildPorts({ clock }));
    onTestFinished(() => mvcc.close());
    for (let i = 0; i < 10; i++) put(mvcc, "a", String(i));
    const endless = { write() {}, thread: new URL("data:text/javascript,setInterval(() => {}, 1000)") };
    const first = new AbortController();
    const copying = mvcc.copy(endless, first.signal).catch(() => {});
    await vi.waitUntil(() => filesBeside(mvcc.replicaLocation.path).some((name) => name.includes("backup")), 60_000);
    compact(mvcc, mvcc.revision);
    await mvcc.flush();
    // The first copy has frozen the history, so only the hash is taken.
    await vi.waitUntil(async () => (await mvcc.hashKv(mvcc.revision)) !== undefined);
    (await mvcc.backup()).close();

    clock.advance(60_000);
    (await mvcc.backup()).close(); // Another member's snapshot does not wait.
    const order: string[] = [];
    const compacted = mvcc.whenCompacted().then(() => order.push("compaction"));
    const empty = 'import t from "node:worker_threads"; t.parentPort.postMessage({ kind: "size", bytes: 0 })';
    const second = mvcc.stream({ write() {}, thread: new URL(`data:text/javascript,${empty}`) }).then((stream) => {
      order.push("copy");
      stream.close();
    });
    const third = mvcc.backup(undefined, { mayWait: true }).then((backup) => {
      order.push("copy");
      backup.close();
    });
    await new Promise((resolve) => setTimeout(resolve, 500));
    expect(order).toEqual([]);
    first.abort();
    await Promise.all([copying, compacted, second, third]);
    expect(order).toEqual(["compaction", "copy", "copy"]);
  });
});
