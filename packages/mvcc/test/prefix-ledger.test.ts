import { copyFileSync } from "node:fs";
import { setImmediate as nextTurn } from "node:timers/promises";
import { awaitSteps, type LeaseId } from "@quorate/common";
import { prefixEnd } from "@quorate/common/internal";
import { DataGenerator } from "@quorate/tests-data";
import { afterEach, describe, expect, it, vi } from "vitest";
import { PrefixScan } from "../src/backend/query/prefix-scan.js";
import type { MvccOptions, Write } from "../src/index.js";
import { chargeOfPut, keyRangeFromWire, type MemberStore, PrefixIndex } from "../src/internal.js";
import { Scans } from "../src/jobs/scans.js";
import { putAll, removeAll } from "./support/fragment.js";
import { buildPorts, bytes, mustOpen, nextEntry, realClock, removeScratch, scratchDirectory } from "./support/open.js";
import { compact, compactFully, put } from "./support/write.js";

afterEach(() => {
  vi.restoreAllMocks();
  removeScratch();
});

const isQuick = process.env.QUORATE_TESTS === "quick";
const prefixes = ["", "/a/", "/a/1", "/b/"];
const rangeOf = (prefix: string) => keyRangeFromWire(bytes(prefix), prefixEnd(bytes(prefix)));

function open(path: string, options: Partial<MvccOptions> = {}): MemberStore {
  const settings = { path, compactionSleepMs: 0, transactionBytes: 4000, ...options };
  return mustOpen(settings, buildPorts({ clock: realClock }));
}

async function expectAgreementWithUsage(store: MemberStore): Promise<void> {
  await store.whenCompacted();
  const isMeasured = () => prefixes.every((prefix) => store.prefixes.spaceOf(prefix).isMeasured);
  await vi.waitUntil(isMeasured, { interval: 1, timeout: 20_000 });
  for (const prefix of prefixes) {
    const { total } = await store.usage({ prefix: bytes(prefix), depth: 1, limit: 1, largestKeys: 0 });
    const counted = [store.prefixes.keysOf(prefix), store.prefixes.spaceOf(prefix).dataBytes];
    expect(counted, prefix).toEqual([total.keys, total.liveBytes + total.historyBytes]);
  }
}

it("finds all prefixes of a key, longest first, in random sets", () => {
  const data = new DataGenerator(Number(process.env.SEED ?? 1));
  const below = (limit: number): number => Buffer.from(data.bytes(4)).readUInt32BE() % limit;
  const word = (): string => Array.from({ length: below(6) }, () => "\x00a\xff"[below(3)]).join("");
  for (let round = 0; round < 300; round++) {
    const set = [...new Set(Array.from({ length: below(30) }, word))];
    const index = new PrefixIndex(set.map((prefix) => [prefix, prefix]));
    for (const key of Array.from({ length: 20 }, word)) {
      const found = [];
      const surrounded = Buffer.from(`a${key}a`, "latin1");
      for (let node = index.find(surrounded, 1, 1 + key.length); node; node = node.parent) found.push(node.value);
      expect(found).toEqual(set.filter((prefix) => key.startsWith(prefix)).sort((a, b) => b.length - a.length));
    }
  }
});

describe("the ledger of prefixes", () => {
  it.each([{ storeThread: false, compactionRewriteBytes: 0 }, { storeThread: true }])(
    "agrees with a scan through random writes, compactions and restarts (%o)",
    async (options) => {
      const data = new DataGenerator(Number(process.env.SEED ?? 1));
      const below = (limit: number): number => Buffer.from(data.bytes(4)).readUInt32BE() % limit;
      const keyOf = (): string => `/${"abc"[below(3)]}/${below(40)}`;
      const writeOf = (): Write => {
        if (below(8) === 0) return { kind: "delete", range: rangeOf(keyOf().slice(0, 2 + below(4))) };
        const value = below(10) === 0 ? bytes(data.token(200).repeat(1 + below(400))) : data.bytes(below(300));
        return { kind: "put", key: bytes(keyOf()), value, lease: undefined };
      };
      const path = `${scratchDirectory()}/db`;
      let store = open(path, options);
      store.prefixes.track(prefixes);
      for (let step = 1; step <= (isQuick ? 60 : 300); step++) {
        // Some of these are too large for the write buffer.
        await awaitSteps(store.write(nextEntry(store), Array.from({ length: 1 + below(2) * below(40) }, writeOf)));
        const revision = store.revision - below(5);
        if (below(6) === 0 && revision > (store.compactedRevision ?? 0)) compact(store, revision);
        if (below(30) === 0) store.prefixes.track(prefixes.filter(() => below(2) === 0));
        if (below(25) === 0) {
          await store.close();
          store = open(path, options);
        }
        store.prefixes.track(prefixes);
        if (step % 20 === 0) await expectAgreementWithUsage(store);
      }
      await store.close();
    },
  );

  it("charges puts until they are compacted, and deletions nothing", async () => {
    const store = open(`${scratchDirectory()}/db`);
    store.prefixes.track(["/a/"]);
    const space = store.prefixes.spaceOf("/a/");
    put(store, "/a/1", "first");
    await compactFully(store, put(store, "/a/1", "second"));
    await vi.waitUntil(() => space.isMeasured);
    await awaitSteps(store.write(nextEntry(store), [{ kind: "delete", range: rangeOf("/a/") }]));
    expect(space.chargedBytes).toBe(chargeOfPut(4, 6));
    await compactFully(store, store.revision);
    await vi.waitUntil(() => space.chargedBytes === 0);
    await store.close();
  });

  it("does no work for the changes that earlier compactions have removed", async () => {
    const store = open(`${scratchDirectory()}/db`, { storeThread: false });
    store.prefixes.track(prefixes);
    put(store, "/b/old", "stays");
    const slices = vi.spyOn(PrefixScan.prototype, "advance");
    const slicesAfter = async (changes: number): Promise<number> => {
      for (let change = 0; change < changes; change++) put(store, "/a/1", String(change));
      slices.mockClear();
      await compactFully(store, store.revision);
      await vi.waitUntil(() => store.prefixes.spaceOf("/a/").chargedBytes === chargeOfPut(4, `${changes - 1}`.length));
      return slices.mock.calls.length;
    };
    await expectAgreementWithUsage(store);
    expect([await slicesAfter(5000), await slicesAfter(2)]).toEqual([5, 1]);
    await expectAgreementWithUsage(store);
    await store.close();
  });

  it.each([
    { keyBytes: 8, valueBytes: 1400, keptOneOf: 2 },
    { keyBytes: 8, valueBytes: 2100, keptOneOf: 1 },
    { keyBytes: 8, valueBytes: 0, keptOneOf: 3 },
    { keyBytes: 890, valueBytes: 0, keptOneOf: 2 },
    { keyBytes: 1010, valueBytes: 0, keptOneOf: 1 },
  ])("charges more than a third of the file, however its pages are wasted (%o)", async (shape) => {
    const limit = shape.valueBytes === 0 && shape.keyBytes === 8 ? 100_000 : 600_000;
    const store = open(`${scratchDirectory()}/db`);
    const emptyBytes = store.chargedBytes();
    store.prefixes.track([""]);
    const space = store.prefixes.spaceOf("");
    const data = new DataGenerator(1);
    for (let round = 0; round < (isQuick ? 3 : 8); round++) {
      const length = Math.floor((limit - space.chargedBytes) / chargeOfPut(shape.keyBytes, shape.valueBytes));
      const entries = Array.from({ length }, () => ({
        key: data.bytes(shape.keyBytes),
        value: data.bytes(shape.valueBytes),
        lease: 1n as LeaseId,
      }));
      putAll(store, entries);
      await store.flush();
      removeAll(
        store,
        entries.filter((_, n) => n % shape.keptOneOf > 0),
      );
      await store.flush();
      expect((store.chargedBytes() - emptyBytes) / limit).toBeLessThan(3);
      await compactFully(store, put(store, "last", ""));
      await nextTurn();
    }
    await store.close();
  });

  it("is exact without a scan after a restart and in a copy, and does not change the hash", async () => {
    const [path, copyPath] = [`${scratchDirectory()}/db`, `${scratchDirectory()}/db`];
    const store = open(path);
    for (let n = 0; n < 50; n++) put(store, `/a/${n % 20}`, `value ${n}`);
    store.prefixes.track(prefixes);
    await compactFully(store, 30);
    await expectAgreementWithUsage(store);
    const expected = { ...store.prefixes.spaceOf("/a/") };
    const backup = await store.backup();
    copyFileSync(backup.path as string, copyPath);
    backup.close();
    const hash = await store.hash();
    await store.close();
    const scans = vi.spyOn(Scans.prototype, "prefixSums");
    for (const reopened of [open(path), open(copyPath)]) {
      reopened.prefixes.track(prefixes);
      expect(reopened.prefixes.spaceOf("/a/")).toEqual({ ...expected, keys: undefined });
      expect(await reopened.hash()).toBe(hash);
      await reopened.close();
    }
    expect(scans).not.toHaveBeenCalled();
  });

  it("measures again after a program that does not track it has compacted", async () => {
    const path = `${scratchDirectory()}/db`;
    const first = open(path);
    first.prefixes.track(prefixes);
    for (let n = 0; n < 50; n++) put(first, "/a/1", `value ${n}`);
    await expectAgreementWithUsage(first);
    await first.close();
    const tool = open(path);
    await compactFully(tool, put(tool, "/b/1", "value"));
    await tool.close();
    const store = open(path);
    expect(store.prefixes.spaceOf("/a/").isMeasured).toBe(false);
    store.prefixes.track(prefixes);
    await expectAgreementWithUsage(store);
    await store.close();
  });

  it("lets a compaction run when a scan fails", async () => {
    const store = open(`${scratchDirectory()}/db`);
    store.prefixes.track(prefixes);
    await expectAgreementWithUsage(store);
    vi.spyOn(Scans.prototype, "prefixSums").mockRejectedValueOnce(new Error("the disk is full"));
    put(store, "/a/1", "first");
    await compactFully(store, put(store, "/a/1", "second"));
    expect(store.prefixes.spaceOf("/a/").isMeasured).toBe(false);
    await compactFully(store, put(store, "/a/1", "third"));
    await expectAgreementWithUsage(store);
    await store.close();
  });
});
