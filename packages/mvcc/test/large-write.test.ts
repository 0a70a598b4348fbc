import { copyFileSync } from "node:fs";
import { awaitSteps, type LeaseId, type WaitingSteps } from "@quorate/common";
import * as fc from "fast-check";
import { afterEach, describe, expect, it, vi } from "vitest";
import { Mirror, type Mvcc, type MvccOptions, openMvcc, type Write } from "../src/index.js";
import { findCorruption } from "../src/offline/edit-database.js";
import { breakWrites } from "./support/break-writes.js";
import {
  buildPorts,
  bytes,
  ManualClock,
  nextEntry,
  realClock,
  removeScratch,
  scratchDirectory,
  text,
} from "./support/open.js";
import { everything, put, revision } from "./support/write.js";

afterEach(() => {
  vi.restoreAllMocks();
  removeScratch();
});

const keyOf = (i: number): string => `k${String(i).padStart(4, "0")}`;
const deleteAll: Write[] = [
  { kind: "delete", range: everything },
  { kind: "bucket", bucket: "side", key: "a", value: bytes("1") },
];
const contentOf = (mvcc: Pick<Mvcc, "range">) => mvcc.range({ range: everything }).records.map(text);

/** 2,000 keys, a third of them on lease 1 and a third on lease 2. The last hundred are not flushed. */
async function filled(options: Partial<MvccOptions> = {}, ports = buildPorts({ clock: realClock })) {
  const path = `${scratchDirectory()}/db`;
  const mvcc = openMvcc({ path, storeThread: false, transactionBytes: 20_000, ...options }, ports);
  for (let i = 0; i < 2000; i++) {
    put(mvcc, keyOf(i), `v${i}`, i % 3 === 0 ? undefined : BigInt(i % 3));
    if (i === 1900) await mvcc.flush();
  }
  return { mvcc, path };
}

/** Runs a few steps, and leaves the write unfinished. */
async function halfway<T>(steps: WaitingSteps<T>): Promise<WaitingSteps<T>> {
  for (let i = 0; i < 12; i++) {
    const step = steps.next();
    expect(step.done).toBe(false);
    if (typeof step.value === "function") await new Promise<void>(step.value as never);
  }
  return steps;
}

describe("a write that is too large for memory", () => {
  const key = fc.nat(2100).map((i) => bytes(keyOf(i)));
  const near = fc.nat(5).map((i) => bytes(keyOf(i)));
  const lease = fc.constantFrom(1n, 2n, 3n).map((id) => id as LeaseId);
  const keyWrite: fc.Arbitrary<Write> = fc.oneof(
    fc.record({
      kind: fc.constant("put" as const),
      key: fc.oneof(key, near),
      value: fc.oneof(fc.constant("keep" as const), fc.string().map(bytes), fc.constant(new Uint8Array(70_000))),
      lease: fc.oneof(lease, fc.constantFrom("keep" as const, undefined)),
    }),
    fc.record({
      kind: fc.constant("delete" as const),
      range: fc.oneof(
        fc.record({ kind: fc.constant("key" as const), key: near }),
        fc.record({ kind: fc.constant("span" as const), start: key, end: fc.option(key, { nil: undefined }) }),
      ),
    }),
  );
  const leaseWrite: fc.Arbitrary<Write> = fc.oneof(
    fc.record({ kind: fc.constant("delete-leased" as const), lease }),
    fc.constant({ kind: "next-revision" as const }),
  );
  const entries = fc.array(fc.oneof(fc.array(keyWrite, { maxLength: 8 }), fc.array(leaseWrite, { maxLength: 5 })), {
    minLength: 3,
    maxLength: 8,
  });

  it("does what the same write does in memory", async () => {
    let [large, runs] = [0, 0];
    const outcomeOf = (mvcc: Mvcc, writes: Write[]) =>
      awaitSteps(mvcc.write(nextEntry(mvcc), writes)).then(
        ({ committed, counts }) => {
          if (!("changes" in committed)) large++;
          return { revision: committed.revision, counts };
        },
        (error) => error.fault,
      );
    const stateOf = async (mvcc: Mvcc) => ({
      content: contentOf(mvcc),
      count: mvcc.keyCount(),
      before: mvcc.count(everything, revision(1500)),
      leased: [1n, 2n, 3n].map((id) => [...mvcc.leasedKeys(id as LeaseId)].map(text)),
      hash: await mvcc.hashKv(undefined),
    });
    const property = fc.property(entries, fc.integer({ min: 200, max: 30_000 }), async (all, transactionBytes) => {
      runs++;
      const [small, whole] = [await filled({ transactionBytes }), await filled({ transactionBytes: 1e9 })];
      for (const writes of all) {
        expect(await outcomeOf(small.mvcc, writes)).toEqual(await outcomeOf(whole.mvcc, writes));
        expect(contentOf(small.mvcc)).toEqual(contentOf(whole.mvcc));
      }
      expect(await stateOf(small.mvcc)).toEqual(await stateOf(whole.mvcc));
      await Promise.all([small.mvcc.close(), whole.mvcc.close()]);
      expect(findCorruption(small.path)).toEqual([]);
    });
    await fc.assert(property, { numRuns: 15 });
    expect(large).toBeGreaterThan((2 * runs) / 3);
  });

  it.each([true, false])("is seen by nobody before all of it is (store thread: %s)", async (storeThread) => {
    const { mvcc, path } = await filled({ storeThread });
    const [content, entry] = [contentOf(mvcc), nextEntry(mvcc)];
    const mirror = new Mirror(mvcc.replicaLocation, { cacheBytes: 1_000_000 }, buildPorts());
    const mirrored = () => {
      while (!mirror.applyUpdate(Buffer.concat(mvcc.news(mirror.state))));
      const found = contentOf(mirror);
      mirror.releaseSnapshot();
      return found;
    };
    const steps = await halfway(mvcc.write(entry, deleteAll));
    expect([contentOf(mvcc), mirrored(), mvcc.revision, mvcc.writeBufferBytes()]).toEqual([content, content, 2001, 0]);
    const backup = await mvcc.backup();
    expect([backup.revision, backup.bucket("side").size]).toEqual([2001, 0]);
    backup.close();

    // These files are what `kill -9` would leave.
    const left = `${scratchDirectory()}/db`;
    if (!storeThread) {
      for (const suffix of ["", "-wal"]) copyFileSync(path + suffix, left + suffix);
      const restarted = openMvcc({ path: left, storeThread }, buildPorts());
      expect([contentOf(restarted), restarted.applied.index]).toEqual([content, entry.index - 1]);
      await restarted.close();
    }

    expect(await awaitSteps(steps)).toEqual({ committed: { revision: 2002, changeCount: 2000 }, counts: [2000, 0] });
    expect([contentOf(mvcc), mirrored(), mvcc.flushed, mvcc.bucket("side").size]).toEqual([[], [], entry, 1]);
    expect(mvcc.range({ range: everything, revision: revision(2001) }).records.map(text)).toEqual(content);
    mirror.close();
    await mvcc.close();
  });

  it.each(["abandoned", "closed"])("leaves no trace when it is %s", async (how) => {
    const { mvcc, path } = await filled({ storeThread: true });
    const content = contentOf(mvcc);
    const steps = await halfway(mvcc.write(nextEntry(mvcc), deleteAll));
    if (how === "abandoned") {
      steps.return(undefined as never);
      expect(put(mvcc, keyOf(0), "again")).toBe(2002);
    }
    await mvcc.close();
    if (how === "closed") await expect(awaitSteps(steps)).rejects.toThrow("mvcc/closed");
    expect(findCorruption(path)).toEqual([]);
    const again = openMvcc({ path, storeThread: false }, buildPorts());
    expect([contentOf(again).slice(1), again.bucket("side").size]).toEqual([content.slice(1), 0]);
    await again.close();
  });

  it("waits while the disk is full, and begins again", async () => {
    const clock = new ManualClock();
    const { mvcc } = await filled({}, buildPorts({ clock }));
    await mvcc.flush();
    const writes = breakWrites();
    const steps = await halfway(mvcc.write(nextEntry(mvcc), deleteAll));
    writes.with("SQLITE_FULL");
    const writing = awaitSteps(steps);
    const pass = async (ms: number) => {
      for (let i = 0; i < ms; i += 500) await new Promise(setImmediate).then(() => clock.advance(500));
    };
    await pass(5000);
    expect([mvcc.isDiskFull(), mvcc.keyCount()]).toEqual([true, 2000]);
    writes.with(undefined);
    await pass(5000);
    expect((await writing).counts).toEqual([2000, 0]);
    expect([mvcc.isDiskFull(), mvcc.keyCount()]).toEqual([false, 0]);
    await mvcc.close();
  });
});

it("estimates the keys of ranges and leases, in the write buffer and in the database", async () => {
  const { mvcc } = await filled();
  for (let i = 0; i < 2000; i++) put(mvcc, `m${keyOf(i)}`.padEnd(100, "x"), "v", 3n);
  const span = (start: string, end: string) => ({ kind: "span", start: bytes(start), end: bytes(end) }) as const;
  for (let round = 0; round < 2; round++) {
    expect(mvcc.keyVolume(3n as LeaseId)).toEqual({ keys: 2000, bytes: 200_000 });
    expect(mvcc.keyVolume(1n as LeaseId)).toEqual({ keys: 667, bytes: 667 * 5 });
    expect(mvcc.keyVolume(span(keyOf(10), keyOf(1990)))).toEqual({ keys: 1980, bytes: 1980 * 5 });
    expect(mvcc.keyVolume(span("z", "a"))).toEqual({ keys: 0, bytes: 0 });
    const all = mvcc.keyVolume(everything);
    expect(all.keys).toBe(4000);
    expect(Math.abs(all.bytes - 210_000)).toBeLessThan(256 * 100);
    await mvcc.flush();
  }
  await mvcc.close();
});

describe("the keys of a lease", () => {
  it("follow puts, moves, deletions and aborts, in the write buffer and in the database", async () => {
    const { mvcc } = await filled();
    const keysOf = (id: bigint, from = "") => [...mvcc.leasedKeys(id as LeaseId, bytes(from))].map(text);
    const expected = (id: bigint) =>
      mvcc
        .range({ range: everything })
        .records.filter((record) => record.at(-2) === 0x30 && record.at(-1) === Number(id))
        .map((record) => text(record.subarray(2, 7)));
    put(mvcc, keyOf(1), "moved", 2n);
    put(mvcc, keyOf(4), "detached");
    put(mvcc, keyOf(1999), "detached");
    await awaitSteps(mvcc.write(nextEntry(mvcc), [{ kind: "delete", range: { kind: "key", key: bytes(keyOf(7)) } }]));
    const aborted = mvcc.begin(nextEntry(mvcc));
    aborted.put({ key: bytes(keyOf(0)), value: bytes("x"), lease: 1n as LeaseId });
    expect(keysOf(1n)[0]).toBe(keyOf(0));
    aborted.abort();
    for (let round = 0; round < 2; round++) {
      expect([keysOf(1n), keysOf(2n), keysOf(3n)]).toEqual([expected(1n), expected(2n), []]);
      expect([keysOf(1n).length, keysOf(2n, keyOf(1995))]).toEqual([663, [keyOf(1997)]]);
      await mvcc.flush();
    }
    await mvcc.close();
  });
});
