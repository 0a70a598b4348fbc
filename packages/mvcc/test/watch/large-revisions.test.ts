import { awaitSteps, type Revision } from "@quorate/common";
import { afterEach, describe, expect, it, vi } from "vitest";
import { type Watcher, WatchHub } from "../../src/index.js";
import type { LargeBatch } from "../../src/watch/watch-types.js";
import { buildPorts, bytes, mustOpen, nextEntry, realClock, removeScratch } from "../support/open.js";
import { compactFully, everything, put } from "../support/write.js";
import { buildRequest, decodeEvent, FakeSink, keyRange, spanRange } from "./fake-sink.js";

afterEach(removeScratch);

class LargeSink extends FakeSink {
  readonly large = new Map<string, LargeBatch>();

  deliverLarge(watcher: Watcher<string>, batch: LargeBatch): boolean {
    if (!this.isFull) this.large.set(watcher.handle, batch);
    return !this.isFull;
  }

  /** Reads a batch to its end, and checks it against what it has announced. */
  read(handle: string) {
    const batch = this.large.get(handle) as LargeBatch;
    const parts: Uint8Array[] = [];
    for (let isLast = false; !isLast;) {
      const chunk = batch.next(500);
      expect(Buffer.concat(chunk.parts).length).toBeLessThan(1000);
      parts.push(...chunk.parts);
      isLast = chunk.isLast;
    }
    batch.close();
    expect([parts.length, Buffer.concat(parts).length]).toEqual([batch.count, batch.byteLength]);
    return parts.map(decodeEvent);
  }
}

describe.each([
  { title: "whose changes are too large for memory", transactionBytes: 1000 },
  { title: "whose events are too large for memory", transactionBytes: 1e9 },
])("a revision $title", ({ transactionBytes }) => {
  function begin() {
    const mvcc = mustOpen({ transactionBytes, compactionSleepMs: 0 }, buildPorts({ clock: realClock }));
    for (let i = 100; i < 400; i++) put(mvcc, `k${i}`, "v".repeat(100));
    const hub = new WatchHub<string>(mvcc, { bytesMax: 2000, revisionBytesMax: 5000 });
    const sink = new LargeSink();
    const deleteAll = async () => {
      const { committed } = await awaitSteps(mvcc.write(nextEntry(mvcc), [{ kind: "delete", range: everything }]));
      hub.publish(committed);
    };
    const catchUp = () => {
      while (hub.advance() === "more");
    };
    return { mvcc, hub, sink, deleteAll, catchUp };
  }

  it("is measured for each watcher and read in pieces, also after a compaction", async () => {
    const { mvcc, hub, sink, deleteAll, catchUp } = begin();
    const watchers = [
      { handle: "all", range: spanRange("k"), previous: true },
      { handle: "one", range: keyRange("k250") },
      { handle: "filtered", range: spanRange("k"), filters: { noPut: false, noDelete: true } },
      { handle: "other", range: keyRange("z") },
    ].map((fields) => hub.add(buildRequest(sink, fields)));
    await deleteAll();
    expect(hub.isSynced(watchers[0] as Watcher<string>)).toBe(false);
    catchUp();
    expect(watchers.map((watcher) => hub.isSynced(watcher))).toEqual([true, true, true, true]);
    expect([...sink.large.keys()].sort()).toEqual(["all", "one"]);
    const compacting = compactFully(mvcc, 302);
    await mvcc.flush();
    const events = sink.read("all");
    expect([events.length, events[0]]).toEqual([
      300,
      { type: "delete", kv: "k100 302", previous: `k100=${"v".repeat(100)} 2/2/1` },
    ]);
    expect(sink.read("one")).toEqual([{ type: "delete", kv: "k250 302", previous: undefined }]);
    await compacting;
    await mvcc.close();
  });

  it("is read no further once its watchers have left", async () => {
    const { mvcc, hub, sink, deleteAll, catchUp } = begin();
    const opened = vi.spyOn(mvcc, "openRevision").mock;
    const leaving = hub.add(buildRequest(sink, { handle: "leaving", range: spanRange("k"), previous: true }));
    await deleteAll();
    const value = bytes("v".repeat(100));
    const puts = Array.from(
      { length: 300 },
      (_, i) => ({ kind: "put", key: bytes(`k${i}`), value, lease: undefined }) as const,
    );
    hub.publish((await awaitSteps(mvcc.write(nextEntry(mvcc), puts))).committed);
    hub.add(buildRequest(sink, { range: spanRange("k"), startRevision: 303 as Revision }));
    hub.advance(5);
    expect(opened.calls).toEqual([[302]]);
    hub.remove(leaving);
    hub.advance(1);
    expect(opened.calls).toEqual([[302], [303]]);
    catchUp();
    expect(sink.read("w")).toHaveLength(300);
    await mvcc.close();
  });

  it("waits for a full sink without delaying a compaction, and is measured again after one", async () => {
    const { mvcc, hub, sink, deleteAll, catchUp } = begin();
    hub.add(buildRequest(sink, { range: spanRange("k"), previous: true }));
    sink.room = 0;
    await deleteAll();
    catchUp();
    expect([hub.progress, hub.stats().pendingEvents]).toEqual(["waiting", 300]);
    await compactFully(mvcc, 302);
    sink.room = 10;
    catchUp();
    expect(sink.read("w").map(({ previous }) => previous)).toEqual(Array.from({ length: 300 }, () => undefined));
    expect(hub.progress).toBe("idle");
    await mvcc.close();
  });
});
