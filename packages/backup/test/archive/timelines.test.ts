import { SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { parseKey, readCatalog } from "../../src/index.js";
import { History, MemoryStore, restore, verify, verifyAll } from "./model.js";

const revision = (value: number) => ({ kind: "revision", value }) as const;

/** Entries 1 to 12 with a base at 2. */
async function started() {
  const store = new MemoryStore();
  const history = new History(store);
  const writer = await history.open();
  await history.append(writer, 1, 2);
  const base = await history.base(writer, 2);
  const segments = [
    await history.append(writer, 3, 5),
    await history.append(writer, 6, 9),
    await history.append(writer, 10, 12),
  ] as const;
  return { store, history, writer, base, segments };
}

describe("an archive", () => {
  it("restores every revision and time of its range, and names the nearest point otherwise", async () => {
    const { store, history, writer } = await started();
    await history.base(writer, 7);
    for (const name of ["README", "v1/log/.DS_Store", `${[...store.objects.keys()][0]}.bak`, "v2/notes.txt"])
      store.objects.set(name, Buffer.from("?"));
    for (let n = 2; n <= 12; n++) {
      expect(await restore(store, revision(n))).toEqual(history.stateAt(n));
      expect(await restore(store, { kind: "timeMs", value: Math.min(n * 1000 + 999, 12_000) })).toEqual(
        history.stateAt(n),
      );
    }
    await expect(restore(store, revision(1))).rejects.toThrow(
      "the nearest point is revision 2 (1970-01-01T00:00:02.000Z)",
    );
    await expect(restore(store, { kind: "timeMs", value: 12_001 })).rejects.toThrow("the nearest point is revision 12");
    expect(await verify(store)).toEqual([]);
  });

  it("stays one history when uploaders overlap and uploads fail", async () => {
    const { store, history, writer } = await started();
    const second = await history.open();
    expect([second.timeline, second.last?.index, second.needsBase]).toEqual([writer.timeline, 12, false]);
    await history.append(writer, 13, 16);
    store.changesLeft = 0;
    await expect(history.append(second, 13, 14)).rejects.toThrow("no route");
    await expect(history.base(second, 14)).rejects.toThrow("no route");
    store.changesLeft = 9;
    await history.append(second, 13, 15);
    await history.append(second, 16, 20);
    expect(await restore(store)).toEqual(history.stateAt(20));
    expect(await verify(store)).toEqual([]);
  });

  it("needs a new base if the newest one is truncated", async () => {
    const { store, history, writer, base } = await started();
    store.objects.set(base, Buffer.alloc(0));
    expect((await history.open()).needsBase).toBe(true);
    await writer.prune({});
    expect(writer.needsBase).toBe(true);
  });

  it("needs a new base if the one that it has found in a listing lacks its end", async () => {
    const { store, history, writer } = await started();
    const random = new SimulatedRandom(1);
    const chunks = [Buffer.from(Array.from({ length: 1_100_000 }, () => random.integer(0, 255)))];
    const { name } = await writer.writeBase({ ...history.mark(12), chunks });
    const whole = await history.open();
    await whole.prune({});
    store.objects.set(name, store.objects.get(name)?.subarray(0, -1) as Buffer);
    const next = await history.open();
    await next.prune({ count: 1 });
    expect([whole.needsBase, next.needsBase]).toEqual([false, true]);
    expect(await restore(store)).toEqual(history.stateAt(12));
  });

  it("does not take the newest segments for lost while the listing lacks them", async () => {
    const { store, writer, segments } = await started();
    const { list } = store;
    Object.assign(store, {
      async *list(prefix: string) {
        for await (const object of list(prefix)) if (!segments.slice(1).includes(object.name)) yield object;
      },
    });
    await writer.prune({});
    expect(writer.needsBase).toBe(false);
    store.objects.delete(segments[1]);
    await writer.prune({});
    expect(writer.needsBase).toBe(true);
  });

  it("refuses a time that the uploader's clock has shown twice, or whose changes have no times", async () => {
    const { store, history, writer } = await started();
    const at = (index: number, timeMs: number, isUntimed = false) => ({
      entries: [history.entry(index)],
      marks: [{ index, revision: index, timeMs, isUntimed }],
    });
    for (const batch of [at(13, 200_000), at(14, 300_000, true), at(15, 400_000), at(16, 500_000), at(17, 450_000)])
      await writer.append(batch);
    for (const index of [18, 19]) await writer.append(at(index, index * 100_000));
    const time = (value: number) => restore(store, { kind: "timeMs", value });
    await expect(time(250_000)).rejects.toThrow(/are not known.*--to-index=13.*--to-index=14$/);
    await expect(time(470_000)).rejects.toThrow("clock was set back between revision 16");
    expect([await time(350_000), await time(1_850_000)]).toEqual([history.stateAt(14), history.stateAt(18)]);
  });

  it("is not continued in the timeline of a copy that has the same latest request", async () => {
    const { history, writer } = await started();
    const forced = await history.open({ startsTimeline: true });
    const election = { ...history.entry(13), data: new Uint8Array() };
    await forced.append({ entries: [history.entry(12), election], marks: [history.mark(13)] });
    const original = await history.open({ entryAt: (index) => (index <= 12 ? history.entry(index) : undefined) });
    expect(original.timeline).toBe(writer.timeline);
  });

  it("is not disturbed by another archive below its URL", async () => {
    const { store, history } = await started();
    for (const [name, bytes] of [...store.objects]) {
      for (const folder of ["v1", "v2", "v2/eu", "other"]) store.objects.set(`${folder}/${name}`, bytes);
    }
    expect(await restore(store)).toEqual(history.stateAt(12));
  });

  it("refuses another cluster, key or format, but not a cluster that was restored from it", async () => {
    const { store, history } = await started();
    await expect(history.open({ cluster: 0xc2n })).rejects.toThrow("belongs to another cluster (c1; this is c2)");
    expect((await history.open({ cluster: 0xc2n, restoredFrom: Buffer.from("c1") })).isNew).toBe(true);
    await expect(history.open({ key: parseKey(Buffer.alloc(32)) })).rejects.toThrow("is not encrypted");
    store.objects.set("v2/log/next.qb", Buffer.alloc(0));
    await expect(history.open()).rejects.toThrow("needs a newer release");
    await expect(readCatalog({ store })).rejects.toThrow("needs a newer release");
  });

  it("continues an archive with the key that it has, also if 0.3.0 has misread the key file", async () => {
    const hex = "0123456789abcdef".repeat(4);
    const file = Buffer.from(`\ufeff${hex}`, "utf16le");
    const [key, intended, misread] = [file, Buffer.from(hex), Buffer.from(file.toString("hex"))].map(parseKey);
    for (const [first, expected] of [
      [misread, misread],
      [key, intended],
    ]) {
      const history = new History(new MemoryStore());
      await history.append(await history.open({ key: first }), 1, 3);
      await history.append(await history.open({ key }), 4, 6);
      expect((await history.open({ key: expected })).last?.index).toBe(6);
    }
  });

  it("records a gap, which a base closes", async () => {
    const { store, history, writer } = await started();
    const next = await history.open({ entryAt: () => undefined, knownTimeline: writer.timeline });
    await history.append(next, 20, 22);
    expect([next.needsBase, (await history.open()).needsBase]).toEqual([true, true]);
    await expect(restore(store)).rejects.toThrow(/after a gap that no base has closed.*--to-index=12$/);
    expect((await verifyAll(store)).failures).toEqual([expect.stringContaining("no base has closed")]);
    await history.base(next, 21);
    expect(next.needsBase).toBe(false);
    expect(await restore(store)).toEqual(history.stateAt(22));
    await expect(restore(store, revision(15))).rejects.toThrow(/inside a gap.* revision 12 .* and revision 21 /);
    expect(await verify(store)).toEqual([]);
  });
});

describe("a damaged archive", () => {
  it("passes the verification if only the segment before the first base is corrupt", async () => {
    const { store, history } = await started();
    const name = [...store.objects.keys()].find((one) => one.includes("/log/")) as string;
    store.objects.set(name, store.objects.get(name)?.subarray(0, 20) as Buffer);
    for (let n = 2; n <= 12; n++) expect(await restore(store, revision(n))).toEqual(history.stateAt(n));
    expect((await verifyAll(store)).failures).toEqual([]);
  });

  it.each(["missing", "truncated", "swapped"])("names a %s segment and the last good point", async (corruption) => {
    const { store, segments, base } = await started();
    const [other, name] = segments;
    if (corruption === "missing") store.objects.delete(name);
    else
      store.objects.set(
        name,
        (corruption === "swapped" ? store.objects.get(other) : store.objects.get(name)?.subarray(0, -1)) as Buffer,
      );
    expect(await verify(store)).toEqual([[expect.stringContaining(name), 5]]);
    await expect(restore(store)).rejects.toThrow(new RegExp(`${name} is .*last good point before it is revision 5 `));
    expect(await restore(store, revision(5))).toHaveLength(5);
    expect((await verifyAll(store)).record).toEqual({
      failure: expect.stringContaining(name),
      basesToReplace: corruption === "missing" ? [] : [base],
    });
  });

  it("names a missing base", async () => {
    const { store, base } = await started();
    store.objects.delete(base);
    expect(await verify(store)).toEqual([[`object ${base} is missing`, undefined]]);
    await expect(restore(store)).rejects.toThrow(`${base} is missing`);
  });

  it.each([0, 1, 3])("names a missing base that was replaced %i segments after the loss", async (count) => {
    const { store, history, writer, base } = await started();
    store.objects.delete(base);
    writer.discardBase(base);
    for (let n = 13; n < 13 + count; n++) await history.append(writer, n, n);
    await history.base(writer, 12 + count);
    expect(await restore(store)).toEqual(history.stateAt(12 + count));
    await expect(restore(store, revision(5))).rejects.toThrow(`${base} is missing`);
    expect(await verify(store)).toEqual([[`object ${base} is missing`, undefined]]);
  });

  it("passes the verification if an earlier base covers a missing one that was replaced", async () => {
    const { store, history, writer } = await started();
    const lost = await history.base(writer, 12);
    await history.append(writer, 13, 14);
    store.objects.delete(lost);
    writer.discardBase(lost);
    await history.base(writer, 16); // It is ahead of the log, so it begins a range.
    for (let n = 2; n <= 14; n++) expect(await restore(store, revision(n))).toEqual(history.stateAt(n));
    expect(await verify(store)).toEqual([]);
  });

  it("passes the verification if a missing base was replaced at the same entry", async () => {
    const { store, history, writer, base } = await started();
    store.objects.delete(base);
    writer.discardBase(base);
    await history.base(writer, 2);
    for (let n = 2; n <= 12; n++) expect(await restore(store, revision(n))).toEqual(history.stateAt(n));
    expect(await verify(store)).toEqual([]);
  });

  it("restores from an older base when the newest is corrupt", async () => {
    const { store, history, writer } = await started();
    const name = await history.base(writer, 10);
    store.objects.set(name, Buffer.alloc(0));
    expect(await restore(store)).toEqual(history.stateAt(12));
    const { failures, timelines, record } = await verifyAll(store);
    expect([failures, record?.basesToReplace]).toEqual([[], [name]]);
    expect(timelines[0]?.spare.map(({ message }) => message)).toEqual([expect.stringContaining(name)]);
  });

  it("finds a base whose content differs from the log and from the recorded hash", async () => {
    const { store, history, writer } = await started();
    await history.base(writer, 10, history.stateAt(10).with(3, "lost"));
    const messages = (await verify(store)).map(([message]) => message);
    expect(messages).toEqual([
      expect.stringContaining("its hash differs"),
      expect.stringContaining("HashKV at revision 10"),
    ]);
  });
});
